// One run: the world, the workload under the schedule, the liveness phase, the end, the verdict.
#include <faultline/sim/target.hpp>

#include <faultline/assert.hpp>
#include <faultline/checker.hpp>
#include <faultline/sim/sim_world.hpp>
#include <faultline/verified.hpp>
#include <faultline/workload.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "nemesis/effects.hpp"
#include "options.hpp"
#include "workloads/run.hpp"

namespace faultline::sim {
namespace {

std::string_view kind_of(Happening::Kind kind) {
  switch (kind) {
    case Happening::Kind::booted: return "boot";
    case Happening::Kind::refused_to_start: return "refused";
    case Happening::Kind::killed:
    case Happening::Kind::crashed:
    case Happening::Kind::exited: return "crash";
    case Happening::Kind::paused: return "pause";
    case Happening::Kind::resumed: return "resume";
    case Happening::Kind::role: return "role";
    case Happening::Kind::note: return "note";
    case Happening::Kind::fault: return "fault";
    case Happening::Kind::healed: return "heal";
    case Happening::Kind::sent:
    case Happening::Kind::delivered:
    case Happening::Kind::dropped: return "frame";
    case Happening::Kind::disk_call: return "disk";
  }
  FL_ASSERT(false && "no such happening");
}

class Simulation {
 public:
  Simulation(const Target& target, SimResult& result)
      : target_(target),
        result_(result),
        run_(result.run),
        system_(target.system(run_)),
        watched_(dynamic_cast<WatchedSystem*>(system_.get())) {}

  void go() {
    auto workload = workload_of(target_, run_);
    if (!workload) return fail(workload.error());
    world_.emplace(*run_.world, *system_);
    if (watched_ != nullptr) watched_->attach(*world_);
    if (run_.trace) world_->record_flights();
    if (run_.trace_frames > 0) world_->record_all(run_.trace_frames);
    if (run_.hash_every > 0) world_->record_hashes(run_.hash_every);
    Plan whole = plan(workload.value());
    if (follows_history(*run_.schedule)) {
      auto faults = replay(*run_.schedule, {}, run_.world->nodes);
      if (!faults) return fail(faults.error());
      whole.main = any({whole.main, std::move(faults).value()});
    } else if (auto watching = world_->watch(*run_.schedule); !watching) {
      return fail(watching.error());
    }
    const RunResult ran = run(std::move(whole), *world_, options());
    if (ran.failure && result_.violations.empty() && !ended_early()) note_failure(ran);
    collect(ran.history);
    judge(workload.value().info.model);
  }

 private:
  void fail(Error error) { result_.failure = std::move(error); }

  // Nodes that do not come back in time, or a change of members that does not end: background work begun under pressure may take minutes, so
  // this is told and not judged; the liveness phase, which waits for such work, is.
  void note_failure(const RunResult& ran) {
    if (!ran.heal_failed) return fail(*ran.failure);
    result_.refusals.push_back(ran.failure->message);
  }

  [[nodiscard]] Plan plan(const Workload& workload) const {
    return {.main = on_clients(workload.clients),
            .heal = on_nemesis(Invocation{.f = "heal-all", .value = {}, .key = {}}),
            .final = final_reads_for(workload, run_.consistency.value_or(""))};
  }

  // Nothing that follows would prove anything.
  [[nodiscard]] bool ended_early() const { return watched_ != nullptr && !watched_->excuse().empty(); }

  RunOptions options() {
    RunOptions options{.concurrency = static_cast<Worker>(*run_.concurrency),
                       .seed = run_.seed,
                       .time_limit = *run_.duration,
                       .operation_timeout = *run_.operation_timeout};
    options.drain_limit = *run_.operation_timeout * 3 + std::chrono::seconds(10);
    options.heal_limit = std::chrono::minutes(5);
    options.final_limit = *run_.operation_timeout * 20 + std::chrono::seconds(30);
    options.on_phase = [this](Phase phase) {
      if (phase == Phase::heal) enter_liveness();
    };
    options.stop = [this] {
      if (world_->violation() || ended_early()) return Stop::abandon;
      return Stop::no;
    };
    return options;
  }

  void enter_liveness() {
    world_->stop_watching();
    if (run_.detectors != Detectors::all || world_->violation() || ended_early()) return;
    if (watched_ != nullptr) result_.liveness = watched_->converge(*world_);
  }

  // The schedule's notes take their places among what the clients did.
  void collect(const History& recorded) {
    std::vector<Event> notes = world_->take_notes();
    std::stable_sort(notes.begin(), notes.end(), [](const Event& a, const Event& b) { return a.time < b.time; });
    History& history = result_.history;
    history.reserve(recorded.size() + notes.size());
    std::vector<FunctionId> functions;
    for (const std::string& f : recorded.functions()) functions.push_back(*history.intern_function(f));
    std::size_t next = 0;
    for (EventIndex i = 0; i < recorded.size(); ++i) {
      for (; next < notes.size() && notes[next].time <= recorded.time(i); ++next) append(history, notes[next]);
      if (recorded.process(i) == nemesis_process) {
        append(history, recorded.event(i));
        continue;
      }
      History::Row row{.type = recorded.type(i),
                       .function = functions[recorded.function(i)],
                       .process = recorded.process(i),
                       .key_id = history.intern_key(recorded.key(i)),
                       .extra_id = history.intern_extra(recorded.extra(i)),
                       .value = recorded.value(i),
                       .time = recorded.time(i)};
      if (history.append_row(row) == none) append(history, recorded.event(i));
    }
    for (; next < notes.size(); ++next) append(history, notes[next]);
    result_.done = schedule_from_history(history, run_.schedule->seed);
    note_findings();
    note_world();
  }

