// Samples for the picture of a run over time: clusters that serve a steady load, except when they have no leader.
#include "samples.hpp"

#include <faultline/rng.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "reports/run/member_notes.hpp"

namespace faultline::samples {
namespace {

// Times are in milliseconds.
class PlayedCluster {
 public:
  PlayedCluster(std::string prefix, std::size_t size) : prefix_(std::move(prefix)), size_(size) {}

  [[nodiscard]] std::string node(std::size_t index) const { return prefix_ + std::to_string(index % size_ + 1); }
  [[nodiscard]] std::string leader() const { return node(elections_.size()); }

  void note(std::int64_t at, std::string f, Value value, EventType type = EventType::info) {
    add(at, {.type = type, .process = nemesis_process, .f = std::move(f), .value = std::move(value)});
  }

  void fault(const std::string& kind, const std::string& victim, std::int64_t from, std::int64_t to) {
    const Value value = Value::map({{"kind", kind}, {"nodes", Value::list({victim})}});
    for (const EventType type : {EventType::invoke, EventType::info}) {
      note(from, "start-" + kind, value, type);
      note(to, "stop-" + kind, value, type);
    }
  }

  void skew(const std::string& victim, double seconds, std::int64_t from, std::int64_t to) {
    fault("clock", victim, from, to);
    for (const auto& [at, offset] : {std::pair{from, 0.0}, {from, seconds}, {to, seconds}, {to, 0.0}})
      note(at, "check-offsets", Value::map({{"clock-offsets", Value::map({{victim, offset}})}}));
  }

  // Nothing succeeds until the next node leads. REQUIRES: in order of time.
  void elect(std::int64_t from, std::int64_t to) { elections_.emplace_back(from, to); }
  void fail_requests(const std::string& victim, std::int64_t from, std::int64_t to) {
    failing_.push_back({victim, from, to});
  }

  // One request in each `period`. Reads and writes take turns.
  Sample serve(std::string name, std::int64_t length, std::int64_t period) {
    Rng rng(1);
    for (std::int64_t at = period; at < length; at += period)
      request(at, static_cast<std::size_t>(at / period), 1 + static_cast<std::int64_t>(rng.below(8)));
    std::ranges::stable_sort(events_, {}, &Event::time);
    Sample sample{std::move(name), std::make_unique<History>(), {}};
    for (Event& event : events_) FL_ASSERT(sample.history->append(std::move(event)).ok());
    sample.input.history = sample.history.get();
    sample.input.verdict = Verdict{
        .kind = VerdictKind::valid, .model = "register", .operations = sample.history->operation_count(), .keys = 1};
    sample.input.run = RunInfo{.directory = "runs/1", .target = "store", .workload = "register", .nodes = size_};
    sample.input.folder = "/home/ann/store";
    return sample;
  }

 private:
  struct Failing {
    std::string node;
    std::int64_t from, to;
  };

  void add(std::int64_t at, Event event) {
    event.time = Instant(std::chrono::milliseconds(at));
    events_.push_back(std::move(event));
  }

  void request(std::int64_t at, std::size_t number, std::int64_t took) {
    const std::string asked = node(number / 2);
    const auto begun = std::ranges::count_if(elections_, [at](const auto& election) { return election.first <= at; });
    const auto term = static_cast<std::size_t>(begun);
    std::string error = term > 0 && at < elections_[term - 1].second ? "no leader" : "";
    for (const Failing& one : failing_) {
      if (one.node == asked && one.from <= at && at < one.to) error = "HTTP 500: no connection to the leader";
    }
    Event event{.type = EventType::invoke,
                .process = static_cast<Process>(number % 10),
                .f = number % 2 == 0 ? "read" : "write",
                .key = "x",
                .value = number % 2 == 0 ? Value() : Value(1)};
    add(at, event);
    event.type = error.empty() ? EventType::ok : EventType::fail;
    event.value = 1;
    event.extra = error.empty() ? Value::map({{"node", asked}, {"raft_term", begun + 1}, {"leader", node(term)}})
                                : Value::map({{"node", asked}, {"error", error}});
    add(at + took, std::move(event));
  }

  std::string prefix_;
  std::size_t size_;
  std::vector<std::pair<std::int64_t, std::int64_t>> elections_;
  std::vector<Failing> failing_;
  std::vector<Event> events_;
};

}  // namespace

Sample survived() {
  PlayedCluster cluster("n", 3);
  cluster.fault("kill", "n1", 3'000, 8'000);
  cluster.elect(3'000, 4'500);
  cluster.skew("n3", -40, 10'000, 12'000);
  cluster.fault("slow_disk", "n2", 13'000, 17'000);
  cluster.fault("pause", "n2", 19'000, 24'000);
  cluster.elect(19'000, 21'000);
  cluster.elect(26'000, 27'000);
  return cluster.serve("survived", 30'000, 10);
}

Sample long_run(std::size_t nodes) {
  PlayedCluster cluster("store.eu-west.example.net-", nodes);
  for (std::int64_t round = 0; round < 150; ++round) {
    const std::int64_t at = 10'000 + round * 23'000;
    cluster.fault(round % 2 == 0 ? "kill" : "pause", cluster.leader(), at, at + 9'000);
    cluster.elect(at, at + (round == 100 ? 12'000 : 6'000));
    cluster.fault("packet", cluster.leader(), at + 13'000, at + 17'000);
    cluster.skew(cluster.leader(), static_cast<double>(round % 7) - 2.5, at + 18'000, at + 20'000);
  }
  return cluster.serve("long-run", 3'600'000, 100);
}

Sample deployment() {
  PlayedCluster cluster("m", 3);
  const auto observe = [&cluster](std::int64_t at, std::size_t member, const char* role, const char* release) {
    const Event event = reports::to_note({cluster.node(member), role, release});
    cluster.note(at, event.f, event.value);
  };
  for (std::size_t member = 0; member < 3; ++member) observe(0, member, member == 0 ? "leader" : "follower", "1.0");
  cluster.note(2'000, "mark", "sh upgrade 1.1");
  cluster.note(14'000, "mark", "end");
  cluster.elect(3'000, 3'700);
  observe(3'700, 1, "leader", "1.0");
  cluster.fail_requests("m1", 3'000, 6'000);
  observe(6'200, 0, "follower", "1.1");
  cluster.fail_requests("m3", 8'000, 11'000);
  observe(11'200, 2, "follower", "1.1");
  Sample sample = cluster.serve("deployment", 20'000, 10);
  sample.input.properties = {{.id = "command", .claim = "The command succeeds", .count = 1, .evidence = "exit 0"},
                             {.id = "voters", .claim = "No voter is missing", .count = 1, .evidence = "3 of 3 voters"}};
  return sample;
}

Sample without_times() {
  Sample sample{"without-times", std::make_unique<History>(), {}};
  History& history = *sample.history;
  for (int write = 0; write < 200; ++write) {
    if (write == 80 || write == 120) {
      const char* const f = write == 80 ? "start-partition" : "stop-partition";
      FL_ASSERT(history.append({.type = EventType::info, .process = nemesis_process, .f = f}).ok());
    }
    const OperationIndex operation = history.invoke(0, "write", write);
    write >= 80 && write < 120 ? history.fail(operation) : history.ok(operation);
  }
  sample.input = {.history = &history, .source = "history.edn"};
  sample.input.verdict = Verdict{.kind = VerdictKind::valid, .model = "register", .operations = 200, .keys = 1};
  return sample;
}

}  // namespace faultline::samples
