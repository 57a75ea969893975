#include "live_run.hpp"

#include <faultline/formats.hpp>
#include <faultline/journal.hpp>
#include <faultline/live/live_world.hpp>
#include <faultline/raft_invariants.hpp>
#include <faultline/story.hpp>
#include <faultline/tested.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/live/gate/gate.hpp"
#include "adapters/live/secrets/masking.hpp"
#include "adapters/maelstrom/figures.hpp"
#include "deployment/deployment_run.hpp"
#include "episodes/message_reading.hpp"
#include "episodes/playing.hpp"
#include "history/base/phrases.hpp"
#include "marks.hpp"
#include "online_watch.hpp"
#include "record/node_logs.hpp"
#include "record/probe_goals.hpp"
#include "record/run_properties.hpp"
#include "refusals.hpp"
#include "targets.hpp"

namespace faultline::runner {
namespace {

class LiveRun {
 public:
  LiveRun(const RunConfig& config, RunPlan plan, live::Target& target, const RunDirectory& directory, Progress& console,
          ProgressFile& progress)
      : config_(config),
        plan_(std::move(plan)),
        target_(target),
        directory_(directory),
        console_(console),
        progress_(progress) {}

  // The history as far as it goes; the failure says what cut it short.
  Result<RunResult> go(const OnUnseenWrites& on_unseen_writes) {
    console_.phase("setup");
    target_.supervise(config_.system.recovery_limit);
    if (config_.system.is_running() && config_.system.description)
      console_.note("the run creates " + target_.describe().at("creates"));
    if (auto ready = set_up_unless_interrupted(target_, config_.system); !ready) return ready.error();
    if (auto possible = running_ == nullptr ? refuse_unavailable(target_, config_.faults, console_) : Result<void>();
        !possible) {
      if (!config_.faults.is_sampled) return possible.error();
      console_.note(possible.error().message);
    }
    if (config_.system.is_running()) {
      const auto& described = config_.system.description;
      console_.note(
          fmt::format("up to {} operations a second, on keys of its own under {}, which are removed in the end{}",
                      config_.rate, target_.describe().at("key prefix"),
                      described && !described->client.has_setup ? " if the client supports `delete`" : ""));
      if (!described && compares_running_members() && !config_.system.access.skips_hashkv)
        console_.note(
            "the run ends with HashKV, which reads each member's whole database; --skip-hashkv leaves it out");
      if (described && !described->checks.empty()) console_.note("[cluster] check is not used with --endpoints");
    }
    for (const auto& [name, text] : target_.describe()) {
      if (name.starts_with("note on ")) console_.note(text);
      if (name == "server settings") console_.note(name + ": " + text);
    }
    if (auto claimed = deployment_.claim(); !claimed) return claimed.error();
    if (auto planned = plan_for_listed_members(); !planned) return planned.error();
    const auto recovery = plan_recovery();
    if (!recovery) return recovery.error();
    probes_.before_faults = recovery.value().before;
    // The probe has made the nodes write, so by now the supervisor knows how they do it.
    if (const auto seen = sees_all_writes(target_, config_.faults); !seen && on_unseen_writes) {
      is_given_up_ = on_unseen_writes(seen.error().message);
      if (is_given_up_) return seen.error();
    }
    auto world = open_world(plan_.events, config_.concurrency);
    if (!world) return world.error();
    if (auto noted = write_run_clock(directory_.path(), run_clock(world.value()->now())); !noted) return noted.error();
    auto journal = Journal::open(directory_.file("history.jsonl").string());
    if (!journal) return journal.error();
    live::LiveWorld& live = *world.value();
    if (config_.check.is_online) {
      auto watch = OnlineWatch::start(config_.workload.model, {.memory_limit = config_.check.memory_limit / 4});
      if (!watch) return watch.error();
      watch_ = std::move(watch).value();
    }
    if (plan_.events) {
      if (auto watched = target_.events()->watch(plan_.events); !watched) return watched.error();
    }
    target_.take_file_calls();  // those of the setup
    deployment_.begin(recovery.value().before, directory_.path(), [&live] { live.interrupt(); });
    operator_ = deployment_.active_operator();
    live::Gate* const gate = target_.gate();
    reader_ = reader_of(target_);
    if (gate != nullptr) gate->on_news([&live] { live.interrupt(); });
    RunResult result = run_in(live, recovery.value(), options(live, journal.value()));
    if (gate != nullptr) gate->on_news({});
    std::vector<Event> healing = deployment_.finish();
    if (deployment_.failure()) result.failure = deployment_.failure();
    if (auto noted = append_notes(std::move(healing), live.now(), result.history, journal.value());
        !noted && !result.failure)
      result.failure = noted.error();
    if (auto noted = note_last_events(result, live, journal.value()); !noted && !result.failure)
      result.failure = noted.error();
    if (auto flushed = journal.value().flush(live.now()); !flushed && !result.failure) result.failure = flushed.error();
    if (!lost_) lost_ = target_.lost();
    if (lost_) result.failure = lost_;
    if (watch_) {
      online_ = watch_->stop();
      if (told_ > 0 && !config_.check.keeps_going) online_->stopped = result.main_ended;
    }
    return result;
  }

