#include "systemd.hpp"

#include <algorithm>
#include <cstring>
#include <thread>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <faultline/live/daemon.hpp>

#include "adapters/live/local/spawn.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "history/base/phrases.hpp"

namespace faultline::live::agent {
namespace {

std::string unit_property(const std::string& unit, const char* name) {
  const auto shown = run_checked({"systemctl", "show", "--value", "--property", name, "--", unit}, "", "");
  return shown ? shown.value().substr(0, shown.value().find('\n')) : "";
}

DaemonExit logged_exit(const UnitInvocation& invocation) {
  const auto logged =
      run_checked({"journalctl", "--quiet", "--output=json", "_PID=1", "INVOCATION_ID=" + invocation.id}, "", "");
  for (const std::string& line : split(logged ? logged.value() : "", '\n')) {
    const auto entry = nlohmann::json::parse(line, nullptr, false);
    if (!entry.is_object()) continue;
    // A job that begins before the exit has caused it. One that has a result may be the restart after a crash.
    const std::string job = entry.value("JOB_TYPE", "");
    if ((job == "stop" || job == "restart") && !entry.contains("JOB_RESULT"))
      return {"was stopped through systemd", true};
    if (entry.value("COMMAND", "") != "ExecStart" || !entry.contains("EXIT_STATUS")) continue;
    const int status = std::stoi(entry.value("EXIT_STATUS", "0"));
    if (entry.value("EXIT_CODE", "") == "exited") return {fmt::format("exited with status {}", status)};
    return {fmt::format("{}({})", end_by_signal(status), ::strsignal(status))};
  }
  return {};
}

}  // namespace

std::string service_of_process(pid_t pid) {
  for (const std::string& line : split(read_proc(fmt::format("/proc/{}/cgroup", pid)), '\n')) {
    const bool is_of_systemd = line.starts_with("0::") || line.find(":name=systemd:") != std::string::npos;
    if (is_of_systemd && line.ends_with(".service")) return line.substr(line.rfind('/') + 1);
  }
  return {};
}

UnitInvocation invocation_of(pid_t server) {
  const std::string unit = service_of_process(server);
  if (unit.empty() || unit.find('\'') != std::string::npos) return {};
  std::vector<pid_t> related = family_of(server);
  for (auto stat = read_stat(server); stat && stat->parent > 1; stat = read_stat(stat->parent))
    related.push_back(stat->parent);
  const std::string main = unit_property(unit, "MainPID");
  const auto is_main = [&](pid_t pid) { return std::to_string(pid) == main; };
  const auto is_bystander = [&](pid_t pid) {
    return std::ranges::count(related, pid) == 0 && service_of_process(pid) == unit;
  };
  // A script may stand between the unit and its server.
  const bool is_wrapped = std::ranges::any_of(related, is_main) && std::ranges::none_of(all_processes(), is_bystander);
  if (!is_main(server) && !is_wrapped) return {};
  return {unit, unit_property(unit, "InvocationID")};
}

std::vector<std::string> units_bound_to(const std::string& unit) {
  std::vector<std::string> bound = split(unit.empty() ? "" : unit_property(unit, "BoundBy"), ' ');
  std::erase_if(bound,
                [](const std::string& one) { return one.empty() || unit_property(one, "ActiveState") != "active"; });
  return bound;
}

void reset_start_limit(const std::string& unit) {
  if (!unit.empty()) (void)run_command({"systemctl", "reset-failed", "--", unit}, "", "").ok();
}

DaemonExit exit_of(const UnitInvocation& invocation) {
  // systemd does not log an exit that it counts as a success, so this cannot wait until there is an entry.
  constexpr int looks = 4;
  DaemonExit exit;
  for (int look = 0; look < looks && exit.how.empty(); ++look) {
    std::this_thread::sleep_for(look * std::chrono::milliseconds(100));
    (void)run_command({"journalctl", "--sync"}, "", "").ok();
    exit = logged_exit(invocation);
  }
  return exit;
}

std::string journal_command(const std::string& unit, std::chrono::system_clock::time_point since,
                            const std::vector<ProcessIdentity>& processes) {
  std::string command =
      fmt::format("exec journalctl --quiet --all --no-tail --output=cat --since=@{} '_SYSTEMD_UNIT={}'",
                  std::chrono::system_clock::to_time_t(since), unit);
  for (const ProcessIdentity& process : processes) command += fmt::format(" _PID={}", process.pid);
  return processes.empty() ? command : command + " --follow";
}

}  // namespace faultline::live::agent
