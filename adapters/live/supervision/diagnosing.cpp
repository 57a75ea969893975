// How a Supervisor finds the cause and the stacks of a crash, and of nodes that are stuck.
#include <fmt/ranges.h>

#include <algorithm>
#include <csignal>
#include <thread>

#include <faultline/text.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "diagnosis/dead_thread.hpp"
#include "diagnosis/repeated_line.hpp"
#include "diagnosis/thread_dump.hpp"
#include "secrets/secret_search.hpp"
#include "supervisor.hpp"

namespace faultline::live {
namespace {

// A shell or a container's runtime passes a signal on as a status above 128.
bool is_native_crash(const std::string& end) {
  return std::ranges::any_of(std::array{SIGSEGV, SIGABRT, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGSYS}, [&](int number) {
    return end.starts_with(end_by_signal(number)) || end == end_with_status(128 + number);
  });
}

// The whole lines between two offsets of a log, or the last `most_bytes` of them.
std::string read_log_range(const NodeDaemon& daemon, std::uint64_t begin, std::uint64_t end, std::uint64_t most_bytes) {
  begin = std::max(begin, end - std::min(end, most_bytes));
  std::string text;
  for (std::uint64_t offset = begin; offset < end;) {
    const LogChunk chunk = daemon.read_log(offset, /*to_end=*/false);
    if (chunk.end <= offset) break;
    text += chunk.text;
    offset = chunk.end;
  }
  return text.substr(0, end - begin);
}

// The same for one megabyte. More than three logs share three megabytes.
std::string log_between(const NodeDaemon& daemon, std::uint64_t begin, std::uint64_t end, std::size_t logs = 1) {
  return read_log_range(daemon, begin, end, (std::uint64_t{3} << 20U) / std::max<std::size_t>(logs, 3));
}

std::string dead_thread_between(const NodeDaemon& daemon, std::uint64_t begin, std::uint64_t end) {
  constexpr std::uint64_t most_bytes = std::uint64_t{16} << 20U;
  return find_dead_thread(read_log_range(daemon, begin, end, most_bytes), *declared_secrets());
}

void append_sentence(std::string& text, const std::string& sentence) {
  if (!text.empty() && !sentence.empty()) text += text.ends_with('.') ? " " : ". ";
  text += sentence;
}

// Some servers turn themselves off after a failed call, and only their description can say that this is deliberate.
std::string halt_hint(const NodeName& node, const std::string& log) {
  const std::vector<std::string> lines = plain_lines(log);
  const auto complaint = std::ranges::find_if(lines.rbegin(), lines.rend(), reports_trouble);
  std::string hint = fmt::format(
      "If {} halts on purpose after a failed disk call, declare its log line in [node] awaits-restart.", node);
  if (complaint != lines.rend())
    hint += " Its last warning was: " + clip(mask_logged_secrets(*complaint, *declared_secrets()), 200);
  return hint;
}

std::string with_remedy(const Error& error, const std::string& usual_remedy) {
  return error.message + "; " + (error.remedy.empty() ? usual_remedy : error.remedy) + ".";
}

}  // namespace

std::vector<NodeName> Supervisor::node_names() const {
  std::vector<NodeName> names;
  for (const NodePlace& place : cluster_.places) names.push_back(place.name);
  return names;
}

// Without a backtrace, two calls of unwrap() in one file have one cause. The second variable keeps errors cheap.
void Supervisor::ask_for_backtraces(DaemonSpec& spec) const {
  if (!are_local() && !cluster_.options.fetches_assertions) return;
  if (spec.environment.emplace("RUST_BACKTRACE", "1").second) spec.environment.emplace("RUST_LIB_BACKTRACE", "0");
}

NodeDaemon::Launch Supervisor::with_core_dumps(std::size_t node, NodeDaemon::Launch launch) {
  if (!nodes_[node].cores) return launch;
  return [this, node, launch = std::move(launch)](pid_t pid, const std::function<Result<void>()>& release) {
    nodes_[node].cores->launching(pid);
    return launch ? launch(pid, release) : release();
  };
}

SystemEvent Supervisor::with_diagnosis(SystemEvent event, CrashEvidence evidence) const {
  evidence.node_names = node_names();
  for (std::string& line : evidence.log) line = mask_logged_secrets(line, *declared_secrets());
  CrashDiagnosis diagnosis = diagnose_crash(evidence);
  event.cause = std::move(diagnosis.cause);
  event.stack = std::move(diagnosis.stack);
  return event;
}

SystemEvent Supervisor::diagnose_exit(std::size_t node, SystemEvent exit) {
  Watched& watched = nodes_[node];
  CrashEvidence evidence =
      watched.log->with_scanner([&](LogScanner& scanner) { return scanner.exit_evidence(watched.seen_running); });
  evidence.end = exit.what;
  if (!is_native_crash(exit.what)) return with_diagnosis(std::move(exit), std::move(evidence));
  auto stack = watched.cores ? watched.cores->take_stack()
                             : Error::environment("cores are not read in containers or on other machines");
  if (stack) {
    evidence.native_stack = std::move(stack).value();
  } else {
    exit.detail = "There is no native stack: " + with_remedy(stack.error(), "build with -fsanitize=address");
  }
  exit = with_diagnosis(std::move(exit), std::move(evidence));
  if (exit.detail.empty() && exit.cause == exit.what)
    exit.detail = "Its stack names no function; use a build that is not stripped, or install its debug symbols.";
  return exit;
}

SystemEvent Supervisor::with_stall_cause(SystemEvent stall, const std::function<bool()>& is_stopping) {
  StallEvidence evidence{.leads = status_->roles(), .node_names = node_names()};
  const bool asks_for_leader = evidence.leads.empty() && cluster_.options.leads;
  const std::vector<NodeName> leaders = asks_for_leader ? cluster_.primaries() : std::vector<NodeName>();
  // Healthy nodes complain too for a moment after healing, so the first part of the wait is left out.
  // A stall may have used up its limit before the final healing.
  const Instant waited_since = is_lag(stall) ? stall.time : std::min(healed_at_, steady_now() - stall.waited);
  const Instant since = std::max(waited_since, steady_now() - 2 * recovery_limit_) + recovery_limit_ / 5;
  std::vector<StallLog> logs;
  std::optional<std::size_t> harmed;  // a stuck node whose process has seen a call fail
  const Indices members = cluster_.members();
  for (const std::size_t node : members) {
    if (cluster_.nodes[node].state() != State::running) continue;
    const NodeName& name = cluster_.places[node].name;
    if (asks_for_leader) evidence.leads[name] = std::ranges::count(leaders, name) > 0;
    const bool is_stuck = stall.whole_cluster || std::ranges::count(stall.nodes, name) > 0;
    if (is_stuck && harm_to(node).has_failed_in_this_process()) harmed = node;
    // Its peers would say only that they cannot reach it.
    if (!is_stuck && stall.kind == SystemEvent::Kind::restart_failed) continue;
    const NodeDaemon& daemon = *cluster_.nodes[node].daemon;
    LogFollower& log = *nodes_[node].log;
    logs.push_back({.node = name,
                    .is_stuck = is_stuck,
                    .healthy = log_between(daemon, 0, log.size_at(healthy_until_), members.size()),
                    .recent = log_between(daemon, log.size_at(since), log.size_at(Instant::max()), members.size())});
  }
  std::vector<std::string> absent;
  for (const NodePlace& place : cluster_.places) {
    const ClusterNode& node = cluster_.nodes[place.index];
    if (node.is_new && node.state() == State::down) absent.push_back(place.addresses.peer_advertise.to_string());
  }
  if (const auto repeated = find_repeated_line(logs, absent, is_stopping)) {
    // Beside a failed call, the routine of a sound node would only split one cause by the settings of the run. What
    // another follower logs has nothing to do with one that lags.
    const bool is_of_stuck_node = std::ranges::find(logs, repeated->node, &StallLog::node)->is_stuck;
    const auto role = evidence.leads.find(repeated->node);
    const bool is_of_other_follower = is_lag(stall) && role != evidence.leads.end() && !role->second;
    if (is_of_stuck_node || (!is_of_other_follower && (!harmed || reports_trouble(repeated->line))))
      evidence.repeated_line = mask_logged_secrets(repeated->line, *declared_secrets());
    stall.detail =
        fmt::format("Meanwhile {} logged {} times: {}", repeated->node, repeated->count, clip(repeated->line, 300));
  }
  stall.cause = stall_cause(stall, evidence);
  if (!harmed) return stall;
  // Such a node often logs nothing, and would share its cause with every other silent stall.
  stall.cause.insert(std::min(stall.cause.find(';'), stall.cause.size()), " after a failed disk call");
  if (stall.kind == SystemEvent::Kind::restart_failed) return stall;
  const NodeName& name = cluster_.places[*harmed].name;
  if (stall.detail.empty()) {
    LogFollower& log = *nodes_[*harmed].log;
    const NodeDaemon& daemon = *cluster_.nodes[*harmed].daemon;
    stall.detail = halt_hint(name, log_between(daemon, log.size_at(healthy_until_), log.size_at(Instant::max())));
  } else {
    stall.detail.insert(0, halt_hint(name, "") + " ");
  }
  return stall;
}

// All members count, since a follower may be stuck because its leader has lost a thread.
std::string Supervisor::describe_dead_threads(bool includes_earlier_processes,
                                              const std::function<bool()>& is_stopping) {
  std::map<std::string, std::vector<NodeName>> nodes_by_death;
  for (const std::size_t node : cluster_.members()) {
    if (is_stopping()) break;
    const NodeDaemon& daemon = *cluster_.nodes[node].daemon;
    const std::uint64_t start = nodes_[node].log_start;
    std::string exception = dead_thread_between(daemon, start, nodes_[node].log->size_at(Instant::max()));
    const bool looks_back = exception.empty() && includes_earlier_processes;
    if (looks_back) exception = dead_thread_between(daemon, 0, start);
    if (exception.empty()) continue;
    const std::string death = (looks_back ? "died before a restart: " : "died: ") + exception;
    nodes_by_death[death].push_back(cluster_.places[node].name);
  }
  std::string text;
  for (const auto& [death, names] : nodes_by_death)
    append_sentence(text, fmt::format("A thread or task of {} {}.", fmt::join(names, ", "), death));
  return text;
}

Result<std::vector<std::string>> Supervisor::ask_for_stacks(std::size_t node,
                                                            const std::function<bool()>& is_stopping) {
  const NodeDaemon& daemon = *cluster_.nodes[node].daemon;
  const std::uint64_t log_end = nodes_[node].log->size_at(Instant::max());
  if (!cluster_.options.stacks_command) {
    if (are_local()) return dump_threads(daemon, log_end, is_stopping);
    return Error::environment("it runs in a container or on another machine");
  }
  const pid_t pid = cluster_.nodes[node].pid();
  NodeSpec command = cluster_.options.stacks_command(cluster_.places[node], are_local() ? server_of(pid) : pid);
  DaemonSpec spec = daemon.spec();
  spec.command = std::move(command.command);
  spec.environment = std::move(command.environment);
  Result<std::string> output = std::string();
  cluster_.wait_unlocked([&] {
    const std::jthread watcher([&](const std::stop_token& is_over) {
      while (!is_over.stop_requested() && !is_stopping()) std::this_thread::sleep_for(std::chrono::milliseconds(20));
      if (is_stopping()) cluster_.machines->stop_waiting();
    });
    output = cluster_.machines->run(spec);
  });
  if (!output) return Error::environment(output.error().message, "check [node] stacks");
  // A command that sends a signal prints nothing itself.
  return output.value().empty() ? await_dump(daemon, log_end, is_stopping) : plain_lines(output.value());
}

std::vector<std::string> Supervisor::stacks_of(std::size_t node, EqualStacks& equal,
                                               const std::function<bool()>& is_stopping) {
  constexpr std::size_t most_lines = 400, widest = 300;
  const NodeName& name = cluster_.places[node].name;
  auto dump = ask_for_stacks(node, is_stopping);
  if (!dump && is_stopping()) return {"No stacks of " + name + ": the run was interrupted."};
  if (!dump)
    return {"No stacks of " + name + ": " +
            with_remedy(dump.error(), "name a command that prints them in [node] stacks")};
  dump = equal.fold(name, dump.value());
  std::vector<std::string> lines{"Stacks of " + name + ":"};
  for (std::size_t i = 0; i < std::min(dump.value().size(), most_lines); ++i)
    lines.push_back(clip(dump.value()[i], widest));
  if (dump.value().size() > most_lines)
    lines.push_back(fmt::format("({} more lines)", dump.value().size() - most_lines));
  return lines;
}

void Supervisor::examine_stuck_nodes(std::vector<SystemEvent> failures, const std::function<bool()>& is_stopping) {
  const bool wants_stacks = !std::exchange(has_examined_, true);
  // The history may have the same lag already, but without the cause that was read while it lasted.
  if (lag_) std::erase_if(failures, is_lag);
  if (lag_) failures.push_back(*std::exchange(lag_, std::nullopt));
  const auto runs = [this](std::size_t node) { return cluster_.nodes[node].state() == State::running; };
  std::erase_if(failures, [](const SystemEvent& event) {
    // The failed restart of a daemon that ended has the cause of that exit.
    const bool hangs = event.kind == SystemEvent::Kind::restart_failed && event.cause.empty();
    return !event.is_finding() || !(hangs || event.kind == SystemEvent::Kind::stalled || is_lag(event));
  });
  if (failures.empty()) return;
  // A dump may end a daemon, and its peers may fail in turn. None of that is a finding.
  for (std::size_t node = 0; node < nodes_.size(); ++node) dismiss(node);
  cluster_.note_exits();
  for (ClusterNode& node : cluster_.nodes) node.noted_exit = node.pid();
  for (SystemEvent& event : failures) {
    // An event with a cause was found earlier in the run, and a fault may have restarted its nodes since.
    const bool is_earlier = !event.cause.empty();
    if (!is_earlier) event = with_stall_cause(std::move(event), is_stopping);
    if (event.kind != SystemEvent::Kind::restart_failed)
      append_sentence(event.detail, describe_dead_threads(is_earlier, is_stopping));
  }
  std::map<std::size_t, std::vector<std::string>> stacks;
  EqualStacks equal;
  for (SystemEvent& event : failures) {
    // The stuck nodes come first. The others follow, since a follower may be stuck because of its leader.
    Indices order = cluster_.members();
    const auto others = std::ranges::stable_partition(
        order, [&](std::size_t node) { return std::ranges::count(event.nodes, cluster_.places[node].name) > 0; });
    if (event.kind == SystemEvent::Kind::restart_failed) order.erase(others.begin(), others.end());
    for (const std::size_t node : order) {
      if (wants_stacks && !stacks.contains(node) && runs(node) && !cluster_.stopping && !is_stopping())
        stacks[node] = stacks_of(node, equal, is_stopping);
      event.stack.insert(event.stack.end(), stacks[node].begin(), stacks[node].end());
    }
    event.time = steady_now();
    record(std::move(event));
  }
}

}  // namespace faultline::live
