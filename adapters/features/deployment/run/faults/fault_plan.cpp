#include "fault_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapters/features/deployment/run/commands/shell.hpp"
#include "fault_rounds.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/action.hpp"
#include "nemesis/story.hpp"

namespace faultline::runner {
namespace {

std::string sampled_fault_text(const FaultConfig& faults, const std::string& group) {
  if (group == "partition") return "cut it off from its peers";
  if (group == "pause") return "freeze it with SIGSTOP";
  if (group == "packet") return "delay, lose, duplicate or reorder the packets to and from its peers";
  if (group == "kill") return "kill it with SIGKILL, and start it again";
  if (slows_monotonic_clock(faults)) return fmt::format("run its monotonic clock at {} of its rate", slowed_rate);
  if (faults.clock_skew) return "set its wall clock back or forward by " + to_text(*faults.clock_skew);
  return "set its wall clock back by up to " + to_text(largest_default_step);
}

bool is_risky_skew(const Decision& decision) {
  const auto asked = action::read(decision.fault);
  const auto* skew = asked ? std::get_if<action::Clock>(&asked.value()) : nullptr;
  if (skew == nullptr) return false;
  const bool steps_back = skew->change == action::Clock::Change::jump && skew->by <= Duration();
  return skew->mono || !steps_back || -skew->by > largest_default_step;
}

std::string length_text(const RunConfig& config, Duration usual, Duration longest_planned) {
  return fmt::format("for {}, and at most {}", to_text(usual), to_text(longest_fault_time(config, longest_planned)));
}

// A skew that comes together with a partition lasts as long as that.
std::string length_of_group(const RunConfig& config, const std::string& group) {
  const Duration usual = usual_fault_time(config.faults, group);
  const bool joins_partition = group == "clock" && config.faults.has("partition");
  return length_text(config, usual,
                     joins_partition ? std::max(usual, usual_fault_time(config.faults, "partition")) : usual);
}

std::string route_text(const live::remote::Via& via) {
  if (via.runtime.empty()) return "over SSH";
  if (via.runtime != "kubectl") return "through " + via.runtime;
  return shown_line(fmt::format("in the namespace {} of the context {}", via.name_space, via.context));
}

std::string sidecar_text(const live::remote::Via& via) {
  const std::string image = via.image.empty() ? "" : " from the image " + shown_line(via.image);
  const char* const rights = "which runs as root with NET_ADMIN and SYS_PTRACE";
  if (via.runtime != "kubectl")
    return fmt::format("Each member gets a sidecar container{}, {}. It is removed afterwards.", image, rights);
  return fmt::format(
      "Each pod gets one ephemeral container{}, {}. It ends with the run, but stays in the pod's spec until the pod is "
      "deleted.",
      image, rights);
}

std::vector<std::string> fault_lines(const RunConfig& config, const std::string& route) {
  const FaultConfig& faults = config.faults;
  const std::string cluster = join(config.system.access.urls, ",");
  std::vector<std::string> lines;
  if (faults.schedule) {
    lines.push_back(fmt::format("Faultline will inject these faults into {}, {}:", cluster, route));
    for (const Decision& decision : faults.schedule->decisions) {
      const Duration lasts = decision.lasts.value_or(Duration());
      lines.push_back(fmt::format("  at {:g} s, {}: {}",
                                  std::chrono::duration<double>(std::get<Duration>(decision.when)).count(),
                                  length_text(config, lasts, lasts), sentence(decision.fault)));
    }
    return lines;
  }
  lines.push_back(fmt::format(
      "For {}, Faultline will do this to one member of {} at a time, {}:", to_text(config.time_limit), cluster, route));
  for (const std::string& group : faults.packages)
    lines.push_back(fmt::format("  {}: {}", length_of_group(config, group), sampled_fault_text(faults, group)));
  if (faults.packages != std::vector<std::string>{"clock"})
    lines.push_back(fmt::format(
        "Your clients will see elections, and errors from that member. The others get up to {} to take over.",
        to_text(longest_wait_for_majority(config))));
  return lines;
}

}  // namespace

std::string fault_plan(const RunConfig& config) {
  const FaultConfig& faults = config.faults;
  const live::remote::RemoteOptions hosts = deployment_of(config).hosts.value_or(live::remote::RemoteOptions());
  std::vector<std::string> lines = fault_lines(config, route_text(hosts.via));
  if (!hosts.via.runtime.empty()) lines.push_back(sidecar_text(hosts.via));
  const auto table = hosts.inventory.targets.find(hosts.target);
  if (faults.has("kill") && table != hosts.inventory.targets.end() && !table->second.start.empty())
    lines.push_back("A killed member is started as root with: " + shown_line(table->second.start));
  if (faults.packages != std::vector<std::string>{"clock"})
    lines.emplace_back(
        "RISK: a client that stays with a faulty member cannot renew its lease. A short lease may expire, with its "
        "keys.");
  if (faults.clock_skew || slows_monotonic_clock(faults) ||
      (faults.schedule && std::ranges::any_of(faults.schedule->decisions, is_risky_skew)))
    lines.emplace_back("RISK: this skew, or its end, can expire your application's leases and so delete its keys.");
  if (deployment_of(config).allows_quorum_loss)
    lines.emplace_back("RISK: the cluster may lose its quorum (--allow-quorum-loss).");
  lines.emplace_back("If Faultline or its connection ends, each host still ends a fault at its time.");
  if (faults.has("pause") || faults.has("kill"))
    lines.emplace_back(
        "RISK: a pause or a kill needs a process to undo it. On a host without systemd, killing the login's processes "
        "leaves it in force.");
  return join(lines, "\n");
}

std::string host_table(const std::vector<live::remote::MemberHost>& hosts,
                       const std::vector<live::RunningMember>& members) {
  std::vector<std::string> lines;
  for (const live::remote::MemberHost& host : hosts) {
    const bool leads = std::ranges::find(members, host.member, &live::RunningMember::name)->leads;
    std::string line = fmt::format("  {}  {}{}", host.member, host.login, host.uses_sudo ? ", sudo" : "");
    if (host.pid != 0)
      line += fmt::format("  pid {}, {}  peers use {} port {}", host.pid, host.unit.empty() ? host.program : host.unit,
                          fmt::join(host.peer_addresses, ","), fmt::join(host.peer_ports, ","));
    lines.push_back(leads ? line + "  leader" : line);
  }
  for (const live::remote::MemberHost& host : hosts) {
    if (host.liveness_limit > Duration())
      lines.push_back(fmt::format("RISK: Kubernetes restarts {} if a fault makes its liveness probe fail for about {}.",
                                  host.member, to_text(host.liveness_limit)));
    if (host.has_control_plane)
      lines.push_back(
          fmt::format("RISK: a Kubernetes API server runs beside {}. If it uses only that member, a fault there "
                      "can make the host's controller manager and scheduler lose their leases and exit.",
                      host.member));
  }
  return join(lines, "\n");
}

}  // namespace faultline::runner
