// faultline run: sets the system up, runs workload and faults, heals, judges, writes everything, tears down.
//
// Order of safety: the run directory and seed are printed before anything starts; the history is on disk as it happens; a report that
// says "not checked yet" is written before the checker starts. Whatever goes wrong afterwards, those stay.
#include <faultline/consistency.hpp>
#include <faultline/effects.hpp>
#include <faultline/formats.hpp>
#include <faultline/journal.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/live/live_world.hpp>
#include <faultline/live/remote.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/run.hpp>
#include <faultline/schedule.hpp>
#include <faultline/short_run.hpp>
#include <faultline/story.hpp>
#include <faultline/tested.hpp>
#include <faultline/text.hpp>
#include <faultline/workload.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "check/judge.hpp"
#include "commands.hpp"
#include "deterministic/guest.hpp"
#include "files.hpp"
#include "marks.hpp"
#include "online_watch.hpp"
#include "options/units.hpp"
#include "run_directory.hpp"
#include "run_folder/node_logs.hpp"
#include "run_folder/run_info.hpp"
#include "schedule_file.hpp"
#include "targets/described.hpp"
#include "targets/inventory.hpp"
#include "targets/refusals.hpp"
#include "targets/targets.hpp"

namespace faultline::cli {

namespace {

struct Setup {
  std::string utc, utc_in_path;
  std::uint64_t seed = 0;
  std::shared_ptr<live::EventBoard> events;  // that decisions wait for; null: none do
  std::vector<std::string> nemesis;
  Workload workload;
  Nemesis faults;
  Duration recovery_limit = RecoveryPlan().limit;
  bool is_durable = true;
};

// Without faults a cluster that is already running can still be tested; asked for by name they are an error.
Result<std::vector<std::string>> requested_faults(const Settings& settings, Console& console) {
  std::vector<std::string> names = settings.list("nemesis");
  std::erase(names, "none");
  if (settings.number("nodes") == 1 && !settings.given("nemesis")) std::erase(names, "partition");
  if (!settings.given("endpoints") || names.empty()) return names;
  if (!settings.given("nemesis")) {
    console.note("no faults: the cluster behind --endpoints is not ours to break");
    return std::vector<std::string>{};
  }
  return Error::bad_input(
      fmt::format("--nemesis {} cannot be used with --endpoints: faultline neither started these nodes "
                  "nor controls their network",
                  join(names, ",")),
      "leave --nemesis out, or let faultline start the cluster");
}

// How often a clock fault is about wall, mono or both. Our Raft never looks at the wall clock. etcd orders leases by one and ends them by
// the other, so that only both together show it anything (etcd 3.4, lease/lessor.go).
std::vector<std::uint64_t> clocks_of(const live::TargetFacts& facts) {
  return facts.reads_wall_clock ? std::vector<std::uint64_t>{1, 0, 1} : std::vector<std::uint64_t>{0, 1, 1};
}

// The weights with which a question is always answered by this word.
std::vector<std::uint64_t> only(const Package& package, std::string_view name, std::string_view word) {
  std::vector<std::uint64_t> weights;
  for (const Question& question : package.questions) {
    if (question.name != name) continue;
    for (const Choice& choice : question.choices) weights.push_back(choice.word == word ? 1 : 0);
  }
  return weights;
}

Result<Nemesis> nemesis_of(const Settings& settings, const std::vector<std::string>& names, std::uint64_t seed) {
  NemesisOptions options{.seed = seed};
  options.drawing.clients = settings.number("concurrency");
  options.drawing.versions = 1 + settings.list("upgrade-to").size();
  if (const auto described = described_by(settings); described && described.value()) {
    const systems::NodeDescription& node = described.value()->system.node;
    options.drawing.versions = std::max<std::size_t>(node.versions.size(), 1);
    options.drawing.files = node.files;
    options.drawing.only_files = !node.files.empty();
  }
  for (const auto& [dotted, text] : settings.nemesis_parameters()) {
    const auto parts = split(dotted, '.');
    if (parts[1] == "mechanism") {
      // A file system that is shut down knows one way to lose what was not synced.
      if (text == "image")
        options.tastes["power"].try_emplace("disk", only(*find_package("power").value(), "disk", "lose_unsynced"));
    } else if (parts[1] == "interval") {
      options.intervals[parts[0]] = parse_duration(text).value();
    } else if (const auto package = find_package(parts[0])) {
      options.tastes[parts[0]][parts[1]] = only(*package.value(), parts[1], text);
    }
  }
  if (std::find(names.begin(), names.end(), "clock") != names.end()) {
    options.tastes["clock"].try_emplace("clock", clocks_of(target_row(settings).facts));
    if (settings.text("reads") == "lease") options.drawing.drift = settings.share("max-clock-drift");
  }
  return make_nemesis(names, options, settings.duration("time-limit"));
}

// Drawn from the seed, or as the schedule has them.
Result<Nemesis> faults_of(const Settings& settings, const Setup& setup, const Schedule* schedule) {
  if (schedule == nullptr) return nemesis_of(settings, setup.nemesis, setup.seed);
  HasHappened happened;
  if (setup.events) happened = [events = setup.events](std::uint64_t decision) { return events->when(decision); };
  auto performed = replay(*schedule, std::move(happened));
  if (!performed) return performed.error();
  return Nemesis{.faults = std::move(performed).value(), .heal = Invocation{"heal-all", {}, {}}};
}

std::shared_ptr<live::EventBoard> board_of(const Schedule& schedule) {
  auto board = std::make_shared<live::EventBoard>(schedule);
  return board->watched().empty() ? nullptr : board;
}

Result<Setup> prepare(Settings& settings, const Schedule* schedule, Console& console) {
  if (settings.flag("keep-going") && !settings.flag("online")) {
    return Error::bad_input("--keep-going says what to do with what --online finds", "add --online, or leave it out");
  }
  Setup setup{.utc = utc_text(), .utc_in_path = utc_compact()};
  setup.seed = settings.given("seed") ? settings.number("seed") : random_seed();
  settings.set("seed", std::to_string(setup.seed));
  if (schedule != nullptr && settings.given("system")) settings.set("nemesis", join(packages_of(*schedule), ","));
  if (auto settled = settle_target(settings); !settled) return settled.error();
  auto names = schedule == nullptr ? requested_faults(settings, console)
                                   : Result<std::vector<std::string>>(packages_of(*schedule));
  if (!names) return names.error();
  setup.nemesis = names.value();
  settings.set("nemesis", setup.nemesis.empty() ? "none" : join(setup.nemesis, ","));
  auto workload = make_workload(settings.text("workload"), {.seed = setup.seed,
                                                            .keys = settings.number("keys"),
                                                            .rate = settings.rate("rate"),
                                                            .readers = settings.number("concurrency") / 3,
                                                            .ttl = settings.duration("ttl")});
  if (!workload) return workload.error();
  setup.workload = std::move(workload).value();
  if (const std::string level = settings.text("consistency"); !level.empty()) {
    if (auto known = refuse_level(setup.workload.info.model, level); !known) return known.error();
    if (settings.flag("online") && level != consistency_levels[0] && find_level(level) != &levels().front())
      return Error::bad_input("--online judges the strictest level alone", "leave it out, or --consistency");
  }
  if (const auto described = described_by(settings); described && described.value()) {
    setup.recovery_limit = described.value()->system.node.recovery_limit;
    setup.is_durable = described.value()->system.is_durable;
  }
  setup.recovery_limit = settings.optional_duration("recovers-within").value_or(setup.recovery_limit);
  if (schedule != nullptr) setup.events = board_of(*schedule);
  if (auto possible = settings.flag("deterministic")
                          ? Result<void>()
                          : refuse_impossible(settings, schedule, setup.events.get(), console);
      !possible)
    return possible.error();
  auto nemesis = faults_of(settings, setup, schedule);
  if (!nemesis) return nemesis.error();
  setup.faults = std::move(nemesis).value();
  return setup;
}

void heal_dead_runs(Console& console) {
  const auto healed = live::heal_leftovers(live::remote::heal_node);
  if (!healed) return console.note(healed.error().to_string());
  for (const std::string& line : healed.value().done) console.note("left behind by a dead run: " + line);
  for (const std::string& line : healed.value().remaining) console.error("left behind by a dead run: " + line);
}

class LiveRun {
 public:
  LiveRun(const Settings& settings, Setup& setup, live::Target& target, const RunDirectory& directory, Console& console,
          ProgressFile& progress)
      : settings_(settings),
        setup_(setup),
        target_(target),
        directory_(directory),
        console_(console),
        progress_(progress) {}