  // Of a run that was watched.
  [[nodiscard]] const std::optional<OnlineInfo>& online() const { return online_; }
  [[nodiscard]] const ProbeRecord& probes() const { return probes_; }
  [[nodiscard]] bool is_given_up() const { return is_given_up_; }

 private:
  Result<std::unique_ptr<live::LiveWorld>> open_world(std::shared_ptr<live::EventBoard> events, std::size_t workers) {
    std::function<bool()> stops_preparing;
    if (config_.system.is_described) stops_preparing = [this] { return interrupts() > 0 || target_.lost(); };
    return live::LiveWorld::open(target_, {.concurrency = config_.concurrency,
                                           .seed = config_.seed,
                                           .operation_limit = config_.operation_timeout * 3,
                                           .events = std::move(events),
                                           .nemesis_limit = std::chrono::seconds(1),
                                           .stops_preparing = std::move(stops_preparing),
                                           .burst_write = burst_writes_of(config_.workload),
                                           .most_prepared = workers,
                                           .value_size = config_.value_size});
  }

  Result<void> plan_for_listed_members() {
    const live::EndpointsOptions& access = config_.system.access;
    if (running_ == nullptr || (!access.follows_members && target_.nodes().size() == access.urls.size())) return {};
    console_.note("members: " + join(target_.nodes(), ", "));
    auto workload = plan_workload(config_, target_.nodes().size());
    if (!workload) return workload.error();
    plan_.workload = std::move(workload).value();
    return {};
  }

  // Probes the cluster before the run's clock starts, in a world of its own.
  Result<RecoveryPlan> plan_recovery() {
    auto world = open_world(nullptr, target_.nodes().size());
    if (!world) return world.error();
    RecoveryPlan recovery{.workload = config_.workload,
                          .nodes = target_.nodes(),
                          .limit = config_.system.recovery_limit,
                          .is_durable = !config_.system.description || config_.system.description->is_durable};
    if (config_.check.consistency == "eventual")
      recovery.has_converged = std::bind_front(&LiveRun::has_converged, this);
    if (running_ != nullptr) recovery.departed = [this] { return running_->departed(); };
    recovery.waited = [this] { return operator_ ? operator_->waited() : Duration(); };
    const auto stop = [this] { return interrupts() > 0 || target_.lost() ? Stop::abandon : Stop::no; };
    recovery.before = probe_service(recovery, *world.value(),
                                    {.concurrency = static_cast<Worker>(config_.concurrency), .stop = stop});
    service_ = std::make_shared<service::ServiceWatch>(watch_options(config_, recovery.nodes, recovery.before));
    recovery.watch = service_;
    return recovery;
  }

  // Replicas that differ only in indeterminate updates leave the history undecided, and may still converge.
  [[nodiscard]] bool has_converged(const History& history) const {
    CheckOptions options{.consistency = config_.check.consistency};
    options.explain = false;
    options.cancelled = [] { return interrupts() > 0; };
    const auto verdict = check(history, config_.workload.model, options);
    return !verdict || searched(verdict.value()) == VerdictKind::valid;
  }

  // What the target has observed since the last call, as notes.
  std::vector<Event> take_events(Instant now) {
    std::vector<Event> notes;
    std::vector<SystemEvent> events = target_.take_events(now);
    if (operator_) std::ranges::move(operator_->take_events(now), std::back_inserter(events));
    for (const SystemEvent& event : events) {
      notes.push_back(to_note(live::mask_event(event)));
      notes.back().time = now;
      const bool breaks_invariant = event.kind == SystemEvent::Kind::status && !invariants_.add(event).empty();
      has_finding_ = has_finding_ || event.is_finding() || breaks_invariant;
      if (event.excuse.empty() && event.kind == SystemEvent::Kind::exited)
        console_.note(escape_controls(join(event.nodes, ", ") + " ended without being asked to: " + event.what));
    }
    return notes;
  }

