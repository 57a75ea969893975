#include "deployment.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <thread>

#include <faultline/text.hpp>

#include "adapters/live/local/pidfd.hpp"
#include "adapters/live/local/ports.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "adapters/live/repeating.hpp"
#include "history/base/descriptor.hpp"
#include "service/sockets.hpp"

namespace faultline::live::agent {
namespace {

using Clock = std::chrono::steady_clock;
constexpr auto command_limit = std::chrono::minutes(1);
constexpr auto wait_limit = std::chrono::seconds(10);
constexpr auto start_patience = std::chrono::seconds(2);  // for a start command that does not wait for a quorum
constexpr auto look_again = std::chrono::milliseconds(20);

// Its command line, words joined by blanks.
std::string command_line(pid_t pid) {
  std::string text = read_proc(proc_path(pid, "cmdline"));
  std::replace(text.begin(), text.end(), '\0', ' ');
  return text;
}

bool is_stopped(const ProcessIdentity& process) {
  return !is_alive(process) || thread_states(process.pid).find_first_of("RS") == std::string::npos;
}
bool is_resumed(const ProcessIdentity& process) {
  return !is_alive(process) || thread_states(process.pid).find_first_of("Tt") == std::string::npos;
}

// It is in the run's folder, outside the logs that are fetched.
std::filesystem::path exits_file(const DaemonSpec& spec) { return spec.log_file.parent_path().parent_path() / "exits"; }

std::string failure_text(const ShellResult& result) {
  return "status " + std::to_string(result.status) + ": " + escape_controls(clip(result.output, 1000));
}

}  // namespace

Deployment::Deployment(DeploymentSpec deployment, DaemonSpec spec, Leftovers* journal)
    : deployment_(std::move(deployment)), spec_(std::move(spec)), journal_(journal) {}

std::vector<pid_t> Deployment::candidates() const {
  if (!deployment_.pid_file.empty()) {
    pid_t pid = 0;
    std::ifstream(deployment_.pid_file) >> pid;
    return pid > 1 && !family_of(pid).empty() ? std::vector{pid} : std::vector<pid_t>();
  }
  if (deployment_.pattern.empty()) return listeners_at(deployment_.ports.front());
  std::vector<pid_t> named = all_processes();
  std::erase_if(
      named, [&](pid_t pid) { return pid == 1 || command_line(pid).find(deployment_.pattern) == std::string::npos; });
  return named;
}

bool Deployment::listens(pid_t pid) const {
  return std::ranges::any_of(deployment_.ports, [&](const Endpoint& port) { return holds_port(pid, port); });
}

std::vector<ProcessIdentity> Deployment::find() const {
  std::erase_if(found_, [](const ProcessIdentity& process) { return !is_alive(process); });
  const auto is_daemon = [&](pid_t pid) {
    return read_proc(proc_path(pid, "environ"))
                   .find(std::string(deployment_variable) + "=" + deployment_.mark + '\0') != std::string::npos ||
           listens(pid);
  };
  const auto is_found = [&](pid_t pid) { return std::ranges::count(found_, pid, &ProcessIdentity::pid) > 0; };
  for (const pid_t candidate : candidates()) {
    for (const pid_t pid : family_of(candidate)) {
      const auto identity = identify(pid);
      const auto stat = read_stat(pid);
      if (identity && stat && !is_found(pid) && (is_found(stat->parent) || is_daemon(pid)))
        found_.push_back(identity.value());
    }
  }
  return found_;
}

void Deployment::find_server() {
  const std::vector<ProcessIdentity> all = find();
  const auto server = std::ranges::find_if(all, [this](const ProcessIdentity& one) { return listens(one.pid); });
  if (server == all.end()) return;
  server_ = *server;
  const UnitInvocation invocation = invocation_of(server_.pid);
  if (invocation.unit.empty()) return follow_container();
  invocation_ = invocation;
  is_supervised_ = is_supervised_ || !deployment_.stop.empty();
  if (auto started = ShellCommand::start(journal_command(unit(), logged_until_, all), {}, spec_.log_file))
    log_follower_ = std::move(started).value();
}

void Deployment::follow_container() {
  container_ = container_of(server_.pid);
  // A start command that still runs may be the runtime's client, which prints the log by itself.
  if (!container_ || (starting_ && !starting_->result())) return;
  if (auto started = ShellCommand::start(container_->log_command(logged_until_), {}, spec_.log_file))
    log_follower_ = std::move(started).value();
  exit_follower_.reset();
  oom_watch_.emplace(container_->id, server_.pid);
  std::filesystem::remove(exits_file(spec_));
  if (auto started = ShellCommand::start(container_->exit_command(), {}, exits_file(spec_)))
    exit_follower_ = std::move(started).value();
}

// A stack trace may still be on its way through the journal.
void Deployment::finish_log() {
  constexpr int most_looks = 10;
  std::error_code missing;
  for (int look = 0; look < most_looks; ++look) {
    const std::uintmax_t size = std::filesystem::file_size(spec_.log_file, missing);
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
    if (std::filesystem::file_size(spec_.log_file, missing) == size) break;
  }
  log_follower_.reset();
}

void Deployment::observe() {
  if (asked_ || unasked_exit_) return;
  if (server_.pid == 0) return find_server();
  if (is_alive(server_)) return;
  logged_until_ = std::chrono::system_clock::now() - std::chrono::seconds(1);
  if (const auto follower = std::move(exit_follower_))
    unasked_exit_ = exit_written_to(exits_file(spec_), *oom_watch_);
  else
    unasked_exit_ = log_follower_ ? exit_of(invocation_) : DaemonExit();
  if (paused_) unasked_exit_ = {"was ended while it was paused, perhaps by a watchdog", true};
  if (log_follower_) finish_log();
}

// While nothing of the daemon runs, so that the command may well fail. It may read the pid file, too.
void Deployment::tell_supervisor() const {
  if (!deployment_.stop.empty() && (deployment_.pid_file.empty() || candidates().empty()))
    (void)run(deployment_.stop, "stop").ok();
}

void Deployment::hold_down() {
  if (!is_killed_ || find().empty()) return;
  is_supervised_ = true;
  if (deployment_.stop.empty() && paused_) return void(signal_all(SIGSTOP));
  (void)(deployment_.stop.empty() ? pause() : kill()).ok();
}

Error Deployment::command_error(const char* what, const std::string& why) const {
  return Error::environment("node " + spec_.name + ": the " + what + " command failed: " + why,
                            "run it by hand on the node");
}

Result<void> Deployment::run(const std::string& command, const char* what) const {
  auto done = run_shell(command, spec_.environment, spec_.log_file, command_limit);
  if (!done) return command_error(what, done.error().message);
  return done.value().status == 0 ? Result<void>() : command_error(what, failure_text(done.value()));
}

// Ports count as well as the pid file, which some units write only once the daemon is ready.
Result<void> Deployment::run_start_command() {
  auto started = ShellCommand::start(deployment_.start, spec_.environment, spec_.log_file);
  if (!started) return command_error("start", started.error().message);
  ShellCommand& command = *started.value();
  const auto patience = Clock::now() + start_patience;
  const auto is_taken = [](const Endpoint& port) { return knock(port, look_again) == 0; };
  const auto has_daemon = [&] { return !find().empty() || std::ranges::any_of(deployment_.ports, is_taken); };
  if (!poll_until([&] { return command.result() || (Clock::now() > patience && has_daemon()); }, command_limit,
                  look_again))
    return command_error("start", "it did not end within " + to_text(command_limit));
  if (const auto& result = command.result())
    return result->status == 0 ? Result<void>() : command_error("start", failure_text(*result));
  starting_ = std::move(started).value();
  last_seen_starting_ = steady_now();
  return {};
}

bool Deployment::is_unidentified() const {
  if (!starting_ || leader_.pid != 0) return false;
  if (const auto found = find(); !found.empty()) return leader_ = found.front(), false;
  const auto& result = starting_->result();
  if (!result) last_seen_starting_ = steady_now();
  return !result || (result->status == 0 && steady_now() < last_seen_starting_ + wait_limit);
}

Result<void> Deployment::start(const Launch&) {
  const bool was_replaced = unasked_exit_ && !is_killed_ && !find().empty();
  if (auto launched = was_replaced ? Result<void>() : launch(); !launched) {
    if (!unit().empty()) (void)run(journal_command(unit(), logged_until_), "journalctl").ok();
    return launched;
  }
  adopt();
  return {};
}

void Deployment::adopt() {
  leader_ = found_.empty() ? ProcessIdentity() : found_.front();
  asked_ = paused_ = is_killed_ = false;
  server_ = {};
  unasked_exit_.reset();
}

Result<void> Deployment::launch() {
  logged_until_ = std::chrono::system_clock::now();
  reset_start_limit(unit());
  spec_.environment[deployment_variable] = deployment_.mark;
  starting_.reset();
  // Its files may have changed under one that is frozen; the supervisor starts another.
  if (auto ran = is_supervised_ && deployment_.stop.empty() ? kill() : run_start_command(); !ran) return ran;
  is_killed_ = false;
  if (!starting_ && !poll_until([&] { return !find().empty(); }, 2 * wait_limit, look_again)) {
    std::string named;
    for (const pid_t pid : candidates()) named += process_text(pid) + ", ";
    return Error::environment(
        "node " + spec_.name + ": the start command succeeded, but " +
            (deployment_.pid_file.empty() ? "the pattern '" + deployment_.pattern + "'"
                                          : "the pid file " + deployment_.pid_file) +
            " names " +
            (named.empty() ? "no process"
                           : named + "which it did not start and which does not listen on the node's ports"),
        "correct pid-file, pattern or the ports in the inventory");
  }
  return {};
}

int Deployment::signal_all(int number) const {
  int error = 0;
  for (const ProcessIdentity& process : find()) {
    const Descriptor pinned(open_pidfd(process.pid));
    if (!pinned || !is_alive(process)) continue;
    if (signal_pidfd(pinned.get(), number) != 0 && errno != ESRCH) error = errno;
  }
  return error;
}

Result<void> Deployment::wait_until_gone(const std::vector<ProcessIdentity>& all, Duration limit) const {
  const auto gone = [&] { return std::none_of(all.begin(), all.end(), [](const auto& p) { return is_alive(p); }); };
  if (poll_until(gone, limit, look_again)) return {};
  return Error::environment("node " + spec_.name + ": its processes do not end");
}

Result<void> Deployment::kill() {
  if (is_unidentified()) return Error::environment("cannot kill node " + spec_.name + ": it is still starting");
  const auto before = find();
  asked_ = true;
  if (!deployment_.kill.empty() && !before.empty()) {
    if (auto ran = run(deployment_.kill, "kill"); !ran) return ran;
  } else if (const int error = signal_all(SIGKILL); error != 0) {
    return Error::environment("cannot kill node " + spec_.name + ": " + errno_text(error));
  }
  if (auto gone = wait_until_gone(before, wait_limit); !gone) return gone;
  starting_.reset();
  is_killed_ = true;
  if (is_supervised_) tell_supervisor();
  paused_ = false;
  for (const auto id : pauses_) journal_->healed(id);
  pauses_.clear();
  return {};
}

Result<void> Deployment::pause() {
  const auto all = find();
  if (all.empty()) return Error::environment("cannot pause node " + spec_.name + ": it is down");
  for (const auto& process : all) {
    auto intent = journal_->intend_pause(process, spec_.name);
    if (!intent) return intent.error();
    pauses_.push_back(intent.value());
  }
  paused_ = true;
  if (const int error = signal_all(SIGSTOP); error != 0)
    return Error::environment("cannot pause node " + spec_.name + ": " + errno_text(error));
  if (poll_until([&] { return std::all_of(all.begin(), all.end(), is_stopped); }, wait_limit, look_again)) return {};
  return Error::environment("cannot pause node " + spec_.name + ": it does not stop");
}

Result<void> Deployment::resume() {
  if (!paused_) return {};
  if (const int error = signal_all(SIGCONT); error != 0)
    return Error::environment("cannot resume node " + spec_.name + ": " + errno_text(error));
  const auto all = find();
  if (!poll_until([&] { return std::all_of(all.begin(), all.end(), is_resumed); }, wait_limit, look_again))
    return Error::environment("node " + spec_.name + " stays stopped after SIGCONT",
                              "check whether a debugger holds it");
  paused_ = false;
  for (const auto id : pauses_) journal_->healed(id);
  pauses_.clear();
  return {};
}

Result<void> Deployment::stop(Duration grace) {
  if (auto resumed = resume(); !resumed) return resumed;
  signal_all(SIGCONT);  // another keeper may have paused it
  const auto before = find();
  asked_ = true;
  const auto abandoned = std::move(starting_);  // is killed once the daemon has had its chance to stop
  if (before.empty()) return tell_supervisor(), Result<void>();
  if (!deployment_.stop.empty()) {
    if (auto ran = run(deployment_.stop, "stop"); !ran) return ran;
    if (!wait_until_gone(before, wait_limit)) signal_all(SIGKILL);
    return wait_until_gone(before, wait_limit);
  }
  signal_all(SIGTERM);
  if (wait_until_gone(before, grace)) return {};
  return kill();
}

bool Deployment::is_alive_now() const {
  if (is_killed_ || unasked_exit_) return false;
  // It is observe() that declares the end of a known server, together with its cause.
  if (is_unidentified() || is_alive(leader_) || (!asked_ && server_.pid != 0 && !is_alive(server_))) return true;
  // The first process may have been a launcher.
  const auto found = find();
  if (!found.empty()) leader_ = found.front();
  return !found.empty();
}

NodeDaemon::State Deployment::state() const {
  if (!is_alive_now()) return State::down;
  return paused_ ? State::paused : State::running;
}

ProcessIdentity Deployment::identity() const { return leader_; }

std::string Deployment::end() const {
  if (is_alive_now()) return "";
  if (asked_) return "was ended";
  if (unasked_exit_ && !unasked_exit_->how.empty()) return unasked_exit_->how;
  return leader_.pid == 0 ? "was never named by pid-file or pattern" : "ended by itself";
}

bool Deployment::ended_unasked() const { return !asked_ && !is_alive_now(); }

}  // namespace faultline::live::agent