  // The history as far as it goes; the failure says what cut it short.
  Result<RunResult> go() {
    console_.phase("setup");
    target_.supervise(setup_.recovery_limit);
    if (auto ready = set_up_unless_interrupted(target_, settings_); !ready) return ready.error();
    if (auto possible = refuse_unavailable(target_, setup_.nemesis, console_); !possible) return possible.error();
    if (settings_.given("endpoints")) {
      console_.note(fmt::format("up to {} operations a second, on keys under {} alone, which are removed in the end{}",
                                settings_.rate("rate"), target_.describe().at("key prefix"),
                                settings_.given("system") ? " if the client knows `delete`" : ""));
    }
    const auto recovery = plan_recovery();
    if (!recovery) return recovery.error();
    auto world = open_world(setup_.events);
    if (!world) return world.error();
    if (auto noted = write_run_clock(directory_.path(), run_clock(world.value()->now())); !noted) return noted.error();
    auto journal = Journal::open(directory_.file("history.jsonl").string());
    if (!journal) return journal.error();
    live::LiveWorld& live = *world.value();
    if (settings_.flag("online")) {
      auto watch = OnlineWatch::start(setup_.workload.info.model, {.memory_limit = memory_limit() / 4});
      if (!watch) return watch.error();
      watch_ = std::move(watch).value();
    }
    if (setup_.events) {
      if (auto watched = target_.events()->watch(setup_.events); !watched) return watched.error();
    }
    RunResult result = run(plan(recovery.value()), live, options(live, journal.value()));
    if (auto noted = note_last_events(result, live, journal.value()); !noted && !result.failure)
      result.failure = noted.error();
    for (const std::uint64_t missed : setup_.events ? setup_.events->missed() : std::vector<std::uint64_t>())
      console_.note(fmt::format("decision {} was not performed: what it waits for did not happen", missed));
    if (auto flushed = journal.value().flush(live.now()); !flushed && !result.failure) result.failure = flushed.error();
    if (!lost_) lost_ = target_.lost();
    if (lost_) result.failure = lost_;
    if (watch_) {
      online_ = watch_->stop();
      if (told_ > 0 && !settings_.flag("keep-going")) online_->stopped = result.main_ended;
    }
    return result;
  }

