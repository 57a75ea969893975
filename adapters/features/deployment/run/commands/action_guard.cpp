#include "action_guard.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <atomic>
#include <csignal>
#include <thread>

#include <faultline/formats.hpp>
#include <faultline/live/leftovers.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::runner {
namespace {

// The guard's task is in its environment, so that `pkill -f` in an action or for Faultline does not match it.
constexpr const char* guard_flag = "--action-guard";
constexpr const char* guard_task_variable = "ACTION_GUARD_TASK";

std::string encode_task(const GuardedAction& guarded) {
  const ClusterAction& action = guarded.action;
  std::vector<std::string> fields{action.run,
                                  action.undo,
                                  std::to_string(action.lasts.count()),
                                  std::to_string(action.limit.count()),
                                  guarded.label,
                                  join(guarded.member_ports, " "),
                                  guarded.log};
  for (const auto& [name, value] : guarded.variables) fields.insert(fields.end(), {name, value});
  return to_json(stored_fields::list_of_strings(fields));
}

std::optional<GuardedAction> decode_task(const char* text) {
  constexpr std::size_t first_variable = 7;
  const auto parsed = parse_json(text == nullptr ? "" : text);
  const auto fields = stored_fields::strings_in<std::vector<std::string>>(parsed ? parsed.value() : Value());
  if (fields.size() < first_variable) return std::nullopt;
  GuardedAction guarded{.action = {.run = fields[0],
                                   .undo = fields[1],
                                   .lasts = Duration(std::stoll(fields[2])),
                                   .limit = Duration(std::stoll(fields[3]))},
                        .label = fields[4],
                        .member_ports = split(fields[5], ' '),
                        .log = fields[6]};
  for (std::size_t n = first_variable; n + 1 < fields.size(); n += 2) guarded.variables[fields[n]] = fields[n + 1];
  return guarded;
}

std::atomic<int> guard_signals = 0;
extern "C" void cancel_action(int) { ++guard_signals; }
bool is_action_cancelled() { return guard_signals > 0; }

void pause_while(const std::function<bool()>& holds, Duration limit) {
  for (const Stopwatch watch; watch.elapsed() < limit && holds();)
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
}

class ActionGuard {
 public:
  ActionGuard(GuardedAction guarded, live::Leftovers* journal) : guarded_(std::move(guarded)), journal_(journal) {}

  Result<void> perform() {
    const ClusterAction& action = guarded_.action;
    if (journal_ == nullptr) {
      auto ran = execute(action.run, true);
      if (ran) await_end_of_action();
      return ran;
    }
    const auto intent =
        journal_->intend_undo("reverted " + guarded_.label, shell_command(action.undo, guarded_.variables));
    if (!intent) return intent.error();
    auto ran = execute(action.run, true);
    const Stopwatch since_run;
    if (ran) await_end_of_action();
    // A member that `run` has just started is recognised only once it listens.
    pause_while([] { return live::family_of(::getpid()).size() > 1; }, std::chrono::seconds(2) - since_run.elapsed());
    const bool have_all_ended = end_all_but_members(::getpid(), guarded_.member_ports);
    while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
    const auto undone = undo();
    remains_in_force_ = !undone || !have_all_ended;
    if (!undone)
      return Error::environment("its undo failed, and `faultline doctor --heal` repeats that: " +
                                undone.error().message);
    if (!have_all_ended)
      return Error::environment("one of its processes could not be ended; `faultline doctor --heal` repeats the undo");
    journal_->healed(intent.value());
    return ran;
  }

  [[nodiscard]] bool remains_in_force() const { return remains_in_force_; }

 private:
  // A service manager or a CI runner signals all processes of a job, the undo among them.
  Result<void> undo() {
    const int signals_before = guard_signals;
    auto undone = execute(guarded_.action.undo, false);
    if (undone) return undone;
    pause_while([&] { return guard_signals == signals_before; }, std::chrono::milliseconds(200));
    return guard_signals == signals_before ? undone : execute(guarded_.action.undo, false);
  }

  void await_end_of_action() const {
    pause_while([] { return !is_action_cancelled(); }, guarded_.action.lasts);
  }

  Result<void> execute(const std::string& command, bool can_be_cancelled) {
    if (can_be_cancelled && is_action_cancelled()) return Error::environment("it was interrupted");
    auto child = start_logged(shell_command(command, guarded_.variables), guarded_.log);
    if (!child) return child.error();
    const auto cut_short = [&](const std::string& why) {
      remains_in_force_ = true;
      end_command(child.value(), ::getpid(), guarded_.member_ports);
      return Error::environment(why);
    };
    const Duration limit = guarded_.action.limit;
    for (const Stopwatch watch;;) {
      wait_for_any({&child.value()}, std::chrono::milliseconds(50));
      if (const auto end = child.value().ended()) {
        if (end->exit_code == 0) return {};
        return Error::environment(fmt::format("it exited with {}", end->exit_code));
      }
      reap_orphans(child.value());
      if (can_be_cancelled && is_action_cancelled()) return cut_short("it was interrupted");
      if (watch.elapsed() >= limit) return cut_short("it was ended at its limit of " + to_text(limit));
      if (child.value().awaits_terminal()) return cut_short("it prompted for input, which an action cannot get");
    }
  }

  // A script may be waiting for one of them to disappear.
  static void reap_orphans(const Child& command) {
    for (siginfo_t ended{}; ::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0; ended = {}) {
      if (ended.si_pid == 0 || ended.si_pid == command.pid()) return;
      ::waitpid(ended.si_pid, nullptr, 0);
    }
  }

  const GuardedAction guarded_;
  live::Leftovers* const journal_;  // null for an action without undo
  bool remains_in_force_ = false;
};

int guard_action(const GuardedAction& guarded) {
  Result<std::unique_ptr<live::Leftovers>> journal = std::unique_ptr<live::Leftovers>();
  if (!guarded.action.undo.empty()) journal = live::Leftovers::open(live::fresh_run_id());
  ActionGuard guard(guarded, journal ? journal.value().get() : nullptr);
  const Result<void> done = journal ? guard.perform() : journal.error();
  if (done) return 0;
  (void)std::fputs(done.error().message.c_str(), stdout);
  return guard.remains_in_force() ? action_remains_exit : 1;
}

}  // namespace

Result<Child> start_action_guard(const GuardedAction& guarded, const std::filesystem::path& error_file) {
  const auto output = open_output_file(error_file, O_TRUNC);
  if (!output) return output.error();
  return Child::start({.words = {"/proc/self/exe", guard_flag},
                       .environment = {{guard_task_variable, encode_task(guarded)}},
                       .output = output.value().get(),
                       .group = ChildCommand::Group::own,
                       .death_signal = guarded.finishes_alone ? 0 : SIGTERM});
}

// A signal to the guard's whole group could hit the undo, which is in that group for a moment after its fork.
void cut_action_short(const Child& guard) {
  if (guard.pid() > 0) ::kill(guard.pid(), SIGTERM);
}

std::optional<int> run_as_action_guard(int argc, char** argv) {
  if (argc != 2 || std::string_view(argv[1]) != guard_flag) return std::nullopt;
  const auto guarded = decode_task(std::getenv(guard_task_variable));
  if (!guarded) return std::nullopt;
  ::unsetenv(guard_task_variable);
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM}) (void)std::signal(signal, cancel_action);
  // Whatever the action starts remains a descendant of the guard, also in a session of its own.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::prctl(PR_SET_NAME, "action-guard");
  return guard_action(*guarded);
}

}  // namespace faultline::runner
