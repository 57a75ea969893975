#include <fcntl.h>
#include <unistd.h>
#include <csignal>
#include <fstream>
#include <thread>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/live/leftovers/signals.hpp"
#include "adapters/live/local/ports.hpp"
#include "adapters/live/local/procfs.hpp"
#include "adapters/live/local/spawn.hpp"
#include "takeover/checks.hpp"
#include "tenancy.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

Result<void> write_tenancy(const Json& service, const fs::path& folder) {
  const std::string text = service.dump(), file = folder / "tenancy", fresh = file + ".new";
  const Descriptor out(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (out && ::write(out.get(), text.data(), text.size()) == std::ssize(text) && ::fsync(out.get()) == 0 &&
      ::rename(fresh.c_str(), file.c_str()) == 0)
    return {};
  return Error::environment("cannot write " + file + ": " + errno_text(errno), "free disk space on the node");
}

Json read_tenancy(const fs::path& folder) {
  const Json service = Json::parse(read_proc(folder / "tenancy"), nullptr, false);
  return service.is_object() ? service : Json::object();
}

fs::path data_of(const Json& service) {
  const fs::path data = fs::weakly_canonical(service.value("data", ""));
  return data.has_filename() ? data : data.parent_path();
}
fs::path original_of(const Json& service) { return data_of(service) += ".before-faultline"; }

std::vector<Endpoint> ports_of(const Json& service) {
  std::vector<Endpoint> ports;
  for (const Json& port : service.at("ports"))
    ports.push_back({service.value("address", ""), port.get<std::uint16_t>()});
  return ports;
}

bool writes_in(pid_t pid, const fs::path& data) {
  std::error_code error, gone;
  for (fs::directory_iterator at(fmt::format("/proc/{}/fd", pid), error), end; !error && at != end;
       at.increment(error)) {
    if (fs::read_symlink(*at, gone).string().starts_with((data / "").string()) &&
        (at->symlink_status(gone).permissions() & fs::perms::owner_write) != fs::perms::none)
      return true;
  }
  return false;
}

// Of a process that has its ports or data and is none of these, a sentence; else nothing.
std::string occupant(const Json& service, const std::vector<ProcessIdentity>& known) {
  std::vector<pid_t> others = all_processes();
  std::erase_if(others, [&](pid_t pid) { return std::ranges::count(known, pid, &ProcessIdentity::pid) > 0; });
  for (const Endpoint& port : ports_of(service)) {
    if (listen_at(port) || errno != EADDRINUSE) continue;
    const auto holder = std::ranges::find_if(others, [&](pid_t pid) { return holds_port(pid, port); });
    if (holder != others.end() || known.empty())
      return (holder == others.end() ? "something" : process_text(*holder)) + " listens on " + port.to_string();
  }
  const fs::path data = data_of(service);
  const auto writer = std::ranges::find_if(others, [&](pid_t pid) { return writes_in(pid, data); });
  return writer == others.end() ? "" : process_text(*writer) + " writes in " + data.string();
}

DaemonSpec commands_of(const Json& service, const fs::path& log) {
  const auto environment = service.at("environment").get<std::map<std::string, std::string>>();
  return {.name = environment.at("FAULTLINE_NODE"), .environment = environment, .log_file = log};
}

Result<void> run_its(const Json& service, const char* what, const fs::path& log) {
  const auto ran =
      run_shell(service.value(what, ""), commands_of(service, log).environment, log, std::chrono::minutes(2));
  if (!ran) return ran.error();
  return ran.value().status == 0
             ? Result<void>()
             : Error::environment(fmt::format("the {} command failed with status {}", what, ran.value().status));
}

Result<void> stop_deployment(const Json& service, const fs::path& folder) {
  return Deployment(*deployment_of(service, folder), commands_of(service, folder / "logs/daemon.log"), nullptr)
      .stop(std::chrono::seconds(10));
}

Result<Survey> survey_takeover(const Json& service, const std::vector<ProcessIdentity>& daemon) {
  const fs::path data = data_of(service);
  if (auto copyable = check_data_can_be_copied(data); !copyable) return copyable.error();
  if (daemon.empty() && fs::exists(data) && !fs::is_empty(data))
    return Error::environment("the service has data in " + data.string() +
                                  " but does not run, so its members and its open files cannot be checked",
                              "start it, or test without takes-over on an empty data-directory");
  const auto logs = service.value("log_files", std::vector<std::string>());
  if (auto inside = check_writes_stay_inside(daemon, data, {logs.begin(), logs.end()}); !inside) return inside.error();
  return Survey{!daemon.empty(), peers_of(daemon, service.at("ports").get<std::vector<std::uint16_t>>())};
}

}  // namespace

std::optional<DeploymentSpec> deployment_of(const Json& service, const fs::path& folder) {
  const auto text = [&](const char* name) { return service.value(name, ""); };
  if (text("pid_file").empty() && text("pattern").empty()) return std::nullopt;
  return DeploymentSpec{text("start"),   text("stop"),      text("kill"),     text("pid_file"),
                        text("pattern"), ports_of(service), folder.filename()};
}

