// Loop: the state of a run, and the steps that its phases are made of; see run.hpp. Private to workloads/. One thread.
#pragma once

#include <fmt/format.h>

#include <map>

#include "history/base/held_faults.hpp"
#include "nodes.hpp"
#include "service/service_watch.hpp"
#include "workloads/addressed.hpp"
#include "workloads/run.hpp"

namespace faultline::detail {

inline constexpr Duration longest_wait = std::chrono::milliseconds(100);  // between two looks at options.stop
inline constexpr Duration shortest_wait =
    std::chrono::microseconds(1);  // so that a world's time moves whatever a generator says

class Loop {
 public:
  Loop(World& world, const RunOptions& options, std::shared_ptr<service::ServiceWatch> watch = {})
      : world_(world),
        watch_(std::move(watch)),
        options_(options),
        rng_(Rng(options.seed).fork("run")),
        rng_of_next_(rng_.fork(std::uint64_t{0})),
        all_(WorkerSet::of_clients(options.concurrency)),
        processes_(static_cast<std::size_t>(options.concurrency)),
        outstanding_(processes_.size() + 1),
        is_probing_(processes_.size()) {
    for (std::size_t w = 0; w < processes_.size(); ++w) processes_[w] = static_cast<Process>(w);
    all_.insert(nemesis_worker);
    free_ = all_;
  }

  // Asks, records and dispatches until the generator is exhausted, the deadline has come, or the run was stopped (by
  // `ends_at` or more) or has failed. Operations may be outstanding afterwards.
  void generate(Generator generator, Instant deadline, Stop ends_at, Duration replace_after = {}) {
    generator_ = std::move(generator);
    while (!failure_) {
      take_ready();
      if (replace_after > Duration()) replace_hanging(replace_after);
      const Instant now = world_.now();
      if (failure_ || must_return(ends_at) || (now >= deadline && !works_overtime(now - deadline))) break;
      const bool holds_nemesis = (options_.holds_faults || now >= deadline) && is_cluster_late();
      // Its note is stamped with a later time than `now`, so the next invocation needs a new one.
      if (follow_held_faults(holds_nemesis)) continue;
      Context asked = context(now);
      if (holds_nemesis) asked.free.erase(nemesis_worker);
      Step step = generator_.op(asked);
      if (step.is_exhausted()) break;
      generator_ = std::move(*step.next);
      if (step.is_invoke()) {
        invoke(std::move(step.event), asked);
      } else if (step.until == never && free_ == all_ && faults_in_flight_.empty() && !holds_nemesis) {
        fail(Error::environment("the generator waits for an event, but nothing is outstanding that could cause one"));
      } else {
        wait(now < deadline ? std::min(step.until, deadline) : step.until);
      }
    }
    if (!failure_) follow_held_faults(false);
    generator_ = Generator();
  }

  // Waits until nothing of these workers is outstanding; false if the time was too short.
  bool drain(const WorkerSet& workers, Duration limit) {
    const Instant deadline = later(world_.now(), limit);
    while (!failure_ && !must_return(Stop::abandon)) {
      take_ready();
      const auto is_of_these = [&](const auto& hanging) {
        return workers.contains(worker_of(hanging.first, processes_.size()));
      };
      const bool awaits_fault = workers.contains(nemesis_worker) && !faults_in_flight_.empty();
      if ((free_ & workers) == workers && std::ranges::none_of(replaced_, is_of_these) && !awaits_fault) return true;
      if (world_.now() >= deadline) return false;
      wait(deadline);
    }
    return false;
  }

  // Performs what the probe asks for, without recording it, as one step of the watch. It returns `waiting` if the run
  // was stopped or has failed first. REQUIRES: there is a watch.
  WaitResult probe(ServiceProbe& probe, service::StepWait step, const std::function<bool()>& is_done) {
    watch_->advance(now());
    watch_->begin_step(std::move(step));
    WaitResult result = WaitResult::waiting;
    probe_ = &probe;
    records_probes_ = probe.is_recorded();
    while (!failure_ && !must_return(Stop::finish)) {
      take_ready();
      result = watch_->judge_step(is_done() && !probe.holds_a_lock());
      if (result != WaitResult::waiting) break;
      for (Worker worker = 0; worker < probe.workers(); ++worker) {
        if (auto invocation = free_.contains(worker) ? probe.next(worker, now()) : std::nullopt)
          invoke_probe(worker, std::move(*invocation));
      }
      wait(now() + std::chrono::milliseconds(20));
    }
    probe_ = nullptr;
    return result;
  }