  void append(History& history, const Event& event) {
    if (auto appended = history.append(event); !appended && !result_.failure) fail(appended.error());
  }

  void note_findings() {
    if (const auto& first = world_->violation())
      result_.violations.push_back({first->detector, first->sentence, world_->now(), world_->counters().events});
    if (watched_ != nullptr) watched_->conclude(result_);
    if (ended_early()) result_.liveness = {.kind = Liveness::Kind::excused, .text = watched_->excuse()};
    result_.refusals = world_->unexpected_ends();
  }

  void note_world() {
    result_.hash = world_->hash();
    result_.draws = world_->draws();
    result_.hashes = world_->hashes();
    result_.virtual_time = world_->now() - Instant();
    const Counters& counted = world_->counters();
    result_.steps = counted.events;
    result_.counters = {{"frames", counted.frames}, {"requests", counted.requests}, {"wakes", counted.wakes},
                        {"works", counted.works},   {"dropped", counted.dropped},   {"boots", counted.boots},
                        {"syncs", counted.syncs}};
    count_operations();
    if (!run_.trace) return;
    result_.flights = world_->flights();
    for (const Happening& happening : world_->trace()) {
      result_.trace.push_back({.time = happening.time,
                               .step = happening.step,
                               .node = happening.node == no_node ? NodeName() : world_->name(happening.node),
                               .kind = std::string(kind_of(happening.kind)),
                               .text = text_of(happening)});
    }
    for (const Breach& violation : result_.violations) {
      result_.trace.push_back({.time = violation.time,
                               .step = violation.step,
                               .node = {},
                               .kind = "violation",
                               .text = violation.sentence});
    }
  }

  [[nodiscard]] std::string text_of(const Happening& happening) const {
    std::string text = happening.text;
    if (happening.peer != no_node) text += " to " + world_->name(happening.peer);
    const bool lost = happening.kind == Happening::Kind::dropped;
    return lost ? text + ", lost" : text;
  }

  void count_operations() {
    const History& history = result_.history;
    std::map<EventType, std::uint64_t> by_type;
    for (EventIndex i = 0; i < history.size(); ++i) {
      if (history.process(i) >= 0 && history.type(i) != EventType::invoke) ++by_type[history.type(i)];
    }
    for (const auto& [type, count] : by_type) {
      result_.counters.emplace("operations " + std::string(to_string(type)), count);
    }
  }

  // A violation cannot be verified without its explanation.
  [[nodiscard]] Result<Verdict> check_history(std::string_view model) const {
    const CheckOptions options{
        .memory_limit = 1ULL << 30, .explain = run_.explain, .consistency = run_.consistency.value_or("")};
    if (!run_.explain) return check(result_.history, model, options);
    auto checked = check_and_verify(result_.history, model, options);
    if (!checked) return checked.error();
    return std::move(checked.value().verdict);
  }

  void judge(std::string_view model) {
    if (target_.workloads.empty()) {
      result_.verdict = {.kind = run_.detectors == Detectors::all ? VerdictKind::valid : VerdictKind::unknown,
                         .model = std::string(model)};
      if (!run_.schedule->decisions.empty() && std::ranges::none_of(fault_effects(result_.history), &KindEffect::bit))
        result_.vacuous = "none had an effect";
      return;
    }
    auto verdict = check_history(model);
    if (!verdict) return fail(verdict.error());
    result_.verdict = std::move(verdict).value();
    std::vector<std::string> kinds;
    for (const Decision& decision : run_.schedule->decisions) kinds.push_back(decision.fault.kind);
    result_.vacuous = faultline::vacuous(result_.history, kinds);
    if (ended_early()) result_.vacuous = result_.liveness.text;
  }

  const Target& target_;
  SimResult& result_;
  const SimRun& run_;
  std::unique_ptr<System> system_;
  WatchedSystem* watched_;
  std::optional<SimWorld> world_;
};

}  // namespace

SimResult run_simulation(const Target& target, const SimRun& run) {
  SimResult result;
  auto complete = drawn(target, run);
  if (!complete) {
    result.run = run;
    result.failure = complete.error();
    return result;
  }
  result.run = std::move(complete).value();
  set_assert_context(fmt::format("seed {} of the simulator", run.seed));
  Simulation(target, result).go();
  if (result.failed() && target.expected) result.expected = target.expected(result);
  set_assert_context({});
  return result;
}

std::vector<std::string> SimResult::detectors() const {
  std::vector<std::string> fired;
  const auto add = [&](std::string name) {
    if (std::find(fired.begin(), fired.end(), name) == fired.end()) fired.push_back(std::move(name));
  };
  for (const Breach& violation : violations) add("I:" + violation.detector);
  if (verdict.kind == VerdictKind::invalid) {
    add(verdict.anomalies.empty() ? "H" : "H:" + verdict.anomalies.front().name);
  }
  if (liveness.kind == Liveness::Kind::failed) add("L");
  return fired;
}

std::string SimResult::signature() const {
  const auto fired = detectors();
  return fired.empty() ? std::string() : fired.front();
}

std::string_view to_string(Liveness::Kind kind) {
  constexpr std::array<std::string_view, 4> names{"not checked", "converged", "excused", "failed"};
  return names[static_cast<std::size_t>(kind)];
}

Result<void> supports(const Target& target, const SimRun& run, const Fault& fault) {
  SimRun quiet = run;
  quiet.schedule.emplace();
  auto complete = drawn(target, quiet);
  if (!complete) return complete.error();
  const auto system = target.system(complete.value());
  const SimWorld world(*complete.value().world, *system);
  return world.supports(fault);
}

}  // namespace faultline::sim
