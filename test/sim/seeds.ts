/**
 * Seeds that once failed, each with the bug that it found. They run with every test run. A seed's course changes with
 * the plan and the tested code, so the list is useful because it is long, not because each seed still finds its bug.
 */

export interface FoundBug {
  readonly seed: number;
  readonly bug: string;
}

export const FOUND_BUGS: readonly FoundBug[] = [
  { seed: 12, bug: "two replacements of a database at once put an older state over a newer one" },
  { seed: 125, bug: "a replica without state of its own was asked for a snapshot" },
  { seed: 437, bug: "a voter was a quorum alone between two steps of weights" },
  { seed: 624, bug: "a replica that only no-ops had reached could not name its snapshot" },
  { seed: 5197, bug: "a replica fetched its copy twice at once" },
  { seed: 5394, bug: "a replica fetched its copy from one that was fetching its own" },
  {
    seed: 60945,
    bug: "a deposed leader answered from its old state with its successor's read index",
  },
  { seed: 9039, bug: "a leader that looked right after check-quorum took its learners for silent" },
  { seed: 12003, bug: "two voters with a short timeout stood together in every round" },
  {
    seed: 23,
    bug:
      "a change of members overtook the commit of the batch ahead of it; and two sides of a partition, of which one had " +
      "begun anew, met again",
  },
  { seed: 3, bug: "a joiner that asked twice was admitted and told that its token is used" },
  { seed: 91, bug: "a round of read index waited for a voter that had left" },
  { seed: 103, bug: "a node that led main was let go by system before it heard that it leaves" },
  {
    seed: 3087,
    bug: "the only voter of a group could not leave, because nobody was let in to learn",
  },
  {
    seed: 80828,
    bug: "a leader that took on a third voter never learned that one of two had been put back from a copy",
  },
  { seed: 81763, bug: "a candidate's vote requests left after an append had replaced its log" },
  {
    seed: 83098,
    bug: "a clock that leapt had all results forgotten at once: a retry was applied twice",
  },
  {
    seed: 55,
    bug: "a replica that was behind took a node for out of its group, and a miner asked a removed node for the list",
  },
  {
    seed: 80323,
    bug: "a leader of main that waited for a snapshot of system let a removed node back in",
  },
  {
    seed: 80547,
    bug: "a node that was out of system was let in again as a voter while it was being removed",
  },
  {
    seed: 81187,
    bug: "a new leader of main, whose list was behind, gave a vote to one who was off the list",
  },
  {
    seed: 101595,
    bug: "a replica that was installing a snapshot took the only voter of system for out of it: it was removed",
  },
  {
    seed: 191,
    bug: "only a node that was leaving held the state of system: the one that should follow it did not ask it",
  },
  {
    seed: 100395,
    bug: "a node that was linked while another was being asked was asked for its records by chance only",
  },
  {
    seed: 81275,
    bug: "the own replica's list, behind after a power cut, replaced the cached one that knew who had moved",
  },
  {
    seed: 175,
    bug: "a power cut forgot where a linked node had just said it is",
  },
  {
    seed: 31,
    bug: "a leader that took itself out and restarted did not stand any more, though only its log could win",
  },
  {
    seed: 44,
    bug: "a leader never handed over to one it had disowned before, so that nothing could be restored there",
  },
  {
    seed: 206,
    bug: "a leader never again handed over to one that had failed to take over, because a quiet group counts no time",
  },
  {
    seed: 1000091,
    bug: "one member with a false copy kept another from catching up, and so the network from changing",
  },
  {
    seed: 40099,
    bug: "a leader took learners for gone that had ignored its new term, fell quiet, and never told them again",
  },
  {
    seed: 40143,
    bug: "a network that began anew on one node was not judged by what that node, its leader, committed",
  },
  {
    seed: 40127,
    bug: "two that had moved knew each other's place only through the one they were removing, whom they told nothing",
  },
  { seed: 107, bug: "writes through a node that gave a shard up were refused after 10 s" },
  {
    seed: 279,
    bug:
      "a replica that caught up from a log's beginning was judged by those who voted then, and the simulator had " +
      "forgotten that all of it was committed",
  },
  {
    seed: 999,
    bug: "a hostile validator had the only voter let go as soon as that one said that it leaves: nobody could vote any more",
  },
  {
    seed: 139,
    bug: "a network let a leaving voter go while another one needed its word to catch up: no quorum was left",
  },
  {
    seed: 2000047,
    bug: "a node that was being removed and led two groups was never disowned: each group began the other's wait anew",
  },
  {
    seed: 2000011,
    bug: "a removed node stayed linked because a shard counted it that could not change any more",
  },
  {
    seed: 2000059,
    bug: "a shard moved only at the next look, up to 2 s later: writes through its new node were refused",
  },
  {
    seed: 2000095,
    bug:
      "as 2000059, while the shard's leader changed; and a node that got a shard back refused for 5 s to follow its new " +
      "leader",
  },
  { seed: 3200043, bug: "a shard with one copy served nobody while a new node copied it" },
  {
    seed: 3360043,
    bug: "a write that reached the old node of a moved shard went to that one again and again",
  },
  { seed: 2000005, bug: "the simulated database held on to a batch that a snapshot had replaced" },
  {
    seed: 91,
    bug: "a shard's only vote went to a node that had the shard's log from an earlier time, and no database yet",
  },
  {
    seed: 211,
    bug: "a node that followed after `mycelium recover` refused its leader for ever, because the leader's sponsor had left",
  },
  {
    seed: 300111,
    bug: "a node that was killed while it dropped a shard kept its database for ever",
  },
  {
    seed: 330639,
    bug: "a vote that took longer than the election timeout did not count, so that slow links elected nobody",
  },
  { seed: 330635, bug: "as 330639" },
  {
    seed: 341375,
    bug: "two learners got their votes while they lacked entries, and nothing was committed until they had them",
  },
  {
    seed: 340282,
    bug: "the simulator overlooked that a replica can take only the first entries of an append",
  },
  { seed: 99, bug: "a hostile leader held back its own removal for ever" },
  { seed: 115, bug: "a node believed a hostile leader's word that its command was applied" },
  {
    seed: 4000188,
    bug: "two voters promised their votes and then ignored the request for them, each in other terms, so that nobody ever won",
  },
];
