#include "operator.hpp"

#include <fmt/format.h>

#include <csignal>

#include <faultline/checker.hpp>
#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "commands/identity.hpp"
#include "commands/terminal_loan.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/node_cause.hpp"
#include "quorum.hpp"

namespace faultline::runner {
namespace {

// The clients work for this long before and after each strike, so that there is data to lose and a calm to compare with.
constexpr Duration calm_time = std::chrono::seconds(2);

constexpr Duration usual_quiet_after_command = std::chrono::seconds(15);
// Kubernetes was seen to pause for twice its minReadySeconds between two pods.
constexpr Duration quiet_during_rollout = std::chrono::minutes(1);

Result<std::string> output_of_shell(const std::string& key, const std::string& command, const Variables& variables) {
  auto ran = live::run_command(shell_command(command, variables), "", "", std::chrono::minutes(1),
                               [] { return interrupts() > 0; });
  if (!ran || ran.value().status == 0) return live::output_of(std::move(ran), key);
  const auto& [status, output, errors] = ran.value();
  return Error::environment(fmt::format("{} of the actions file exited with {}{}", key, status,
                                        quoted_output(errors.empty() ? output : errors)));
}

// Replicas need not have converged before the end, and a search that is not quick is left to the check after the run.
bool shows_violation(const History& history, const RunConfig& config) {
  if (config.check.consistency == "eventual") return false;
  const Stopwatch watch;
  const auto verdict = check(history, config.workload.model,
                             {.time_limit = std::chrono::seconds(5),
                              .memory_limit = config.check.memory_limit / 4,
                              .elapsed = [&] { return watch.elapsed(); },
                              .cancelled = [] { return interrupts() > 0; },
                              .stop_at_first = true,
                              .explain = false,
                              .consistency = config.check.consistency});
  if (verdict && verdict.value().kind == VerdictKind::invalid) return true;
  const auto check_replies = config.mvcc ? nullptr : config.system.row->check_replies;
  return check_replies != nullptr && !check_replies(history, config.system.reads).empty();
}

TestGoal required_goal(std::string name, std::uint64_t attempts, std::string reason, std::string sentence = {}) {
  return {TestGoal::Area::fault, std::move(name),          attempts,           0,
          std::move(reason),     TestGoal::Need::required, std::move(sentence)};
}

}  // namespace

Operator::Operator(const RunConfig& config, live::RunningTarget& target, const SideKeys& keys, Availability before,
                   const std::filesystem::path& directory, std::function<void()> wake)
    : config_(config),
      target_(target),
      keys_(keys),
      directory_(directory),
      wake_(std::move(wake)),
      settling_(config, target, before),
      log_(directory / "nodes/command/output.log"),
      rng_(Rng(config.seed).fork("actions")),
      needs_history_(deployment_of(config).acts()),
      thread_([this] { work(); }) {}

void Operator::see(const Event& event) {
  settling_.see(event);
  const std::scoped_lock lock(mutex_);
  if (needs_history_) unread_.push_back(event);
}

const History& Operator::history_so_far() {
  std::unique_lock lock(mutex_);
  const std::vector<Event> events = std::exchange(unread_, {});
  lock.unlock();
  // The run's own history has accepted each of them.
  for (const Event& event : events) (void)history_.append(event).ok();
  return history_;
}

void Operator::print_lines(Progress& console) {
  const std::scoped_lock lock(mutex_);
  for (const std::string& line : std::exchange(lines_, {})) console.note(line);
}

std::vector<Event> Operator::take_notes(Progress& console) {
  print_lines(console);
  const std::scoped_lock lock(mutex_);
  notes_taken_.notify_all();
  return std::exchange(notes_, {});
}

OperatorRecord Operator::finish(Progress& console) {
  is_ending_ = have_clients_stopped_ = true;
  settling_.cancel();
  for (; !is_done_; std::this_thread::sleep_for(std::chrono::milliseconds(20))) print_lines(console);
  thread_.join();
  print_lines(console);
  return record_;
}

void Operator::print(std::string line) {
  const std::scoped_lock lock(mutex_);
  lines_.push_back(std::move(line));
}

void Operator::note_strike() {
  if (const std::string doubt = record_.has_struck ? "" : doubt_about_spare_voter(target_.state()); !doubt.empty())
    print("it is not certain that a voter is spare; " + doubt);
  record_.has_struck = true;
}

void Operator::mark(const std::string& text) {
  note_strike();
  if (text != "end") print("$ " + text);
  last_line_.clear();
  const std::scoped_lock lock(mutex_);
  notes_.push_back({.type = EventType::info, .process = nemesis_process, .f = "mark", .value = clip(text, 200)});
}

// Waits a moment for the child's end, and prints its new output.
std::optional<ChildEnd> Operator::follow(Child& child) {
  wait_for_any({&child}, std::chrono::milliseconds(50));
  const auto end = child.ended();
  for (const std::string& line : log_.new_lines(end.has_value())) {
    print("| " + line);
    last_line_ = ": " + line;
  }
  return end;
}

std::vector<std::string> Operator::member_ports() const {
  std::vector<std::string> ports;
  for (const NodeName& node : target_.nodes()) ports.push_back(std::to_string(target_.client_endpoint(node).port));
  return ports;
}

bool Operator::is_ending() const { return is_ending_ || interrupts() > 0; }

Error Operator::degraded(const std::string& reason) const {
  if (deployment_of(config_).command.empty()) return Error::environment(reason);
  // For etcd, --repair is refused without --cluster.
  const bool needs_cluster = !config_.system.is_described && !config_.system.access.follows_members;
  return Error::environment(
      fmt::format("{}; if the command repairs the cluster, add {}--repair", reason, needs_cluster ? "--cluster " : ""));
}

Result<void> Operator::await_first_service() {
  if (!settling_.await_service()) return Error::environment("not every member serves the clients");
  settling_.pause(calm_time);
  if (deployment_of(config_).is_repair) return {};
  std::optional<std::string> absent;
  const auto are_all_present = [&] {
    absent = settling_.absent_member();
    return !absent;
  };
  settling_.wait_until(are_all_present, config_.system.recovery_limit);
  if (!absent) return {};
  const std::map<std::string, std::string> obstacles = target_.state().obstacles;
  if (obstacles.empty()) return degraded(shown_line(*absent));
  const auto& [node, obstacle] = *obstacles.begin();
  return Error::environment(fmt::format("faultline cannot reach {}: {}", node, shown_line(obstacle)));
}

Result<void> Operator::compare_members(const std::string& moment) {
  if (!target_.compare_data(moment, [] { return interrupts() > 0; })) return degraded("the members differ");
  const std::vector<live::Unexamined> gaps = target_.unexamined();
  if (!record_.has_struck) record_.has_compared_first = std::ranges::none_of(gaps, &live::Unexamined::hides_data);
  const auto gap = std::ranges::find(gaps, true, &live::Unexamined::is_required);
  if (gap == gaps.end()) return {};
  const std::string reason = fmt::format("{} cannot be tested: {}", gap->name, shown_line(gap->reason));
  return gap->is_damage ? degraded(reason) : Error::environment(reason);
}

Result<void> Operator::check_that_it_can_pass(const std::string& moment) {
  if (shows_violation(history_so_far(), config_)) return Error::environment("the history already has a violation");
  if (keys_.written_once && keys_.written_once->audit().lost > 0)
    return Error::environment("acknowledged writes are lost");
  if (auto compared = deployment_of(config_).is_repair ? Result<void>() : compare_members(moment); !compared)
    return compared;
  if (deployment_of(config_).expected_voters && !target_.state().is_listed())
    return Error::environment("--expect-voters needs the list of members, which cannot be read");
  if (is_ending()) return Error::environment("the run has a finding, or was stopped");
  return check_that_it_may_strike();
}

Result<void> Operator::await_lock() {
  if (!keys_.lock) return {};
  // After an outage, the lock takes some seconds to be claimed again.
  const Duration limit = std::max<Duration>(config_.system.recovery_limit, std::chrono::seconds(10));
  const bool is_decided =
      settling_.wait_until([this] { return keys_.lock->is_held() || keys_.lock->is_lost(); }, limit);
  if (keys_.lock->is_lost())
    return Error::environment("another run of faultline has written this run's lock, and may be striking the cluster");
  if (!is_decided)
    return Error::environment("this run could not renew its lock, so another may be striking the cluster");
  return {};
}

Result<void> Operator::check_that_it_may_strike() {
  if (auto held = await_lock(); !held) return held;
  const DeploymentConfig& deployment = deployment_of(config_);
  const live::ClusterState cluster = target_.state();
  // The user of a single server, or of a command that resizes the cluster, knows the number of voters.
  const bool is_resized = deployment.expected_voters.value_or(cluster.voters()) != cluster.voters();
  const bool is_aware = !deployment.command.empty() && (cluster.members.size() == 1 || is_resized);
  const auto spare = check_spare_voter(cluster);
  if (spare || is_aware || deployment.is_repair || deployment.allows_quorum_loss) return {};
  return degraded(spare.error().message + "; --allow-quorum-loss accepts that");
}

bool Operator::await_quiet(Duration time, Duration time_left) {
  const Duration limit = std::max(time_left, time + config_.system.recovery_limit);
  const Settling::Outcome outcome = settling_.await_quiet(time, limit);
  record_.quiet_for = outcome == Settling::Outcome::quiet ? std::optional(time) : std::nullopt;
  if (outcome == Settling::Outcome::unrecovered) record_.missing = settling_.unreported_absences();
  record_.unrest =
      outcome == Settling::Outcome::unrecovered
          ? "a member or its vote was still missing; --recovers-within sets how long to wait"
          : fmt::format("the run ended before {} had passed without a change; raise --time-limit", to_text(time));
  if (outcome == Settling::Outcome::crash_loop) {
    record_.crash_loop = settling_.crash_loop();
    record_.unrest = "a member kept stopping";
  }
  if (have_clients_stopped_ || interrupts() > 0) record_.unrest = "the run was stopped";
  return record_.quiet_for.has_value();
}

bool Operator::await_quiet_after_strike() {
  settling_.count_restarts();
  return await_quiet(deployment_of(config_).quiet_for.value_or(calm_time), {});
}

// A command that has to end gets time to bring back a member that it has stopped.
bool Operator::may_cut_now(std::optional<Stopwatch>& overtime) {
  const Duration limit = config_.system.recovery_limit;
  if (interrupts() > 1 || (overtime && overtime->elapsed() >= limit) || settling_.is_whole_now()) return true;
  if (overtime) return false;
  overtime.emplace();
  print(fmt::format("a member is away, so the command gets up to {} {}", to_text(limit),
                    interrupts() > 0 ? "more; a second Ctrl-C ends it now" : "beyond --time-limit"));
  return false;
}

Result<void> Operator::execute_command() {
  TerminalLoan terminal;
  shares_terminal_ = terminal.is_possible();
  auto started =
      start_logged({"/bin/sh", "-c", deployment_of(config_).command}, log_.file(), /*outlives_faultline=*/true);
  if (!started) return started.error();
  Child& child = started.value();
  command_group_ = child.pid();
  const auto cut_short = [&](const std::string& why) {
    has_unfinished_strike_ = record_.has_unfinished_strike = true;
    print("ending the command, which may leave its work half done");
    end_command(child, child.pid(), member_ports());
    follow(child);
    return Error::environment(why + ", and may have left its work half done");
  };
  std::optional<Stopwatch> overtime;
  for (const Stopwatch watch;;) {
    if (const auto end = follow(child)) {
      record_.command_time = watch.elapsed();
      // While the command has the terminal, Ctrl-C goes to it alone.
      if (end->signal == SIGINT) (void)std::raise(SIGINT);
      if (end->exit_code == 0) return {};
      return Error::environment(fmt::format("it exited with {}{}", end->exit_code, last_line_));
    }
    if (child.awaits_terminal() && !terminal.lend_to(child.pid()))
      return cut_short("it prompted for input while faultline was a background job");
    if (watch.elapsed() < config_.time_limit && interrupts() == 0) continue;
    if (!may_cut_now(overtime)) continue;
    if (interrupts() > 0) return cut_short("it was interrupted");
    return cut_short(fmt::format("it was ended at its limit of {} (time-limit)", to_text(config_.time_limit)));
  }
}

// They may be the rest of the command's work, or a helper that never ends.
void Operator::await_background_processes() {
  const auto have_ended = [this] { return all_but_members(command_group_, member_ports()).empty(); };
  for (const Stopwatch watch; !have_ended() && settling_.pause(std::chrono::milliseconds(500));) {
    record_.has_left_processes = watch.elapsed() >= config_.system.recovery_limit;
    if (record_.has_left_processes) return;
  }
}

void Operator::run_command() {
  Result<void> possible = await_first_service();
  if (possible) possible = check_that_it_can_pass("Before the command");
  needs_history_ = false;
  if (!possible) {
    const std::string why = "not started, because " + possible.error().message;
    record_.goals = {required_goal("the command", 1, "it was " + why, "The command was " + why + ".")};
    return print("the command was " + why);
  }
  mark(shown_program(deployment_of(config_).command));
  const auto ran = execute_command();
  shares_terminal_ = false;
  mark("end");
  TestGoal& goal = record_.goals.emplace_back(required_goal("the command", 1, ran ? "" : ran.error().message));
  goal.count = ran ? 1 : 0;
  if (!ran) goal.sentence = "There is no finding, but the command failed: " + goal.reason + ".";
  watch_after_command(ran.ok());
}

void Operator::watch_after_command(bool has_succeeded) {
  const Stopwatch since_command;
  const auto time_left = [&] { return config_.time_limit - record_.command_time - since_command.elapsed(); };
  if (has_succeeded) await_background_processes();
  if (has_succeeded && !record_.has_left_processes) settling_.count_restarts();
  const Duration quiet =
      deployment_of(config_).quiet_for.value_or(has_succeeded ? usual_quiet_after_command : calm_time);
  if (!have_clients_stopped_ && interrupts() == 0)
    print(fmt::format("watching until the cluster has been quiet for {} (--quiet-for)", to_text(quiet)));
  while (await_quiet(quiet, time_left()) && has_succeeded && !deployment_of(config_).quiet_for) {
    // A command that starts a rollout returns at about the time at which the first member stops.
    if (!settling_.is_half_rolled(since_command.elapsed() + std::chrono::seconds(1))) return;
    print("a rollout may be half done, so the cluster has to be quiet for " + to_text(quiet_during_rollout));
    if (!settling_.await_disturbance(quiet_during_rollout - quiet)) {
      if (!have_clients_stopped_ && interrupts() == 0) record_.quiet_for = quiet_during_rollout;
      return;
    }
    if (time_left() > Duration()) continue;
    record_.quiet_for.reset();
    record_.unrest = "a rollout was still under way; raise --time-limit";
    return;
  }
}

Variables Operator::variables_for(const live::RunningMember* victim) const {
  Variables variables = deployment_of(config_).actions.parameters;
  for (const live::RunningMember& member : members_) {
    const char* space = &member == &members_.front() ? "" : " ";
    variables["members"] += space + member.name;
    variables["hosts"] += space + member.host;
  }
  variables["member"] = victim == nullptr ? "" : victim->name;
  variables["host"] = victim == nullptr ? "" : victim->host;
  // An older file may have a parameter of this name.
  variables.try_emplace("port", victim == nullptr ? "" : std::to_string(victim->port));
  return variables;
}

Result<void> Operator::await_healthy_members() {
  return retry([this]() -> Result<void> {
    auto members = list_healthy_members(target_);
    if (!members) return members.error();
    members_ = std::move(members).value();
    return {};
  });
}

Result<void> Operator::identify_members() {
  const std::string& command = deployment_of(config_).actions.identify;
  if (command.empty() || record_.identified > 0) return {};
  for (const live::RunningMember& member : members_) {
    const auto same = identify_member(target_, member, command, variables_for(&member), directory_ / "identify.log");
    if (!same) {
      return Error::environment(
          fmt::format("`identify` of the actions file did not confirm {}: {}; check --with and --endpoints",
                      member.name, same.error().message));
    }
  }
  record_.identified = members_.size();
  return {};
}

Result<void> Operator::retry(const std::function<Result<void>()>& attempt) {
  for (const Stopwatch watch;;) {
    auto result = attempt();
    if (result || is_ending() || watch.elapsed() >= config_.system.recovery_limit || !settling_.pause(calm_time))
      return result;
  }
}

Result<void> Operator::await_health() {
  if (auto listed = await_healthy_members(); !listed) return listed;
  if (auto identified = identify_members(); !identified) return identified;
  const std::string& command = deployment_of(config_).actions.healthy;
  return retry([&]() -> Result<void> {
    const auto checked =
        command.empty() ? std::string() : output_of_shell("`healthy`", command, variables_for(nullptr));
    return checked ? Result<void>() : checked.error();
  });
}

Result<void> Operator::execute_guarded(const GuardedAction& guarded) {
  const std::filesystem::path error_file = directory_ / "action-error.txt";
  auto guard = start_action_guard(guarded, error_file);
  if (!guard) return guard.error();
  std::optional<ChildEnd> end;
  std::optional<Stopwatch> overtime;
  for (bool is_cut = false; !end; end = follow(guard.value())) {
    if (is_cut) continue;
    is_cut =
        guarded.finishes_alone ? interrupts() > 0 && may_cut_now(overtime) : interrupts() > 0 || have_clients_stopped_;
    if (is_cut) cut_action_short(guard.value());
  }
  if (end->exit_code >= action_remains_exit) has_unfinished_strike_ = record_.has_unfinished_strike = true;
  const auto error = read_file(error_file);
  std::error_code ignored;
  std::filesystem::remove(error_file, ignored);
  if (end->exit_code == 0) return {};
  if (error && !error.value().empty()) return Error::environment(error.value() + last_line_);
  return Error::environment(
      "its guard process was ended; `faultline doctor --heal` performs an undo that is still due");
}

Result<void> Operator::perform(const ClusterAction& action) {
  using On = ClusterAction::On;
  // The checks since the last listing may have taken minutes.
  if (auto listed = await_healthy_members(); !listed) return listed;
  if (auto allowed = check_that_it_may_strike(); !allowed) return allowed;
  Members candidates = members_;
  if (action.on == On::leader || action.on == On::follower) {
    if (std::ranges::none_of(members_, &live::RunningMember::leads)) {
      const std::string remedy = target_.state().lacks.roles;
      return Error::environment("no member is known to lead" + (remedy.empty() ? "" : "; " + remedy));
    }
    std::erase_if(candidates, [&](const live::RunningMember& one) { return one.leads != (action.on == On::leader); });
  }
  if (candidates.empty()) return Error::environment("no member has that role");
  if (is_ending()) return Error::environment("it was not performed");
  const live::RunningMember* victim = action.on == On::cluster ? nullptr : &candidates[rng_.below(candidates.size())];
  const std::string label = action.name + (victim == nullptr ? " on the cluster" : " on " + victim->name);
  mark(label);
  auto done = execute_guarded({action, label, variables_for(victim), member_ports(), log_.file(), action.undo.empty()});
  mark("end");
  return done;
}

// Returns whether another action may follow.
bool Operator::perform_and_watch(const ClusterAction& action, TestGoal& goal) {
  const auto done = perform(action);
  ++goal.attempts;
  goal.count += done ? 1 : 0;
  goal.reason = done ? "" : done.error().message;
  if (!done) print(goal.name + ": " + goal.reason);
  if (!await_quiet_after_strike() || !done) return false;
  const std::vector<MarkEffect> effects = mark_effects(history_so_far());
  if (config_.faults.allows_no_effect || (!effects.empty() && !effects.back().seen.empty())) return true;
  print(goal.name + " had no effect, so nothing more is struck");
  return false;
}

// Each action comes once, and then in turn until the time limit. The error says why the next one was not begun.
Result<void> Operator::take_turns() {
  const std::vector<ClusterAction>& actions = deployment_of(config_).actions.actions;
  const Stopwatch watch;
  if (const auto served = await_first_service(); !served) return unhealthy_cluster(served.error().message);
  const std::size_t first = rng_.below(actions.size());
  for (std::size_t n = 0; !is_ending(); ++n) {
    if (auto health = await_health(); !health) return health;
    if (n >= actions.size() && watch.elapsed() >= config_.time_limit) break;
    if (auto possible = check_that_it_can_pass(n == 0 ? "Before the first action" : "After an action"); !possible)
      return possible;
    const std::size_t turn = (first + n) % actions.size();
    if (!perform_and_watch(actions[turn], record_.goals[turn])) break;
  }
  return {};
}

void Operator::run_actions_or_faults() {
  for (const ClusterAction& action : deployment_of(config_).actions.actions)
    record_.goals.emplace_back(required_goal("action " + action.name, 0, "it was not performed")).id =
        TestGoal::Id::fault;
  const auto finished = deployment_of(config_).hosts ? inject_faults() : take_turns();
  if (finished) return;
  const Error& error = finished.error();
  record_.refusal = error.remedy.empty() ? error.message : error.message + "; " + error.remedy;
  print(refusal_sentence(record_));
}

void Operator::work() {
  if (!deployment_of(config_).command.empty()) {
    run_command();
  } else if (deployment_of(config_).acts()) {
    run_actions_or_faults();
  } else {
    settling_.wait_until([this] { return is_ending_ && config_.check.is_online; }, config_.time_limit);
    settling_.await_service();
  }
  is_done_ = true;
}

std::optional<SystemEvent> Operator::with_log(SystemEvent stall) const {
  constexpr std::size_t most_lines = 30;
  const std::string& command = deployment_of(config_).actions.logs;
  const auto member = std::ranges::find_first_of(members_, stall.nodes, {}, &live::RunningMember::name);
  if (command.empty() || member == members_.end()) return std::nullopt;
  const auto output = output_of_shell("`logs`", command, variables_for(&*member));
  std::vector<std::string> lines = split(output ? output.value() : output.error().message, '\n');
  std::erase(lines, "");
  if (lines.empty()) return std::nullopt;
  for (std::string& line : lines) line = clip(shown_line(line), 600);
  const auto panic = std::ranges::find_if(lines, [](const std::string& line) { return line.starts_with("panic: "); });
  if (panic != lines.end()) lines.erase(panic + 1, lines.end());
  stall.cause = stall_cause(stall, {.node_names = target_.nodes()});
  if (output) {
    stall.cause = "stalled: a member does not come back; log says: " + message_template(lines.back(), target_.nodes());
    stall.detail = fmt::format("The log of {} ends with: {}", member->name, lines.back());
  }
  for (const std::string& line : std::span(lines).last(std::min(lines.size(), most_lines)))
    stall.log.push_back(member->name + " log: " + line);
  return stall;
}

}  // namespace faultline::runner