  // The free workers continue as new processes, for which a world opens new clients.
  void retire_processes() {
    for (Worker worker = 0; worker < static_cast<Worker>(processes_.size()); ++worker) {
      if (free_.contains(worker))
        processes_[static_cast<std::size_t>(worker)] += static_cast<Process>(processes_.size());
    }
  }

  void note(SystemEvent event) {
    if (event.time == no_time) event.time = now();
    Event note = to_note(event);
    note.time = now();
    record(note);
  }

  [[nodiscard]] Instant now() const { return world_.now(); }
  [[nodiscard]] bool finished() const { return failure_.has_value() || stop_ == Stop::abandon; }
  [[nodiscard]] Stop stopped() const { return stop_; }
  [[nodiscard]] const History& history() const { return history_; }
  // The completion of the nemesis's last operation since this was asked before; a blank one if there was none.
  Event take_last_of_nemesis() { return std::exchange(last_of_nemesis_, Event()); }
  [[nodiscard]] const WorkerSet& all() const { return all_; }
  void fail(Error error) { failure_ = std::move(error); }
  // REQUIRES: there is one.
  [[nodiscard]] service::ServiceWatch& watch() const { return *watch_; }
  void enter(Phase phase) {
    is_main_phase_ = phase == Phase::main;
    if (options_.on_phase) options_.on_phase(phase);
  }

  RunResult result() && {
    RunResult result;
    result.outstanding = all_.size() - free_.size() + replaced_.size() + faults_in_flight_.size();
    result.history = std::move(history_);
    result.failure = std::move(failure_);
    result.stopped = stop_ != Stop::no;
    return result;
  }

 private:
  Context context(Instant now) {
    return {.now = now, .workers = all_, .free = free_, .processes = processes_, .rng = rng_of_next_};
  }
  [[nodiscard]] std::optional<Event>& slot(Worker worker) { return outstanding_[static_cast<std::size_t>(worker + 1)]; }

  // Polls options.stop, which never goes back.
  bool must_return(Stop ends_at) {
    if (options_.stop) stop_ = std::max(stop_, options_.stop());
    // Further faults could cure it before the nodes are examined.
    if (watch_ && watch_->has_stalled()) stop_ = std::max(stop_, Stop::settle);
    return stop_ >= ends_at;
  }

  [[nodiscard]] bool is_cluster_late() const { return is_main_phase_ && watch_ && watch_->is_late(); }

  [[nodiscard]] bool works_overtime(Duration so_far) const {
    return is_cluster_late() && so_far / 2 < watch_->duty().limit + service::time_for_proof;
  }

  // A run that injects little, or outlasts its time limit, has to say why. Returns whether it has recorded a note.
  bool follow_held_faults(bool are_held) {
    if (are_held && !held_) {
      held_ = {.kind = SystemEvent::Kind::expectation, .time = now(), .what = held_faults_note};
      held_->line = watch_->late_for();
    }
    if (are_held || !held_) return false;
    held_->waited = now() - held_->time;
    note(*std::exchange(held_, std::nullopt));
    return true;
  }

  void dispatch(const Event& invocation) {
    if (options_.renews_clients && is_main_phase_ && watch_ && watch_->take_wish_for_new_clients()) renewed_.emplace();
    if (!renewed_ || invocation.process == nemesis_process) return world_.dispatch(invocation);
    const Process client = is_addressed(invocation)
                               ? first_addressed_process + invocation.process % most_addressed_clients
                               : worker_of(invocation.process, processes_.size());
    world_.dispatch(renewed_->insert(client).second ? invocation.with(new_client_field, true) : invocation);
  }

  // A poll of a watch waits by design, and a second maintenance request would only add to the first.
  static bool is_replaceable(const Event& invocation) {
    return invocation.f != "watch" && invocation.f != "compact" && invocation.f != "defragment";
  }

