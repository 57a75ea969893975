#include "container.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <thread>

#include <fmt/format.h>

#include "adapters/live/local/spawn.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "history/base/phrases.hpp"
#include "systemd.hpp"

namespace faultline::live::agent {
namespace {

// The cgroup is "docker-ID.scope" or "docker/ID", depending on the driver, and "libpod-ID" for Podman.
std::optional<HostContainer> named_by_cgroup(pid_t pid) {
  constexpr std::size_t id_size = 64;
  const std::string cgroups = read_proc(fmt::format("/proc/{}/cgroup", pid));
  for (const auto& [prefix, runtime] : {std::pair("docker-", "docker"), {"docker/", "docker"}, {"libpod-", "podman"}}) {
    const std::size_t at = cgroups.rfind(prefix);
    const std::string id = at == std::string::npos ? "" : cgroups.substr(at + std::strlen(prefix), id_size);
    if (id.size() == id_size && id.find_first_not_of("0123456789abcdef") == std::string::npos)
      return HostContainer{.runtime = runtime, .id = id};
  }
  return std::nullopt;
}

}  // namespace

std::optional<HostContainer> container_of(pid_t server) {
  auto container = named_by_cgroup(server);
  // The whole host may be a container.
  if (!container || named_by_cgroup(::getpid()).value_or(HostContainer()).id == container->id) return std::nullopt;
  const auto inspected = run_checked(
      {container->runtime, "inspect", "--format={{.Name}} {{.HostConfig.RestartPolicy.Name}}", container->id}, "", "");
  if (!inspected) return std::nullopt;
  std::string policy;
  std::istringstream(inspected.value()) >> container->name >> policy;
  if (container->name.starts_with('/')) container->name.erase(0, 1);
  container->has_restart_policy = !policy.empty() && policy != "no";
  return container;
}

std::string HostContainer::log_command(std::chrono::system_clock::time_point since) const {
  return fmt::format("exec {} logs --follow --since {} {}", runtime, std::chrono::system_clock::to_time_t(since), id);
}

std::string HostContainer::exit_command() const {
  return "exec '" + join(exit_events_command(runtime, id), "' '") + "'";
}

std::string HostContainer::running_unit() const {
  for (const pid_t pid : all_processes()) {
    const std::vector<std::string> words = split(read_proc(fmt::format("/proc/{}/cmdline", pid)), '\0');
    const auto has = [&](const std::string& word) { return std::ranges::count(words, word) > 0; };
    const bool is_client = !words.empty() && words.front().ends_with(runtime) && (has("run") || has("start"));
    if (is_client && (has(name) || has("--name=" + name))) return service_of_process(pid);
  }
  return {};
}

DaemonExit exit_written_to(const std::filesystem::path& file, OomWatch& oom_watch) {
  for (const Instant until = steady_now() + std::chrono::seconds(5); steady_now() < until;) {
    std::ifstream events(file);
    bool has_oom_event = false;
    for (std::string word; events >> word; has_oom_event = has_oom_event || word == oom_event) {
      if (int status = 0; std::istringstream(word) >> status)
        return exit_of_container(status, has_oom_event || oom_watch.has_seen_kill());
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return {};
}

}  // namespace faultline::live::agent