  // Of a run that was watched.
  [[nodiscard]] const std::optional<OnlineInfo>& online() const { return online_; }

 private:
  [[nodiscard]] std::uint64_t memory_limit() const {
    return settings_.optional_size("memory-limit").value_or(default_memory_limit());
  }

  Result<std::unique_ptr<live::LiveWorld>> open_world(std::shared_ptr<live::EventBoard> events) {
    return live::LiveWorld::open(target_, {.concurrency = settings_.number("concurrency"),
                                           .seed = setup_.seed,
                                           .operation_limit = settings_.duration("operation-timeout") * 3,
                                           .events = std::move(events),
                                           .nemesis_limit = std::chrono::seconds(1)});
  }

  // Probes the cluster before the run's clock starts, in a world of its own.
  Result<RecoveryPlan> plan_recovery() {
    auto world = open_world(nullptr);
    if (!world) return world.error();
    RecoveryPlan recovery{.workload = setup_.workload.info,
                          .nodes = target_.nodes(),
                          .limit = setup_.recovery_limit,
                          .is_durable = setup_.is_durable};
    const auto stop = [this] { return interrupts() > 0 || target_.lost() ? Stop::abandon : Stop::no; };
    recovery.before = probe_service(
        recovery, *world.value(), {.concurrency = static_cast<Worker>(settings_.number("concurrency")), .stop = stop});
    return recovery;
  }

  // What the target has observed since the last call, as notes.
  std::vector<Event> take_events(Instant now) {
    std::vector<Event> notes;
    for (const SystemEvent& event : target_.take_events(now)) {
      notes.push_back(to_note(event));
      notes.back().time = now;
      has_finding_ = has_finding_ || (event.excuse.empty() && event.kind != SystemEvent::Kind::inconclusive);
      if (event.excuse.empty() && event.kind == SystemEvent::Kind::exited)
        console_.note(escape_controls(join(event.nodes, ", ") + " ended without being asked to: " + event.what));
    }
    return notes;
  }

