// run(): the one loop that turns a generator and a world into a history. It knows neither sockets nor simulators.
//
// The loop drains completions before it asks the generator, records an invocation before the world sees it and a
// completion after the world has all of it. After `info` a process retires: its worker goes on as process +
// concurrency. Nothing is invented: whatever is still outstanding at the end stays open in the history.
//
// Every run ends the same way: no more operations → heal, and wait for its completion, which must carry no error → wait
// for the operations still outstanding (at most drain_limit) → recovery check, if planned → final reads. Time comes from World::now() alone; one
// thread; nothing is thrown.
#pragma once

#include <faultline/generator.hpp>
#include <faultline/history.hpp>
#include <faultline/result.hpp>
#include <faultline/world.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "workloads/recovery.hpp"

namespace faultline {

namespace service {
class ServiceWatch;  // workloads/service/service_watch.hpp
}

// See recovery.hpp. What the check finds is recorded as a SystemEvent.
struct RecoveryPlan {
  WorkloadInfo workload;
  std::vector<std::string> nodes;  // worker w talks to nodes[w % nodes.size()]
  Availability before;             // from probe_service()
  Duration limit = std::chrono::seconds(30);
  bool is_durable = true;  // false: lost appends are excused
  // For an eventually consistent store: the final reads are repeated until this holds, or `limit` has passed.
  std::function<bool(const History&)> has_converged = {};
  // The nodes that have left the cluster, and need not serve. It is polled.
  std::function<std::vector<std::string>()> departed = {};
  // How much of `limit` the main phase has already waited in vain.
  std::function<Duration()> waited = {};
  // It sees all events of the run; the caller records its notes and findings. Null: only the end of the run is judged.
  std::shared_ptr<service::ServiceWatch> watch = {};
};

struct Plan {
  Generator main;  // clients and nemesis
  Generator heal;  // for the nemesis alone, e.g. Invocation{"heal-all"}; runs even after a stop
  // For the clients, after healing, from what was recorded so far; not after Stop::finish. Null: none.
  std::function<Generator(const History&)> final;
  // With it, the final reads are also repeated until every written key has been read.
  std::optional<RecoveryPlan> recovery = {};
};

enum class Stop : std::uint8_t {
  no,
  settle,  // what was looked for is found: generate nothing more; heal, drain and read as always
  finish,  // generate nothing more; drain and heal as always, skip the final reads
  abandon  // return at once with what was recorded; whoever owns the world heals it
};

enum class Phase : std::uint8_t { main, heal, drain, final_reads, done, recovery };
std::string_view to_string(Phase phase);

// A worker is not replaced while so many of its former processes still wait.
inline constexpr std::size_t most_replaced_per_worker = 3;

struct RunOptions {
  Worker concurrency = 10;                // 1 … max_workers
  std::uint64_t seed = 0;                 // decides which free worker takes an operation
  Duration time_limit = Duration::max();  // of the main phase
  // Not used by the loop: worlds hand it to their clients, so that one struct holds what a run was told.
  Duration operation_timeout = std::chrono::seconds(5);
  Duration drain_limit =
      std::chrono::seconds(15);  // for outstanding operations, after healing and after the final reads
  Duration heal_limit = std::chrono::seconds(60);   // for a fault still being applied, and healing
  Duration final_limit = std::chrono::seconds(30);  // for the final reads
  // Called with every event after it was recorded: the journal. An error stops the run; the history is kept.
  std::function<Result<void>(const Event&)> on_event;
  std::function<void(Phase)> on_phase;
  // Polled before every question, and at least ten times a second of the world's time. Never goes back.
  std::function<Stop()> stop;
  // Polled as often: notes of process -1 from outside, which are recorded at that time.
  std::function<std::vector<Event>()> notes = {};
  // In the main phase, a worker whose operation has taken this long continues as a new process, as if it had timed out.
  // The operation stays in flight, and its true completion is recorded. Zero: never. REQUIRES: the world can perform
  // operations of several processes of one worker.
  Duration replace_after{};
  // The nemesis stays free while its operations are in flight, so that a fault can begin inside another one's start or
  // end. REQUIRES: the world can perform several at once, and repeats their extra `decision` in the completions.
  bool overlaps_faults = false;
  // While the watch of the RecoveryPlan finds the cluster late, the time limit is postponed. With this, the nemesis is
  // not asked meanwhile even before that limit.
  bool holds_faults = false;
  // Half way through a stall of the main phase, each client is opened anew. REQUIRES: the world knows new_client_field.
  bool renews_clients = false;
};

struct RunResult {
  History history;
  // Why the run says nothing, or less than it should: a journal that could not be written, a world that broke its
  // contract, faults that could not be healed, a generator waiting for what cannot come. Events recorded until then are
  // in the history.
  std::optional<Error> failure;
  bool stopped = false;         // by options.stop
  std::size_t outstanding = 0;  // operations whose completion never came
  Instant main_ended{};         // when the generator was exhausted, its time was up or it was stopped
  Instant healed = never;       // when the completion of the heal phase came
  bool heal_failed = false;     // that is what `failure` is about
};

[[nodiscard]] RunResult run(Plan plan, World& world, const RunOptions& options);

// What the cluster serves before the faults, for RecoveryPlan::before. It ends once every node has served, soon after the
// first has, or after ten seconds. Operations may be outstanding then, so the run itself needs another World.
[[nodiscard]] Availability probe_service(const RecoveryPlan& recovery, World& world, const RunOptions& options);

}  // namespace faultline