  // The generator is told of a timeout, and never of the true completion.
  void replace_hanging(Duration limit) {
    const Instant now = world_.now();
    if (now < next_look_for_hanging_) return;
    next_look_for_hanging_ = now + limit / 16;
    for (Worker worker = 0; worker < static_cast<Worker>(processes_.size()); ++worker) {
      if (!slot(worker) || now - slot(worker)->time < limit || !is_replaceable(*slot(worker))) continue;
      const auto is_its = [&](const auto& hanging) {
        return worker_of(hanging.first, processes_.size()) == worker && !is_addressed(hanging.second);
      };
      if (std::cmp_greater_equal(std::ranges::count_if(replaced_, is_its), most_replaced_per_worker)) continue;
      Event timeout = std::exchange(slot(worker), std::nullopt).value();
      replaced_.emplace(timeout.process, timeout);
      free_.insert(worker);
      processes_[static_cast<std::size_t>(worker)] += static_cast<Process>(processes_.size());
      timeout.type = EventType::info;
      timeout.time = now;
      generator_ = generator_.update(context(now), timeout);
    }
  }

  void take_notes() {
    for (Event& note : options_.notes()) {
      note.time = world_.now();
      record(note);
    }
  }

  void take_ready() {
    if (watch_) watch_->advance(world_.now());
    if (options_.notes) take_notes();
    while (!failure_) {
      std::optional<Event> completion = world_.next_completion(world_.now());
      if (!completion) return;
      complete(std::move(*completion));
    }
  }

  void wait(Instant until) {
    const Instant now = world_.now();
    until = std::clamp(until, now + shortest_wait, now + longest_wait);
    if (std::optional<Event> completion = world_.next_completion(until)) complete(std::move(*completion));
  }

  void invoke(Event event, const Context& asked) {
    event.time = asked.now;
    if (event.process == nemesis_process && event.type == EventType::info) return void(record(event));  // a note
    if (is_addressed(event)) return invoke_addressed(event);
    const Worker worker = asked.worker_of(event.process);
    FL_ASSERT(free_.contains(worker));
    FL_ASSERT(event.type == EventType::invoke && event.process == asked.process_of(worker));
    if (worker == nemesis_worker && options_.overlaps_faults) {
      faults_in_flight_.push_back(event);
    } else {
      free_.erase(worker);
      slot(worker) = event;
    }
    rng_of_next_ = rng_.fork(++dispatched_);
    if (!record(event)) return;
    dispatch(event);
    generator_ = generator_.update(context(asked.now), event);
  }

  void invoke_addressed(const Event& event) {
    const bool is_free = replaced_.emplace(event.process, event).second;
    FL_ASSERT(is_free);
    if (record(event)) dispatch(event);
  }

  void invoke_probe(Worker worker, Invocation invocation) {
    free_.erase(worker);
    is_probing_[static_cast<std::size_t>(worker)] = true;
    slot(worker) = Event{.process = processes_[static_cast<std::size_t>(worker)],
                         .f = std::move(invocation.f),
                         .key = std::move(invocation.key),
                         .value = std::move(invocation.value),
                         .time = now()};
    if (record_probe(*slot(worker))) world_.dispatch(*slot(worker));
  }

  void complete(Event event) {
    const Instant now = world_.now();
    const Worker worker = worker_of(event.process, processes_.size());
    if (worker == nemesis_worker && options_.overlaps_faults) slot(worker) = take_fault_in_flight(event);
    const auto replaced = replaced_.extract(event.process);
    if (std::string broken = replaced ? contradiction(event, replaced.mapped()) : contradiction(event, slot(worker));
        !broken.empty()) {
      return fail(Error::environment("the world broke its contract: " + broken));
    }
    // A completion is never recorded before what was recorded already: more overlap is safe.
    event.time = event.time == no_time ? now : std::clamp(event.time, std::min(last_time_, now), now);
    if (replaced) {
      if (record(event) && is_addressed(replaced.mapped())) generator_ = generator_.update(context(now), event);
      return;
    }
    slot(worker).reset();
    free_.insert(worker);
    if (worker == nemesis_worker) {
      last_of_nemesis_ = event;
    } else if (event.type == EventType::info) {
      processes_[static_cast<std::size_t>(worker)] += static_cast<Process>(processes_.size());
    }
    if (worker != nemesis_worker && is_probing_[static_cast<std::size_t>(worker)]) {
      is_probing_[static_cast<std::size_t>(worker)] = false;
      record_probe(event);
      if (probe_ != nullptr) probe_->completed(worker, event, now);
      return;
    }
    if (!record(event)) return;
    generator_ = generator_.update(context(now), event);
  }

