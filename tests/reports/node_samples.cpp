// Runs whose history is linearizable while a node fails.
#include <faultline/checker.hpp>
#include <faultline/system_event.hpp>

#include "samples.hpp"

namespace faultline::samples {
namespace {

SystemEvent node_failure(const std::string& name) {
  using enum SystemEvent::Kind;
  const std::string panic = "panic: tocommit(41) is out of range [lastIndex(17)]. Was the raft log <b>corrupted</b>?";
  const std::string short_log = "error: the log at 17 ends before its snapshot at 32";
  const std::string race = "WARNING: ThreadSanitizer: data race (pid=4711)";
  if (name == "crashed") {
    std::vector<std::string> log{"n2 became follower in term 3", "n2 received a heartbeat from n1", panic};
    while (log.size() < 20) log.push_back("    raft/log.go:" + std::to_string(200 + log.size()));
    return {.kind = exited, .nodes = {"n2"}, .what = "exited with status 2", .line = panic, .log = log};
  }
  if (name == "no-restart")
    return {.kind = restart_failed,
            .nodes = {"n2"},
            .what = "exited with status 1",
            .line = short_log,
            .log = {"replaying", short_log}};
  if (name == "logged")
    return {.kind = logged, .nodes = {"n2"}, .line = race, .log = {race, "  Write of size 8 by thread T2"}};
  if (name == "lost-appends") {
    return {.kind = lost_writes,
            .time = Instant(std::chrono::seconds(1)),
            .what = "2 acknowledged appends are in no final read",
            .log = {"append 4 to key 0, acknowledged in event 17", "append 5 to key 0, acknowledged in event 19"}};
  }
  if (name == "invariant")
    return {.kind = status, .nodes = {"n2"}, .status = {.role = "leader", .term = 2}, .start = 2};
  if (name == "diverged") {
    return {
        .kind = diverged,
        .nodes = {"n1", "n2"},
        .what = "different digests",
        .line = "With all faults healed and the clients stopped, n1 and n2 hold different data at index 20",
        .log = {"n1: leader in term 2, applied 20, digest 5f1c", "n2: follower in term 2, applied 20, digest 90ab"}};
  }
  if (name == "revision") {
    return {.kind = revision,
            .nodes = {"n2"},
            .what = "went back",
            .line = "n2 answered a write with revision 17, although n1 had answered with revision 18 before it began",
            .log = {R"(event 31, n1: ok write "r0" 4, revision 18)", R"(event 33, n2: ok write "r1" 2, revision 17)"}};
  }
  if (name == "asserted") {
    return {.kind = asserted,
            .nodes = {"n2"},
            .what = "the log is contiguous",
            .line = R"(n2 failed its assertion "the log is contiguous")",
            .log = {R"(location: {"file":"wal.go","begin_line":88})", R"(details: {"gap":17})"}};
  }
  if (name == "excused")
    return {.kind = exited, .nodes = {"n2"}, .what = "exited with status 1", .excuse = "its disk was made to fail"};
  if (name == "inconclusive")
    return {.kind = inconclusive, .what = "7 of 9 written keys could not be read at the end."};
  FL_ASSERT(name == "stalled");
  return {.kind = stalled,
          .nodes = {"n1", "n2"},
          .what = "writes",
          .line = "no leader",
          .log = {"n1 write: no leader", "n1 read: ok", "n2 write: no leader", "n2 read: ok"},
          .whole_cluster = true,
          .waited = std::chrono::seconds(30)};
}

}  // namespace

Sample failed_node(const std::string& name) {
  Sample sample{.name = name, .history = std::make_unique<History>()};
  Instant now{};
  const auto record = [&](Event event) {
    event.time = now += std::chrono::milliseconds(50);
    FL_ASSERT(sample.history->append(std::move(event)).ok());
  };
  const Value kill = Value::map({{"kind", "kill"}, {"nodes", Value::list({"n2"})}});
  for (int i = 1; i <= 20; ++i) {
    for (const EventType type : {EventType::invoke, EventType::ok})
      record(Event{.type = type, .process = 0, .f = "write", .key = "r0", .value = i}.with("node", "n1"));
    record({.process = 1, .f = "read", .key = "r0"});
    record(Event{.type = EventType::ok, .process = 1, .f = "read", .key = "r0", .value = i}.with("node", "n3"));
    for (const EventType type : {EventType::invoke, EventType::info}) {
      if (i == 5 || i == 10)
        record({.type = type, .process = nemesis_process, .f = i == 5 ? "start-kill" : "stop-kill", .value = kill});
    }
    if (i == 1 && name == "invariant") {
      for (const auto& [node, role] : {std::pair("n1", "leader"), {"n2", "follower"}, {"n3", "follower"}})
        record(to_note(
            {.kind = SystemEvent::Kind::status, .nodes = {node}, .status = {.role = role, .term = 2}, .start = 1}));
    }
    if (i == 12) record(to_note(node_failure(name)));
  }
  sample.input = {.history = sample.history.get(), .verdict = check(*sample.history, "register").value()};
  sample.input.verdict->cost = {};
  sample.input.run = RunInfo{.directory = "runs/register-kill/20261120T021406Z",
                             .target = "mykv",
                             .workload = "register",
                             .nemesis = {"kill"},
                             .seed = 7,
                             .nodes = 3};
  sample.input.observed = node_findings(*sample.history);
  return sample;
}

}  // namespace faultline::samples