  // A daemon may have ended since the loop last asked.
  Result<void> note_last_events(RunResult& result, const World& world, Journal& journal) {
    if (!result.failure && !lost_ && interrupts() == 0) target_.observe_now();
    for (const Event& note : take_events(world.now())) {
      if (auto appended = result.history.append(note); !appended) return appended.error();
      if (auto written = journal.append(note, note.time); !written) return written;
    }
    return {};
  }

  Plan plan(const RecoveryPlan& recovery) {
    Plan plan{.main = setup_.nemesis.empty() ? on_clients(setup_.workload.clients)
                                             : by_role(setup_.workload.clients, setup_.faults.faults)};
    if (!setup_.nemesis.empty()) plan.heal = setup_.faults.heal;
    plan.final = final_reads_for(setup_.workload, settings_.text("consistency"));
    plan.recovery = recovery;
    return plan;
  }

  RunOptions options(live::LiveWorld& world, Journal& journal) {
    RunOptions options{.concurrency = static_cast<Worker>(settings_.number("concurrency")),
                       .seed = setup_.seed,
                       .time_limit = settings_.duration("time-limit"),
                       .operation_timeout = settings_.duration("operation-timeout")};
    options.drain_limit = options.operation_timeout * 3 + std::chrono::seconds(1);
    // The target bounds its own wait for the nodes, and reports those that do not come back.
    options.heal_limit = std::chrono::minutes(2) + 4 * setup_.recovery_limit;
    options.on_phase = [this](Phase phase) {
      // Nobody performs decisions any more: nothing need wait for them.
      if (phase != Phase::main && setup_.events) setup_.events->close();
      console_.phase(to_string(phase));
      progress_.phase(to_string(phase));
    };
    options.on_event = [this, &world, &journal](const Event& event) {
      completed_ += event.process >= 0 && event.type != EventType::invoke;
      if (event.process < 0) follow_fault(event);
      const Instant now = world.now();
      if (event.process < 0 || now >= next_progress_) show_progress(now);
      progress_.record(event);
      if (watch_) watch_->record(event, now);
      return journal.append(event, now);
    };
    auto marks = settings_.given("mark") ? std::optional(Marks(settings_.text("mark"))) : std::nullopt;
    options.notes = [this, &world, marks = std::move(marks)]() mutable {
      std::vector<Event> notes = take_events(world.now());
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
      return ask_watch(world.now());
    };
    return options;
  }