  std::optional<Event> take_fault_in_flight(const Event& completion) {
    const auto found = std::ranges::find_if(faults_in_flight_, [&](const Event& invocation) {
      return invocation.f == completion.f && invocation.extra.get("decision") == completion.extra.get("decision");
    });
    if (found == faults_in_flight_.end()) return std::nullopt;
    Event invocation = std::move(*found);
    faults_in_flight_.erase(found);
    return invocation;
  }

  // What is wrong with a completion of this worker; empty if nothing is.
  static std::string contradiction(const Event& event, const std::optional<Event>& invocation) {
    const auto what = [&] { return fmt::format("{} {} of process {}", to_string(event.type), event.f, event.process); };
    if (event.type == EventType::invoke) return what() + " came as a completion";
    if (!invocation) return what() + " completes nothing: the process has no operation outstanding";
    if (event.process != invocation->process)
      return fmt::format("{} completes an operation of process {}", what(), invocation->process);
    if (event.f != invocation->f) return fmt::format("{} completes {}", what(), invocation->f);
    if (event.key != invocation->key) {
      return fmt::format("{} on key {} completes one on key {}", what(), event.key.to_string(),
                         invocation->key.to_string());
    }
    if (event.process == nemesis_process && event.type != EventType::info)
      return what() + ", but the nemesis knows only info";
    return {};
  }

  bool record_probe(const Event& event) {
    if (records_probes_) return record(event);
    // Its key must not be read again in the history, which lacks its writes.
    Event without_key = event;
    without_key.key = {};
    watch_->see(without_key);
    return true;
  }

  bool record(const Event& event) {
    if (watch_) watch_->see(event);
    last_time_ = event.time;
    // `on_event` writes one line for each event. A report cites that line, as it will when the file is checked again.
    Event numbered = event;
    if (options_.on_event) numbered.line = static_cast<std::uint32_t>(history_.size() + 1);
    const auto appended = history_.append(std::move(numbered));
    if (!appended) {
      fail(appended.error());
      return false;
    }
    if (!options_.on_event) return true;
    if (const Result<void> written = options_.on_event(event); !written) fail(written.error());
    return !failure_;
  }

  World& world_;
  const std::shared_ptr<service::ServiceWatch> watch_;  // it may be null
  const RunOptions& options_;
  Rng rng_;
  Rng rng_of_next_;  // what the generator may draw from for the next operation
  Generator generator_;
  History history_;
  WorkerSet all_, free_;
  std::vector<Process> processes_;
  std::vector<std::optional<Event>> outstanding_;  // by worker, the nemesis first
  std::vector<bool> is_probing_;                   // by client worker: its outstanding operation is a probe
  std::map<Process, Event> replaced_;    // invocations of processes that their workers have left, or that have none
  std::vector<Event> faults_in_flight_;  // invocations of the nemesis, with overlaps_faults
  Instant next_look_for_hanging_{};
  std::optional<SystemEvent> held_;  // the note of the faults that are being held back
  ServiceProbe* probe_ = nullptr;
  bool records_probes_ = false, is_main_phase_ = false;
  std::optional<std::set<Process>> renewed_;  // the clients that were opened anew since the last wish for that
  std::uint64_t dispatched_ = 0;
  Instant last_time_{};
  Event last_of_nemesis_;
  Stop stop_ = Stop::no;
  std::optional<Error> failure_;
};

// The watch of the plan, or else one that judges only the steps of the recovery check.
std::shared_ptr<service::ServiceWatch> watch_for(const RecoveryPlan& recovery);
// Ends the main phase of Maelstrom's set workloads with an addition. Nodes that replicate only when they are read would
// otherwise pass whenever the last operations happen to be reads.
void add_last_element(Loop& loop, const WorkloadInfo& workload, const RunOptions& options);
// Of run(), in ending.cpp: the recovery check, then the final reads.
void end_with_recovery(Loop& loop, const Plan& plan, Instant main_ended, const RunOptions& options);
// Of run(): the plan's final reads, once.
void read_finally(Loop& loop, const Plan& plan, const RunOptions& options);

}  // namespace faultline::detail