Result<Survey> survey(const Json& service, const fs::path& folder) {
  constexpr std::uintmax_t least_room = 16 << 20;
  if (fs::exists(original_of(service)))
    return Error::environment(original_of(service).string() + " holds the data from before an earlier run",
                              "stop the service, and put it in the place of " + data_of(service).string());
  fs::path existing = data_of(service);
  while (!fs::exists(existing)) existing = existing.parent_path();
  if (fs::space(existing).available < least_room)
    return Error::environment("its disk is full at " + existing.string(), "free disk space on the node");
  const bool takes_over = service.value("takes_over", false);
  const auto running =
      takes_over ? Deployment(*deployment_of(service, folder), {}, nullptr).find() : std::vector<ProcessIdentity>();
  const std::string stranger = occupant(service, running);
  if (stranger.empty()) return takes_over ? survey_takeover(service, running) : Survey();
  if (takes_over)
    return Error::environment(stranger + ", and is not the daemon that pid-file or pattern names",
                              "correct the inventory");
  return Error::environment("a service already runs: " + stranger,
                            "test it as it is with --endpoints, choose other ports, or give its `start` command and "
                            "`takes-over = true` in the inventory");
}

Result<void> move_in(Json service, const fs::path& folder) {
  const auto found = survey(service, folder);
  if (!found) return found.error();
  const bool runs = found.value().runs;
  const fs::path data = data_of(service), original = original_of(service);
  service.update({{"data", data.string()}, {"boot", boot_id()}, {"ran", runs}, {"made", Json::array()}});
  for (fs::path missing = data; !fs::exists(missing); missing = missing.parent_path())
    service["made"].push_back(missing.string());
  if (auto written = write_tenancy(service, folder); !written || !service.value("takes_over", false)) return written;
  if (auto stopped = runs ? stop_deployment(service, folder) : Result<void>(); !stopped) return stopped;
  if (const std::string who = occupant(service, {}); !who.empty())
    return Error::environment("after the service was stopped, " + who, "correct `stop` in the inventory");
  fs::create_directories(data);
  if (::rename(data.c_str(), original.c_str()) != 0)
    return Error::environment("cannot set " + data.string() + " aside: " + errno_text(errno),
                              "name a data-directory that is not a mount point");
  const auto copied = output_of(run_command({"cp", "-a", original, data}, "", "", std::chrono::minutes(10)), "cp");
  return copied ? Result<void>() : copied.error();
}

void stop_service(const fs::path& folder, HealedLeftovers& report) {
  const Json service = read_tenancy(folder);
  const auto deployment = deployment_of(service, folder);
  if (!deployment || service.value("boot", "") != boot_id() ||
      (service.value("takes_over", false) && !fs::exists(original_of(service))))
    return;
  if (auto stopped = stop_deployment(service, folder); !stopped)
    report.done.emplace_back("the stop command did not end the daemon");
  const ProcessFamily started{.mark = fmt::format("{}={}", deployment_variable, deployment->mark)};
  for (const pid_t pid : processes_with_environment(started.mark)) signal_member(started, pid, SIGKILL);
}

void move_out(const fs::path& folder, bool others_are_down, HealedLeftovers& report) {
  const Json service = read_tenancy(folder);
  if (service.empty()) return;
  const fs::path data = data_of(service), original = original_of(service);
  const std::string where = fs::exists(original) ? "; the data from before the run is in " + original.string() : "";
  // Since a reboot anybody may have used what is there.
  if (service.value("boot", "") != boot_id())
    return where.empty() ? void() : report.remaining.push_back("the node has rebooted" + where);
  std::error_code error;
  if (!service.value("takes_over", false) || fs::exists(original)) {
    std::string who;
    for (int tries = 0; !service.value("ours", false) && tries < 50 && !(who = occupant(service, {})).empty(); ++tries)
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    if (!who.empty()) return report.remaining.push_back("the daemon is not stopped: " + who + where);
    if (const auto ran = service.value("teardown", "").empty()
                             ? Result<void>()
                             : run_its(service, "teardown", folder / "logs/teardown.log");
        !ran)
      report.remaining.push_back(ran.error().message);
  }
  if (fs::exists(original)) {
    if (const auto removed = remove_tree(data); !removed)
      return report.remaining.push_back(removed.error().message + where);
    if (::rename(original.c_str(), data.c_str()) != 0) return report.remaining.push_back(errno_text(errno) + where);
    report.done.push_back("put the data in " + data.string() + " back");
  }
  if (service.value("ours", false) && service.at("made").size() > 1)
    (void)remove_tree(data.parent_path()).ok();  // named for the run
  for (const Json& made : service.at("made")) ::rmdir(made.get<std::string>().c_str());
  if (service.value("ran", false) && !others_are_down)
    std::this_thread::sleep_for(std::chrono::milliseconds(service.value("quiet_ms", 0)));
  if (service.value("ran", false) && occupant(service, {}).empty()) {
    fs::current_path("/");
    if (const auto ran = run_its(service, "start", "/dev/null"); !ran)
      return report.remaining.push_back("the service stays stopped: " + ran.error().message);
    report.done.emplace_back("started the service again");
  }
  fs::remove(folder / "tenancy", error);
}

}  // namespace faultline::live::agent