  [[nodiscard]] bool compares_running_members() const {
    return (config_.system.access.urls.size() > 1 || config_.system.access.follows_members) &&
           target_.describe().contains(live::replica_summary_key);
  }

  // Empty for a target that does not compare its members.
  [[nodiscard]] std::string replica_summary() const { return target_.describe()[live::replica_summary_key]; }

  // A cluster that has not recovered has its finding, and would only be waited for once more.
  Result<void> check_final_state(const History& history) {
    const auto is_unrecovered = [](const SystemEvent& event) {
      using enum SystemEvent::Kind;
      return event.excuse.empty() &&
             (event.kind == stalled || event.kind == restart_failed || event.kind == inconclusive);
    };
    const std::string summary_before = replica_summary();
    probes_.can_compare_members = !summary_before.empty() && target_.nodes().size() > 1;
    if (std::ranges::any_of(system_events(history), is_unrecovered)) return {};
    auto checked = target_.check_final_state([this] { return interrupts() > 0 || target_.lost(); });
    probes_.has_checked_final_state = checked.ok();
    probes_.has_compared_members = replica_summary() != summary_before;
    return checked;
  }

  std::vector<Event> take_waits(Instant now) {
    if (now >= next_view_) {
      next_view_ = now + std::chrono::milliseconds(50);
      show_nodes(*service_, target_.view_nodes(now), now);
    }
    std::vector<Event> notes;
    std::ranges::transform(service_->take_notes(), std::back_inserter(notes), to_note);
    // The player stops by itself, and says why.
    has_finding_ = has_finding_ || (service_->has_broken() && !config_.faults.has_episodes());
    return notes;
  }

  // The service watch reports its failures only after the nodes were examined, so their logs are read once more.
  SystemEvent with_examined_detail(SystemEvent event, Instant now) {
    if (!event.is_finding()) return event;
    target_.examine_stuck_nodes({event}, [] { return interrupts() > 0; });
    for (const SystemEvent& examined : target_.take_events(now)) {
      if (examined.kind == event.kind && examined.cause == event.cause) event.detail = examined.detail;
    }
    return event;
  }

  // A daemon may have ended since the loop last asked.
  Result<void> note_last_events(RunResult& result, const World& world, Journal& journal) {
    Result<void> checked;
    const bool is_examined = !result.failure && !lost_ && interrupts() == 0;
    if (is_examined) {
      checked = check_final_state(result.history);
      target_.observe_now();
      target_.examine_stuck_nodes(system_events(result.history), [] { return interrupts() > 0; });
    }
    probes_.was_interrupted = interrupts() > 0;
    if (compares_running_members())
      console_.note(fmt::format("{}: {}", live::replica_summary_key, target_.describe().at(live::replica_summary_key)));
    const Instant now = world.now();
    std::vector<Event> notes = take_events(now);
    if (reader_ != nullptr) std::ranges::move(reader_->take_last_notes(now), std::back_inserter(notes));
    if (const SystemConfig& system = config_.system; system.row->check_replies != nullptr && !config_.mvcc) {
      for (const SystemEvent& event : system.row->check_replies(result.history, system.reads)) {
        notes.push_back(to_note(event));
        notes.back().time = now;
      }
    }
    if (const auto& nodes = config_.system.maelstrom; nodes && nodes->availability && !lost_ && interrupts() == 0) {
      if (const auto lack = maelstrom::lack_of_availability(result.history, *nodes->availability))
        notes.push_back(to_note(*lack));
    }
    std::ranges::transform(deployment_.conclude(result.history, world.now(), probes_), std::back_inserter(notes),
                           to_note);
    if (const auto facts = target_.describe(); config_.system.description && facts.contains("leader"))
      console_.note("the leader was " + facts.at("leader"));
    if (auto noted = append_notes(std::move(notes), now, result.history, journal); !noted) return noted;
    std::vector<Event> waits;
    for (const SystemEvent& event : service_->finish(result.history))
      waits.push_back(to_note(live::mask_event(is_examined ? with_examined_detail(event, now) : event)));
    if (auto noted = append_notes(std::move(waits), now, result.history, journal); !noted) return noted;
    return checked;
  }

  static Result<void> append_notes(std::vector<Event> notes, Instant now, History& history, Journal& journal) {
    for (Event& note : notes) {
      note.time = now;
      if (auto appended = history.append(note); !appended) return appended.error();
      if (auto written = journal.append(note, now); !written) return written;
    }
    return {};
  }