  // Making the line costs a tenth of what a quick operation does, so it is not made for each.
  void show_progress(Instant now) {
    next_progress_ = now + std::chrono::milliseconds(10);
    console_.progress(fmt::format("{} / {}  {} operations{}", to_text(now.time_since_epoch()),
                                  settings_.text("time-limit"), completed_, faults_text_));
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

  Stop ask_watch(Instant now) {
    if (!watch_) return Stop::no;
    watch_->tick(now);
    const bool goes_on = settings_.flag("keep-going");
    for (; told_ < watch_->violations() && (goes_on || told_ == 0); ++told_) {
      const OnlineFinding found = watch_->violation(told_);
      const bool worded = found.key.is_string() || found.key.is_keyword();
      const std::string key = escape_controls(worded ? std::string(found.key.as_text()) : found.key.to_string());
      console_.note(fmt::format("violation found at {}: no order explains {}events up to {} ({}); {}",
                                to_text(found.found.time_since_epoch()),
                                found.key.is_null() ? "" : "key " + key + "'s ", found.event,
                                to_text(found.time.time_since_epoch()), goes_on ? "going on" : "stopping"));
    }
    return (told_ == 0 && !has_finding_) || goes_on ? Stop::no : Stop::settle;
  }

  const Settings& settings_;
  Setup& setup_;
  live::Target& target_;
  const RunDirectory& directory_;
  Console& console_;
  ProgressFile& progress_;
  std::uint64_t completed_ = 0;
  Instant next_progress_{};
  std::vector<Fault> faults_on_;
  std::string faults_text_;
  std::unique_ptr<OnlineWatch> watch_;
  std::size_t told_ = 0;       // violations of the watch
  bool has_finding_ = false;   // of the nodes
  std::optional<Error> lost_;  // a machine
  std::optional<OnlineInfo> online_;
};

std::string in_one_sentence(const Error& error) {
  return error.remedy.empty() ? error.message : error.message + "; " + error.remedy;
}

int finish(const RunDirectory& directory, ReportInput& input, const std::optional<Certificate>& certificate,
           const Settings& settings, Console& console, const Afterword& afterword) {
  describe_tool(input);
  // The verdict on the disk says so, too, if it can be written.
  if (!keep_or_tell(write_run_files(directory.path(), input, certificate), input, console))
    (void)write_file(directory.file("verdict.json"), render_verdict_json(input)).ok();
  const auto word = afterword ? afterword(input) : std::optional<std::string>("");
  if (!word) return exit_code(input);
  word->empty() ? print_result(input, console) : print_result(input, *word, console);
  if (settings.flag("open")) open_in_browser(directory.file("report.html").string(), console);
  return exit_code(input);
}

int run_live(Settings settings, const Schedule* schedule, Console& console, const Afterword& afterword = {}) {
  auto prepared = prepare(settings, schedule, console);
  if (!prepared) return fail(prepared.error(), console);
  Setup& setup = prepared.value();
  if (settings.flag("deterministic")) {
    auto ready = refuse_outside_guest(settings);
    if (ready) ready = build_kernel_once(console);
    if (!ready) return fail(ready.error(), console);
  }
  if (auto agreed = agree_to_inventory(settings, console); !agreed) return fail(agreed.error(), console);
  settings.set("yes", "");  // whoever repeats the run elsewhere is asked again
  heal_dead_runs(console);
  const std::string name =
      fmt::format("{}{}{}", settings.text("workload"), setup.nemesis.empty() ? "" : "-", join(setup.nemesis, "-"));
  auto created = RunDirectory::create(settings.text("out"), name, setup.utc_in_path);
  if (!created) return fail(created.error(), console);
  const RunDirectory& directory = created.value();
  if (std::error_code ignored; settings.given("inventory"))
    std::filesystem::permissions(directory.path(), std::filesystem::perms::owner_all, ignored);
  console.note(fmt::format("seed {}  {}", setup.seed, directory.path().string()));
  if (schedule != nullptr) {
    // A copy of its own, which goes wherever the run's folder goes.
    constexpr const char* copy = "given-schedule.json";
    if (auto written = write_file(directory.file(copy), to_json(to_value(*schedule)) + "\n"); !written)
      return fail(written.error(), console);
    settings.set("schedule", copy);
  }
  if (auto written = write_file(directory.file("run.toml"), settings.to_toml()); !written)
    return fail(written.error(), console);

  if (settings.flag("deterministic")) {
    const auto ran = run_in_guest(settings, directory.path(), console);
    const int code =
        ran ? judge_recorded(directory, settings, console, ran.value(), afterword) : fail(ran.error(), console);
    return interrupts() > 0 ? 130 : code;
  }
  const auto made = make_target(settings, directory.path(), schedule, console);
  if (!made) return fail(made.error(), console);
  live::Target& target = *made.value();
  set_leftovers_notice(
      "faultline: left at once; daemons and namespaces of this run may remain: `faultline doctor --heal` removes "
      "them\n");
  ProgressFile progress(directory.path(), settings);
  LiveRun live(settings, setup, target, directory, console, progress);
  auto ran = live.go();
  const auto versions = target.describe();
  console.phase("tear down");
  progress.phase("tear down");
  if (auto down = target.tear_down(); !down) console.error(down.error().to_string());
  set_leftovers_notice("");

  const History nothing;
  const History& history = ran ? ran.value().history : nothing;
  ReportInput input{.history = &history, .source = directory.file("history.jsonl").string(), .utc = setup.utc};
  input.run = run_info(directory.path(), settings, history, versions);
  input.online = live.online();
  if (!ran || ran.value().failure) {
    const Error& error = ran ? *ran.value().failure : ran.error();
    const bool was_ended = interrupts() > 0;  // which leaves much half done
    input.ending = was_ended ? Ending::interrupted : Ending::harness_failure;
    was_ended ? console.note(error.to_string()) : void(input.failure = in_one_sentence(error));
  }
  return judge_run(directory, input, settings, console, &progress, afterword);
}

}  // namespace

int run_command(Settings settings, Console& console) { return run_and_tell(std::move(settings), console, {}); }

int run_and_tell(Settings settings, Console& console, const Afterword& afterword) {
  if (!settings.given("schedule")) return run_live(std::move(settings), nullptr, console, afterword);
  if (settings.given("endpoints")) {
    return fail(Error::bad_input("--schedule cannot be used with --endpoints: faultline neither started these nodes "
                                 "nor controls their network",
                                 "leave --schedule out, or let faultline start the cluster"),
                console);
  }
  const auto schedule = read_schedule(settings.text("schedule"), known_nodes(settings));
  if (!schedule) return fail(schedule.error(), console);
  auto named = settings.list("nemesis");
  std::erase(named, "none");
  if (settings.given("nemesis") && named != packages_of(schedule.value())) {
    return fail(Error::bad_input(fmt::format("--nemesis {} beside --schedule, which has all the faults of a run",
                                             settings.text("nemesis")),
                                 "leave one of them out"),
                console);
  }
  return run_live(std::move(settings), &schedule.value(), console, afterword);
}

int run_schedule(Settings settings, const Schedule& schedule, Console& console, const Afterword& afterword) {
  return run_live(std::move(settings), &schedule, console, afterword);
}

int judge_run(const RunDirectory& directory, ReportInput& input, const Settings& settings, Console& console,
              ProgressFile* progress, const Afterword& afterword) {
  const bool broke = input.ending == Ending::harness_failure;
  const bool abandoned = interrupts() > 1;
  const bool was_interrupted = interrupts() > 0 || input.ending == Ending::interrupted;
  const auto schedule = to_json(to_value(schedule_to_repeat(*input.history, settings.number("seed")))) + "\n";
  keep_or_tell(write_file(directory.file("schedule.json"), schedule), input, console);
  input.observed = node_findings(*input.history);
  if (!broke) {
    input.vacuous = vacuous(*input.history, input.run->nemesis);
    if (const std::string few = hardly_answered(*input.history); !few.empty())
      input.hardly_answered = fmt::format("{} ({})", few, causes_of_failure(*input.history));
    input.ending = Ending::not_checked_yet;
    describe_tool(input);
    // Written again once it is judged; only what is missing then counts.
    if (auto written = write_run_files(directory.path(), input, std::nullopt); !written)
      console.note(written.error().to_string());
    if (abandoned) {
      input.ending = Ending::interrupted;
      return finish(directory, input, std::nullopt, settings, console, afterword);
    }
  }
  Limits limits = limits_of(settings, "check-time-limit", Stopwatch());
  // Whoever interrupts does not want to wait; `faultline report` judges with all its time.
  constexpr Duration patience = std::chrono::seconds(1);
  if (interrupts() > 0) limits.time = std::min(limits.time.value_or(patience), patience);
  if (progress != nullptr) {
    progress->phase("check");
    limits.on_progress = [progress](const CheckProgress& now) { progress->checked(now); };
  }
  auto judged = judge(*input.history, model_of(settings.text("workload")),
                      {.consistency = settings.text("consistency")}, limits, true, console);
  if (!judged) {
    if (!broke) input.failure = in_one_sentence(judged.error());
    input.ending = Ending::harness_failure;
    return finish(directory, input, std::nullopt, settings, console, afterword);
  }
  if (settings.given("consistency")) input.model_options = "--consistency " + settings.text("consistency");
  input.verdict = std::move(judged.value().verdict);
  if (settings.flag("deterministic")) input.story = story_of_run(*input.history, *input.verdict);
  input.certificate_verified = judged.value().certificate_verified;
  input.time_limit = limits.time;
  input.memory_limit = limits.memory;
  if (!broke) input.ending = was_interrupted || interrupts() > 0 ? Ending::interrupted : Ending::judged;
  if (input.online) {
    if (std::string defect = disagreement(*input.online, *input.verdict); !defect.empty()) {
      console.error(defect);
      input.ending = Ending::harness_failure;
      input.failure = std::move(defect);
    } else if (!input.online->violations.empty() && input.verdict->kind != VerdictKind::invalid) {
      console.note(
          "the online check proved a violation that the check after the run could not confirm within its limits");
    }
  }
  return finish(directory, input, judged.value().certificate, settings, console, afterword);
}

}  // namespace faultline::cli
