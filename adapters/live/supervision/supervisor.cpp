#include "supervisor.hpp"

#include <algorithm>

#include "adapters/live/procfs/procfs.hpp"
#include "gate/gate.hpp"
#include "repeating.hpp"

namespace faultline::live {
namespace {

constexpr Duration restart_delay = std::chrono::milliseconds(500);
constexpr Duration time_for_a_stack_trace = std::chrono::milliseconds(1000);  // to follow its fatal line
constexpr unsigned most_restarts = 20;  // of one node; after that only the end of a fault starts it

// How many processes the kernel has killed for memory, on the whole machine.
std::optional<std::uint64_t> count_oom_kills() {
  constexpr std::string_view name = "\noom_kill ";
  const std::string counters = read_proc("/proc/vmstat");
  const std::size_t at = counters.find(name);
  if (at == std::string::npos) return std::nullopt;
  return std::strtoull(counters.c_str() + at + name.size(), nullptr, 10);
}

}  // namespace

void Supervisor::follow_logs() {
  status_ = std::make_unique<StatusWatch>(cluster_.options.status, cluster_.places,
                                          [this](SystemEvent sample) { record(std::move(sample)); });
  harm_.resize(cluster_.nodes.size());
  for (std::size_t node = 0; node < cluster_.nodes.size(); ++node) {
    const std::filesystem::path file = are_local() ? cluster_.places[node].log_file : "";
    LogScanner scanner(cluster_.options.log_patterns, [this, node](std::string_view line) {
      status_->read_line(node, line);
      record_assertion(node, line);
    });
    nodes_.push_back({.log = std::make_unique<LogFollower>(*cluster_.nodes[node].daemon, std::move(scanner), file)});
    if (are_local()) nodes_.back().cores = std::make_unique<CoreDumps>(cluster_.places[node].data_directory);
  }
}

void Supervisor::begin() {
  oom_kills_ = count_oom_kills();
  for (const Watched& watched : nodes_) watched.log->keep_up();
  StatusWatch::OnRequest on_request;
  if (Gate* gate = cluster_.network->gate()) {
    on_request = {.read_log = [this](std::size_t node) { nodes_[node].log->keep_up(); },
                  .attempted = [gate] { gate->announce(); }};
  }
  status_->begin([this] { return cluster_.network->enter().ok(); }, cluster_.options.attempt_limit,
                 std::move(on_request));
  thread_ = std::jthread([this](const std::stop_token& stop) { watch(stop); });
}

void Supervisor::watch_logs(const std::shared_ptr<EventBoard>& board) {
  for (const Watched& watched : nodes_) watched.log->keep_up();
  log_watch_.begin(board);
}

void Supervisor::end() {
  thread_ = {};
  if (status_) status_->end();
  nodes_.clear();
  status_.reset();
}

void Supervisor::watch(const std::stop_token& stop) {
  // As the nemesis does, from whose thread daemons are restarted otherwise.
  if (auto entered = cluster_.network->enter(); !entered) return blame_harness(entered.error());
  const Duration pause = std::chrono::milliseconds(are_local() ? 50 : 250);
  for (unsigned round = 0; rest(pause, stop); ++round) {
    const std::unique_lock lock(cluster_.mutex, std::try_to_lock);
    if (!lock || cluster_.stopping) continue;
    has_had_fault_ = has_had_fault_ || !cluster_.active.empty();
    is_healed_ = is_healed_ && cluster_.active.empty();
    if (!has_had_fault_ && !is_healed_) healthy_until_ = steady_now() - 2 * pause;
    if (round % 10 == 0) is_short_of_memory();
    for (std::size_t node = 0; node < nodes_.size(); ++node) look_after(node);
  }
}

void Supervisor::look_after(std::size_t node) {
  Watched& watched = nodes_[node];
  if (watched.readiness.valid() && watched.readiness.wait_for(Duration::zero()) == std::future_status::ready &&
      watched.readiness.get() == watched.starts)
    became_ready(node);
  if (!watched.is_dismissed && !watched.has_exited && cluster_.nodes[node].daemon->ended_unasked()) observe(node);
  if (cluster_.nodes[node].state() == State::running && !is_dumping(node)) watched.seen_running = steady_now();
  record_fatal_lines(node, steady_now() - time_for_a_stack_trace);
  tell_status_watch(node);
  read_assertions(node, /*has_ended=*/false);
  if (cluster_.exclusive_thread != std::thread::id()) return;
  if (watched.restarts < most_restarts) stop_if_turned_off(node);
  if (watched.awaits_right_time && !is_clock_set_back(node)) {
    watched.awaits_right_time = false;
    watched.restart_at = steady_now();
  }
  if (watched.restart_at != no_time && steady_now() >= watched.restart_at) {
    watched.restart_at = no_time;
    ++watched.restarts;
    cluster_.may_unlock = true;
    (void)cluster_.start_those_down({node}).ok();  // healing tries again, and reports the error
    cluster_.may_unlock = false;
  }
  // Without the lock, so that no fault waits for the answer.
  if (!watched.is_ready && !watched.is_dismissed && !watched.readiness.valid() &&
      cluster_.nodes[node].state() == State::running) {
    watched.readiness = std::async(std::launch::async, [this, place = cluster_.places[node], start = watched.starts] {
      return cluster_.options.ready(place, cluster_.options.attempt_limit) ? start : 0;
    });
  }
}

bool Supervisor::is_joining(std::size_t node) const { return !nodes_[node].has_joined && cluster_.places[node].joins; }

bool Supervisor::is_dumping(std::size_t node) const {
  return nodes_[node].cores && cluster_.nodes[node].state() != State::down &&
         is_dumping_core(cluster_.nodes[node].pid());
}

void Supervisor::observe(std::size_t node, bool is_last_look) {
  Watched& watched = nodes_[node];
  if (watched.starts == 0) return;
  const NodeDaemon& daemon = *cluster_.nodes[node].daemon;
  if (is_dumping(node))
    poll_until([&] { return daemon.state() == State::down; }, std::chrono::seconds(10), std::chrono::milliseconds(5));
  // In this order, so that the log of a daemon that has ended is whole.
  const bool has_ended = daemon.state() == State::down;
  tell_status_watch(node);
  if (has_ended || is_last_look) {
    watched.log->read_all(has_ended);
  } else {
    watched.log->keep_up();
  }
  read_assertions(node, has_ended);
  record_fatal_lines(node, Instant::max());
  if (has_ended && !watched.is_dismissed && !watched.has_exited && daemon.ended_unasked()) record_exit(node);
}

void Supervisor::before_start(std::size_t node) {
  dismiss(node);
  nodes_[node].log->with_scanner([](LogScanner& scanner) { scanner.restart(); });
  nodes_[node].log_start = nodes_[node].log->size_at(Instant::max());
  for (std::size_t other = 0; other < nodes_.size(); ++other) tell_status_watch(other);
  status_->restart(node, cluster_.nodes[node].is_new);
  if (const auto& reader = cluster_.options.needs.reader)
    reader->note_start(cluster_.places[node].name, cluster_.nodes[node].is_new);
  note_new_process(node);
  tell_status_watch(node);
}

std::vector<NodeName> Supervisor::known_leaders() const {
  const auto& reader = cluster_.options.needs.reader;
  std::vector<NodeName> leaders = reader && reader->supplies_roles() ? reader->leaders() : std::vector<NodeName>();
  if (leaders.empty()) return status_ ? status_->leaders() : leaders;
  for (const NodeView& view : views()) {
    if (!view.is_up) std::erase(leaders, view.name);
  }
  return leaders;
}

void Supervisor::tell_status_watch(std::size_t node) {
  status_->set_joining(node, is_joining(node));
  status_->set_running(node, cluster_.nodes[node].state() != State::down);
  std::string excuse = excuse_of(node);
  // An earlier process may have reported a term that it then failed to store.
  if (excuse.empty() && harm_to(node).has_failed_since_healing()) excuse = failing_disk_excuse;
  if (!excuse.empty() || cluster_.is_under("slow_disk", node))
    status_->excuse(node, excuse.empty() ? "its disk was made slow" : excuse);
}

void Supervisor::started(std::size_t node) {
  Watched& watched = nodes_[node];
  ++watched.starts;
  watched.started_in_past_at = is_clock_set_back(node) ? steady_now() : no_time;
  watched.is_ready = watched.has_exited = watched.awaits_restart = watched.awaits_right_time = false;
  watched.is_dismissed = cluster_.nodes[node].is_leaving;
  watched.has_joined = watched.has_joined && !cluster_.nodes[node].is_new;
  watched.restart_at = no_time;
  if (are_local()) tell_status_watch(node);  // a container's new address is not known yet
}

void Supervisor::became_ready(std::size_t node) {
  tell_status_watch(node);
  if (nodes_[node].has_exited) return;
  if (nodes_[node].cores && cluster_.nodes[node].state() != State::down)
    nodes_[node].cores->became_ready(cluster_.nodes[node].pid());
  nodes_[node].is_ready = nodes_[node].has_joined = true;
  nodes_[node].failed_starts = 0;
}

void Supervisor::dismiss(std::size_t node) {
  // What it has logged until now still counts.
  if (!nodes_[node].is_dismissed) nodes_[node].log->read_all(/*has_ended=*/false);
  observe(node);
  nodes_[node].is_dismissed = true;
}

void Supervisor::record_fatal_lines(std::size_t node, Instant until) {
  const auto take = [until](LogScanner& scanner) { return scanner.take_fatal(until); };
  for (LogExcerpt& fatal : nodes_[node].log->with_scanner(take)) {
    if (nodes_[node].is_dismissed) continue;
    if (auto cause = excuse_of(node).empty() ? harness_cause(node, fatal) : std::nullopt) return blame_harness(*cause);
    if (cluster_.options.log_patterns.awaits_restart(fatal.line)) nodes_[node].awaits_restart = true;
    SystemEvent event{.kind = SystemEvent::Kind::logged,
                      .nodes = {cluster_.places[node].name},
                      .time = fatal.arrived,
                      .line = fatal.line,
                      .log = fatal.lines,
                      .excuse = excuse_for(node, "", fatal)};
    record(with_diagnosis(std::move(event), std::move(fatal.evidence)));
  }
}

bool Supervisor::has_failing_disk(std::size_t node) const {
  const auto is_under = [&](const char* kind) { return cluster_.is_under(kind, node); };
  return std::ranges::any_of(std::array{"io_error", "fsync_error", "enospc"}, is_under);
}

// As its operator would, once the disk works again.
void Supervisor::stop_if_turned_off(std::size_t node) {
  Watched& watched = nodes_[node];
  if (!watched.awaits_restart || watched.is_dismissed || has_failing_disk(node) ||
      cluster_.nodes[node].state() != State::running)
    return;
  dismiss(node);
  if (auto killed = cluster_.nodes[node].daemon->kill(); !killed) return blame_harness(killed.error());
  watched.restart_at = steady_now();
}

void Supervisor::record_exit(std::size_t node) {
  Watched& watched = nodes_[node];
  watched.has_exited = true;
  watched.failed_starts += watched.is_ready ? 0 : 1;
  const auto [words, is_fatal] = watched.log->with_scanner(
      [](LogScanner& scanner) { return std::pair(scanner.last_words(), scanner.last_fatal().has_value()); });
  const std::string end = cluster_.nodes[node].daemon->end();
  SystemEvent exit = diagnose_exit(node, {.kind = SystemEvent::Kind::exited,
                                          .nodes = {cluster_.places[node].name},
                                          .time = steady_now(),
                                          .what = end,
                                          .log = words.lines,
                                          .while_starting = !watched.is_ready});
  std::string excuse = excuse_for(node, end, words, exit.stack);
  // Whether a new member can reach its peers depends on the faults, and many systems exit if it cannot.
  if (excuse.empty() && !is_fatal && is_joining(node) && !is_memory_error(end, words, exit.stack))
    excuse = "it had not joined yet";
  const bool is_unexplained = excuse.empty() || cluster_.is_forming;
  auto cause = is_unexplained && excuse_of(node).empty() ? harness_cause(node, words) : std::nullopt;
  // A member of a deployment has a memory limit of its own, and exceeding it is a crash.
  if (!cause && !is_fatal && is_unexplained && !cluster_.machines->keeps_daemons() && is_short_of_memory())
    cause =
        Error::environment("node " + cluster_.places[node].name + " ended while the kernel killed processes for memory",
                           "free memory, or run fewer tests at once");
  if (cause) return blame_harness(*cause);
  // Healing a failing disk starts its node again, but a daemon may take a moment longer to end.
  const bool has_outlived_fault =
      cluster_.nodes[node].has_suffered && !cluster_.nodes[node].has_rotten && !has_failing_disk(node);
  if ((excuse.empty() || has_outlived_fault || cluster_.is_forming) && watched.restarts < most_restarts &&
      watched.failed_starts < most_failed_starts)
    watched.restart_at = steady_now() + restart_delay;
  watched.awaits_right_time = !excuse.empty() && refuses_past(node);
  if (is_fatal || !excuse.empty()) exit.line = words.line;
  exit.excuse = std::move(excuse);
  watched.last_exit = std::move(exit);
  record(watched.last_exit);
  if (is_healed_ && watched.last_exit.is_finding()) count_exit_after_healing(node);
}

// These are the C library's messages for ENOSPC and EADDRINUSE. On another machine the log is the only evidence of them.
std::optional<Error> Supervisor::harness_cause(std::size_t node, const LogExcerpt& words) {
  for (const std::string& line : {words.line, words.lines.empty() ? std::string() : words.lines.back()}) {
    const bool is_port_taken = !nodes_[node].is_ready && line.find("ddress already in use") != std::string::npos;
    if (is_port_taken || line.find("o space left on device") != std::string::npos)
      return cluster_.node_error(node, "it logged: " + line);
  }
  return std::nullopt;
}

// Whether the kernel of this machine has killed a process for memory just now.
bool Supervisor::is_short_of_memory() {
  const auto count = count_oom_kills();
  if (std::exchange(oom_kills_, count) != count) last_oom_kill_ = steady_now();
  return last_oom_kill_ != no_time && steady_now() - last_oom_kill_ < std::chrono::seconds(3);
}

void Supervisor::record(SystemEvent event) {
  const std::lock_guard lock(mutex_);
  events_.push_back(std::move(event));
}

void Supervisor::blame_harness(Error error) {
  const std::lock_guard lock(mutex_);
  if (!harness_error_) harness_error_ = std::move(error);
}

std::vector<SystemEvent> Supervisor::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(events_, {});
}

std::optional<Error> Supervisor::harness_error() const {
  const std::lock_guard lock(mutex_);
  return harness_error_;
}

}  // namespace faultline::live
