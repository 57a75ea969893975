// The kinds, shapes and targets come from the tables of the nemesis. Its readers ask for parameters and trigger fields
// one by one, so their meanings are listed here, and the test readme.reference.* compares the lists with the readers.
#include "schedules_page.hpp"

#include <faultline/grudge.hpp>
#include <faultline/nemesis.hpp>

#include "markdown.hpp"
#include "nemesis/action.hpp"

namespace faultline::cli {
namespace {

constexpr ReferenceRow schedule_fields[] = {
    {"Top level", "version", "Required: 1, or 2 with `episodes`"},
    {"Top level", "seed", "Required: a whole number, for random choices such as the victim `another`"},
    {"Top level", "decisions", "Required in version 1: the list of scheduled faults"},
    {"Top level", "episodes",
     "Required in version 2: the list of [composed episodes](../finding-bugs/hunting.md#episodes), each as one string"},
    {"Top level", "election_time", "In version 2: the unit of their times, until the run has measured it"},
    {"A scheduled fault", "id", "Required: a unique whole number from 1"},
    {"A scheduled fault", "at, on", "One is required: the time since the run began, or a trigger"},
    {"A scheduled fault", "for", "The duration. Default: until the run heals all faults"},
    {"A scheduled fault", "fault", "Required: the fault"},
    {"A fault", "kind", "Required: one of the kinds below"},
    {"A fault", "nodes",
     "The nodes that are hit, as in `[\"n1\"]`. Otherwise the parameter `target` chooses them. In a schedule with "
     "`membership`, the node that joins may be named too: `n4` for three nodes"},
    {"A fault", "grudge", "For a partition: the nodes whose packets each node drops, as in `{\"n2\":[\"n1\"]}`"},
    {"A fault", "parameters", "An object with the parameters of its kind"},
    {"Trigger frame", "frame", "The name of a message between nodes, such as `AppendEntries`"},
    {"Trigger frame", "from, to", "Required: the sender and the receiver"},
    {"Trigger frame", "nth", "The occurrence that counts. Default: 1"},
    {"Trigger call", "call", "A file system call, as for the kind `crash_point`"},
    {"Trigger call", "node", "Required: the node that makes the call"},
    {"Trigger call", "file", "A glob, relative to the node's data. Default: any file"},
    {"Trigger call", "nth", "The occurrence that counts. Default: 1"},
    {"Trigger call", "edge", "`before` (default) or `after` the call"},
    {"Trigger role", "role", "The role that a node takes: `leader`, `candidate` or `follower`"},
    {"Trigger role", "node", "The node that takes it. Default: any"},
    {"Trigger role", "nth", "The occurrence that counts. Default: 1"},
    {"Trigger log", "log", "A regular expression that a line of a node's log matches"},
    {"Trigger log", "node", "The node that logs it. Default: any"},
    {"Trigger log", "nth", "The occurrence that counts. Default: 1"},
    {"Trigger start", "start", "The id of another scheduled fault, which has been applied"},
    {"Trigger start", "victims",
     "The nodes to hit, relative to those of the other fault: `same`, `others`, `another`, or `inbound` for the links "
     "into them (`packet` and `clog` only). Default: `own`, as this fault says"},
    {"Trigger heal", "heal", "The id of another scheduled fault, which has ended"},
    {"Trigger heal", "victims", "As for `start`"},
    {"Trigger recovery", "recovery",
     "The longest wait for the first successful write after the faults above this one have ended"},
    {"Every trigger", "after", "A further delay. Default: none"},
    {"Every kind but partition and swizzle_clog", "target",
     "Without `nodes`: a list of nodes, or one of the [targets](#targets-and-shapes)"},
    {"Every kind but swizzle_clog", "fallback",
     "A run writes this note when it found no leader and hit a random node"}};

// The group is the name of the kind.
constexpr ReferenceRow kind_parameters[] = {
    {"partition", "shape", "Without `grudge`: one of the [shapes](#targets-and-shapes)"},
    {"partition", "of", "For `one_way`: the shape that is cut in one direction"},
    {"partition", "clients",
     "The clients that are cut off from each node, as in `{\"n1\":[\"c0\"]}`. With `shape`, it may be the number of "
     "clients, which then take sides at random"},
    {"kill", "disk", "The [fate of unsynced writes](#power-losses-and-calls). Default: `keep`"},
    {"kill", "hold", "Before a power loss: the time for which no sync completes"},
    {"restart", "grace", "The time between SIGTERM and SIGKILL. Default: as at the end of a run"},
    {"restart", "down", "The time for which each node stays down. Default: `100ms`"},
    {"upgrade", "to", "Required: the version, counted from 1"},
    {"upgrade", "grace, down", "As for `restart`"},
    {"membership", "change", "Required: `shrink` or `grow`. To grow needs no target, except with `once`"},
    {"membership", "keeps_running", "If `true`, a removed member runs until the fault ends"},
    {"membership", "once",
     "If `true`, the fault's node is asked once to remove itself, or to add a spare that is never started"},
    {"membership", "contact", "With `once`: this node is asked instead, to remove the fault's node"},
    {"membership", "non_voter", "If `true`, the new member is not promoted, and stays until another node has to join"},
    {"membership", "promote", "If `true`, the member without a vote gets one, and leaves when the fault ends"},
    {"clog", "links",
     "Pairs of a sender and a receiver, as in `[[\"n1\",\"n2\"],[\"c0\",\"n1\"]]`. Default: all links of the fault's "
     "nodes"},
    {"clog", "pairs", "Instead of `target`: a number of random links"},
    {"clog", "streams", "`true`: TCP segments without data pass, so that only the messages of this direction are late"},
    {"swizzle_clog", "clogs",
     "A list such as `[{\"node\":\"n1\",\"from\":\"0.3s\",\"to\":\"2.1s\"}]`, with times since the fault began. An "
     "entry may have `links`"},
    {"swizzle_clog", "window", "Instead of `clogs`: the duration within which they are sampled"},
    {"packet", "delay, jitter", "The delay of each packet, and the most that is added to it at random"},
    {"packet", "loss, duplicate, reorder, corrupt", "A probability from 0 to 1"},
    {"packet", "rate", "The bandwidth, such as `1MB/s`. The fault needs this or a parameter above"},
    {"packet", "links, pairs, streams", "As for `clog`"},
    {"packet", "direction", "`in` or `out`: only the links into the fault's nodes, or out of them"},
    {"crash_point", "call",
     "The [file system call](#power-losses-and-calls), or "
     "[`any`](../finding-bugs/hunting.md#crashing-a-node-at-each-file-call). Default: `fsync`"},
    {"crash_point", "nth", "The occurrence that counts. Default: 1"},
    {"crash_point", "edge", "`before` (default) or `after` the call"},
    {"crash_point", "hold", "How long the call waits before the crash, while the daemon's other threads continue"},
    {"crash_point", "from_snapshot",
     "If `true`, the calls of `any` count only from the first on a file with `snap` or `checkpoint` in its path"},
    {"crash_point", "until_caught_up",
     "If `true`, it stays armed on a live cluster until the followers have caught up"},
    {"crash_point", "file", "A glob, such as `wal/*`. Default: any file"},
    {"crash_point", "disk", "The [fate of unsynced writes](#power-losses-and-calls). Default: `lose_unsynced`"},
    {"clock", "clock", "Required: `wall`, `mono` or `both`"},
    {"clock", "change", "Required: `jump`, `rate`, `strobe` or `freeze`"},
    {"clock", "by", "Required for `jump` and `strobe`: the offset, such as `-2s`"},
    {"clock", "rate", "Required for `rate`: the clock's speed, from 0 to 100"},
    {"clock", "period", "Required for `strobe`: its period"},
    {"clock", "stays", "If `true`, a jump of the wall clock outlasts healing"},
    {"io_error", "call", "Required: `read`, `write`, or `any` as for `crash_point`"},
    {"io_error", "nth", "With `any`: the one call that fails. Default: 1"},
    {"io_error", "errno", "`EIO` (default), `ENOSPC`, `EROFS` or `EDQUOT`"},
    {"io_error", "probability", "The probability that a call fails. Default: 1"},
    {"io_error", "file", "A glob. Default: any file"},
    {"fsync_error", "errno, file", "As for `io_error`"},
    {"fsync_error", "pages", "`drop` (default) or `keep` the pages that were not written"},
    {"fsync_error", "nth", "The sync that fails. Default: 1"},
    {"enospc", "bytes", "Required: the size that still fits on the disk"},
    {"slow_disk", "latency", "Required: the delay of a call"},
    {"slow_disk", "nth", "Only this one of the calls that change a file waits, and no longer than the fault lasts"},
    {"slow_disk", "snapshot_call",
     "Instead of `nth`: only the first `write`, `fsync` or `rename` of a new file waits whose path has `snap` or "
     "`checkpoint`"},
    {"bit_flip", "bits", "The number of bits. Default: 1"},
    {"bit_flip", "file", "A glob. Default: any file"},
    {"bit_flip", "lasting", "`true`: healing leaves the damage, and the node is compared with the others if it serves"},
    {"truncate", "bytes", "Required: the size that is cut off"},
    {"truncate", "file", "A glob. Default: any file"},
    {"truncate", "lasting", "As for `bit_flip`"},
    {"pressure", "speed", "Required: the share of one core that is left, from 0.001 to 1"},
    {"action", "name", "Required: an action of the target, such as `compact`"},
    {"action", "interrupt", "The node is killed after this share, from 0 to 10, of the request's usual duration"},
    {"load", "pattern", "Required: `silence`, `trickle` or `burst`"},
    {"load", "every", "For `trickle`: the least time between two operations. Default: `250ms`"},
    {"load", "writes", "For `burst`: the number of writes, at most 500. Default: 100"},
    {"load", "bytes", "For `burst`: the size of each value, at most `1MiB`, if the workload writes strings"}};

std::string kind_section(const Kind& kind) {
  std::string rows;
  for (const ReferenceRow& row : kind_parameters) {
    if (row.group == kind.name) rows += reference_row(row);
  }
  const std::string heading = fmt::format("\n## Kind {0}\n\n`{0}` {1}.\n", kind.name, kind.description);
  return rows.empty() ? heading : heading + table_head({"parameter", "meaning"}) + rows;
}

std::string word_list(std::string_view title, std::span<const std::string_view> words) {
  const std::vector<std::string> copies(words.begin(), words.end());
  return fmt::format("- {}: {}\n", title, as_code(copies));
}

}  // namespace

std::string schedules_page() {
  std::string page =
      "[Faults](../concepts/faults.md#schedules) has an example, and says which targets can observe each trigger. "
      "Durations and\n"
      "sizes are strings with a unit, such as `\"2.5s\"` and `\"64KiB\"`. An unknown field, kind or node is refused.\n";
  page += grouped_tables(schedule_fields, "field");
  for (const Kind& kind : kinds()) page += kind_section(kind);
  page += "\n## Targets and shapes\n\n`primaries` is the leader.\n\n";
  page += word_list("Targets", target_names());
  page += word_list("Shapes", shape_names());
  page += "\n## Power losses and calls\n\n";
  page += word_list("The fate of unsynced writes", action::power_loss_words);
  page += word_list("File system calls", action::disk_call_words);
  return page;
}

}  // namespace faultline::cli