  PlayedCluster played_cluster() {
    return {target_.nodes(),
            target_.faults().spares(),
            std::bind_front(&live::Target::view_nodes, &target_),
            target_.gate(),
            std::bind_front(&live::Target::request_status, &target_),
            reader_};
  }

  RunResult run_in(World& world, const RecoveryPlan& recovery, const RunOptions& run_options) {
    if (!config_.faults.has_episodes()) return run(plan(main_generator(config_, plan_), recovery), world, run_options);
    const PlayedEpisodes played = play_episodes(config_, plan_.workload.clients, played_cluster(), *service_, world);
    return run(plan(played.generator, recovery), *played.world, run_options);
  }

  Plan plan(Generator main, const RecoveryPlan& recovery) {
    Plan plan{.main = std::move(main)};
    if (has_nemesis(config_)) plan.heal = plan_.faults.heal;
    plan.final = final_reads_for(plan_.workload, config_.check.consistency);
    plan.recovery = recovery;
    return plan;
  }

  RunOptions options(live::LiveWorld& world, Journal& journal) {
    RunOptions options{.concurrency = static_cast<Worker>(config_.concurrency),
                       .seed = config_.seed,
                       .time_limit = operator_ ? Duration::max() : config_.time_limit,
                       .operation_timeout = config_.operation_timeout};
    options.replace_after = config_.replace_after;
    options.overlaps_faults = config_.faults.schedule.has_value();
    options.holds_faults = may_hold_faults(config_.faults);
    options.renews_clients = config_.system.description && !config_.system.description->client.run.empty();
    options.drain_limit = options.operation_timeout * 3 + std::chrono::seconds(1);
    // The target bounds its own wait for the nodes, and reports those that do not come back.
    options.heal_limit = std::chrono::minutes(2) + 4 * config_.system.recovery_limit;
    options.on_phase = [this](Phase phase) {
      // Nobody performs decisions any more: nothing need wait for them.
      if (phase != Phase::main && plan_.events) plan_.events->close();
      if (phase == Phase::recovery) probes_.has_probed_recovery = true;
      if (phase != Phase::main) deployment_.end_workload();
      console_.phase(to_string(phase));
      progress_.phase(to_string(phase));
    };
    options.on_event = [this, &world, &journal](const Event& event) {
      completed_ += event.process >= 0 && event.type != EventType::invoke;
      if (event.process < 0) follow_fault(event);
      const Instant now = world.now();
      if (event.process < 0 || now >= next_progress_) show_progress(now);
      progress_.record(event);
      if (operator_) operator_->see(event);
      if (reader_ != nullptr) reader_->see(event);
      if (watch_) watch_->record(event, now);
      return journal.append(event, now);
    };
    auto marks = config_.faults.marks.empty() ? std::nullopt : std::optional(Marks(config_.faults.marks));
    options.notes = [this, &world, marks = std::move(marks)]() mutable {
      std::vector<Event> notes = take_events(world.now());
      if (reader_ != nullptr) std::ranges::move(reader_->take_notes(world.now()), std::back_inserter(notes));
      std::ranges::move(take_waits(world.now()), std::back_inserter(notes));
      std::ranges::move(deployment_.take_notes(world.now()), std::back_inserter(notes));
      if (const auto own = deployment_.own_fault()) service_->distrust(own->reason, own->since);
      if (marks) std::ranges::move(marks->take(world.now()), std::back_inserter(notes));
      return notes;
    };
    // Also the place that is polled while nothing completes: what was recorded reaches the disk within a second even then.
    options.stop = [this, &world, &journal, interrupted = std::optional<Instant>()]() mutable {
      if (!journal.flush_if_due(world.now())) return Stop::finish;  // go() names the failure, by flushing once more
      progress_.tick(world.now(), watch_ ? std::optional(watch_->violations()) : std::nullopt);
      // It heals and waits for what is outstanding, but not for long; what is not healed by then is torn down. One that came before this
      // counts as well.
      if (interrupts() > 0 && !interrupted) interrupted = world.now();
      if (interrupted) {
        const bool is_patient = interrupts() == 1 && world.now() - *interrupted < std::chrono::seconds(2);
        return is_patient ? Stop::finish : Stop::abandon;
      }
      if (!lost_) lost_ = target_.lost();
      if (lost_) return Stop::abandon;  // healing what is left is done by the teardown
      return ask_operator(ask_watch(world.now()));
    };
    return options;
  }

