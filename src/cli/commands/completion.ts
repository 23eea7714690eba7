/** `mycelium completion SHELL`: prints a completion script. The scripts ask this program for the words at each Tab. */

import { badArgument } from "../arguments.ts";
import { type Command, command } from "../command.ts";

const SCRIPTS: Readonly<Record<string, string>> = {
  bash: `_mycelium() {
  local typed="\${COMP_WORDS[*]:1:COMP_CWORD-1}" words
  words=$(mycelium completion words -- "$typed" 2>/dev/null | cut -f1)
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _mycelium mycelium`,
  // Works both as a file of fpath and when sourced.
  zsh: `#compdef mycelium
_mycelium() {
  local -a found
  found=("\${(@f)$(mycelium completion words -- "\${words[2,CURRENT-1]}" 2>/dev/null)}")
  found=("\${(@)found//:/\\\\:}")
  found=("\${(@)found/$'\\t'/:}")
  _describe mycelium found || _files
}
if [[ \${funcstack[1]} == _mycelium ]]; then _mycelium "$@"; else compdef _mycelium mycelium; fi`,
  fish: `function __mycelium_words
  set -l typed (commandline -opc)
  mycelium completion words -- "$typed[2..]" 2>/dev/null
end
complete -c mycelium -f -a '(__mycelium_words)'`,
};

/** `commands` is a function because this command is itself in the list. */
export function completionCommand(commands: () => readonly Command[]): Command {
  return command({
    name: "completion",
    summary: "Print a completion script for bash, zsh or fish",
    examples: [
      "source <(mycelium completion bash)",
      "mycelium completion zsh > ~/.zfunc/_mycelium",
      "mycelium completion fish > ~/.config/fish/completions/mycelium.fish",
    ],
    args: {
      shell: { type: "positional", required: true, description: "bash, zsh or fish" },
      typed: {
        type: "positional",
        mayBeEmpty: true,
        description: "for the scripts, which ask for `words`",
      },
    },
    run: async ({ shell, typed = "" }) => {
      if (shell === "words") {
        const words = wordsAfter(typed, commands());
        return { json: words, text: words.map((word) => word.join("\t")) };
      }
      const script = SCRIPTS[shell];
      if (script !== undefined) return { json: { shell, script }, text: script };
      throw badArgument(
        `Cannot print a completion script: found shell "${shell}", needed bash, zsh or fish`,
      );
    },
  });
}

/** Returns the words that can follow the typed ones, with descriptions. */
function wordsAfter(typed: string, commands: readonly Command[]): [string, string][] {
  let place: Pick<Command, "args" | "subcommands"> = { args: {}, subcommands: commands };
  for (const word of typed.split(/\s+/)) {
    place = place.subcommands.find(({ name }) => name === word) ?? place;
  }
  const flags = Object.entries(place.args).filter(([, { type }]) => type !== "positional");
  return [
    ...place.subcommands.map(({ name, summary }): [string, string] => [name, summary]),
    ...flags.map(([name, { description }]): [string, string] => [`--${name}`, description]),
  ];
}
