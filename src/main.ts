/** The executable. The only file that reads the environment. */

const words = process.argv.slice(2);
// `answer-reads` (READER_WORD in adapters/sqlite) starts a process that only answers reads, `run-service` one that
// runs a service, and `run-services` one that services share (adapters/services). Each kind of process loads just the modules it needs.
if (words[0] === "answer-reads") {
  const { answerReads } = await import("./adapters/sqlite/index.ts");
  answerReads(words);
} else if (words[0] === "run-service") {
  const { runService } = await import("./adapters/services/index.ts");
  await runService(async () => (await import("./management/index.ts")).manage, process.env);
} else if (words[0] === "run-services") {
  const { runServices } = await import("./adapters/services/index.ts");
  await runServices();
} else {
  const { runCli, systemTerminal } = await import("./cli/index.ts");
  process.exit(await runCli(words, systemTerminal(process.env)));
}

export {};