  // Making the line costs a tenth of what a quick operation does, so it is not made for each.
  void show_progress(Instant now) {
    next_progress_ = now + std::chrono::milliseconds(10);
    if (operator_ && operator_->shares_terminal()) return;
    // A run continues past its time limit until its command or its actions have ended.
    const Duration elapsed = now.time_since_epoch();
    const std::string limit = elapsed <= config_.time_limit ? " / " + to_text(config_.time_limit) : "";
    console_.progress(fmt::format("{}{}  {} operations{}", to_text(elapsed), limit, completed_, faults_text_));
  }

  void follow_fault(const Event& note) {
    console_.log(fmt::format("{} {}", note.f, to_json(note.value)));
    if (note.type == EventType::invoke) return;
    std::vector<Value::Entry> fields;
    for (const char* name : {"kind", "nodes", "grudge", "parameters"}) fields.emplace_back(name, note.value.get(name));
    const auto read = fault_from_value(Value::map(std::move(fields)));
    const Fault fault = read ? read.value() : Fault();
    if (note.f.starts_with("start-") && read && note.error().is_null()) faults_on_.push_back(fault);
    std::erase_if(faults_on_, [&](const Fault& on) {
      return note.f == "heal-all" || (note.f.starts_with("stop-") && on == fault);
    });
    faults_text_.clear();
    for (const Fault& on : faults_on_) faults_text_ += (faults_text_.empty() ? "  " : "; ") + sentence(on);
  }

  Stop ask_operator(Stop of_watch) {
    if (!operator_) return of_watch;
    if (of_watch != Stop::no || has_finding_) operator_->strike_no_more();
    return operator_->is_done() ? Stop::settle : Stop::no;
  }

  Stop ask_watch(Instant now) {
    if (!watch_) return has_finding_ && config_.faults.has_episodes() ? Stop::settle : Stop::no;
    watch_->tick(now);
    const bool goes_on = config_.check.keeps_going;
    for (; told_ < watch_->violations() && (goes_on || told_ == 0); ++told_) {
      const OnlineFinding found = watch_->violation(told_);
      const bool worded = found.key.is_string() || found.key.is_keyword();
      const std::string key = escape_controls(worded ? std::string(found.key.as_text()) : found.key.to_string());
      console_.note(fmt::format("finding at {}: no order explains {}events up to line {} ({}); {}",
                                to_text(found.found.time_since_epoch()),
                                found.key.is_null() ? "" : "key " + key + "'s ", found.event + 1,
                                to_text(found.time.time_since_epoch()), goes_on ? "going on" : "stopping"));
    }
    return (told_ == 0 && !has_finding_) || goes_on ? Stop::no : Stop::settle;
  }

  const RunConfig& config_;
  RunPlan plan_;
  live::Target& target_;
  live::RunningTarget* const running_ = dynamic_cast<live::RunningTarget*>(&target_);
  const RunDirectory& directory_;
  Progress& console_;
  ProgressFile& progress_;
  std::uint64_t completed_ = 0;
  Instant next_progress_{}, next_view_{};
  std::vector<Fault> faults_on_;
  std::string faults_text_;
  std::unique_ptr<OnlineWatch> watch_;
  std::shared_ptr<service::ServiceWatch> service_;
  DeploymentRun deployment_{config_, target_, console_};
  Operator* operator_ = nullptr;    // of `deployment_`
  wire::Reader* reader_ = nullptr;  // of the target
  RaftInvariants invariants_;
  std::size_t told_ = 0;       // violations of the watch
  bool has_finding_ = false;   // of the nodes
  std::optional<Error> lost_;  // a machine
  std::optional<OnlineInfo> online_;
  ProbeRecord probes_;
  bool is_given_up_ = false;
};

}  // namespace

LiveRecord run_live(const RunConfig& config, const RunPlan& plan, live::Target& target, const RunDirectory& directory,
                    Progress& console, ProgressFile& progress, const OnUnseenWrites& on_unseen_writes) {
  LiveRun live(config, plan, target, directory, console, progress);
  LiveRecord record{.result = live.go(on_unseen_writes), .online = live.online(), .is_given_up = live.is_given_up()};
  if (record.result) record.goals = probe_goals(config, record.result.value().history, live.probes());
  if (record.result) record.properties = run_properties(config, record.result.value().history, live.probes());
  record.effect = live.probes().effect;
  return record;
}

}  // namespace faultline::runner
