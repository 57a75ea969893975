#include <unistd.h>
#include <csignal>
#include <thread>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/live/leftovers/signals.hpp"
#include "adapters/live/local/ports.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "service/saved_state.hpp"
#include "service/sockets.hpp"
#include "takeover/checks.hpp"
#include "takeover/data_directory.hpp"
#include "takeover/peer_barrier.hpp"
#include "tenancy.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

Result<void> write_tenancy(const Json& service, const fs::path& folder) {
  return save_text(folder / "tenancy", service.dump());
}

Json read_tenancy(const fs::path& folder) { return load_state(folder / "tenancy"); }

// An empty file. Once it exists, no process uses the copy, and the run never installs another.
fs::path moved_out_marker(const fs::path& folder) { return folder / "moved-out"; }

fs::path data_of(const Json& service) {
  const fs::path data = fs::weakly_canonical(service.value("data", ""));
  return data.has_filename() ? data : data.parent_path();
}

bool is_set_aside(const Json& service) {
  return service.value("takes_over", false) && DataDirectory(data_of(service)).is_set_aside();
}

std::vector<Endpoint> ports_of(const Json& service) {
  std::vector<Endpoint> ports;
  for (const Json& port : service.at("ports"))
    ports.push_back({service.value("address", ""), port.get<std::uint16_t>()});
  return ports;
}

bool writes_in(pid_t pid, const fs::path& data) {
  return std::ranges::any_of(files_open_in(pid), [&](const OpenFile& file) {
    return file.is_written && file.target.starts_with((data / "").string());
  });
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

// Gives a process that is ending five seconds.
std::string lasting_occupant(const Json& service) {
  std::string who;
  for (int tries = 0; tries < 50 && !(who = occupant(service, {})).empty(); ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  return who;
}

DaemonSpec commands_of(const Json& service, const fs::path& log) {
  const auto environment = service.at("environment").get<std::map<std::string, std::string>>();
  return {.name = environment.at("FAULTLINE_NODE"), .environment = environment, .log_file = log};
}

Result<void> run_its(const Json& service, const char* what, const fs::path& log) {
  const auto ran =
      run_outside_session(service.value(what, ""), commands_of(service, log).environment, log, std::chrono::minutes(2));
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
  return Survey{!daemon.empty(), peers_of(daemon, service.at("ports").get<std::vector<std::uint16_t>>()),
                daemon.empty() ? "" : invocation_of(daemon.front().pid).unit};
}

// A supervisor may have started the service just before its data was blocked.
Result<void> check_still_stopped(const Json& service) {
  const std::string who = occupant(service, {});
  if (who.empty()) return {};
  return Error::environment("after the service was stopped, " + who, "correct `stop` in the inventory");
}

void run_teardown(const Json& service, const fs::path& folder, HealedLeftovers& report) {
  if (service.value("teardown", "").empty()) return;
  if (const auto ran = run_its(service, "teardown", folder / "logs/teardown.log"); !ran)
    report.remaining.push_back(ran.error().message);
}

Result<void> withdraw_copy(const Json& service, const fs::path& folder, HealedLeftovers& report) {
  const DataDirectory data(data_of(service));
  const bool has_rebooted = has_rebooted_since(service);
  if (const std::string who = has_rebooted ? occupant(service, {}) : lasting_occupant(service); !who.empty())
    return Error::environment(fmt::format("{}the service runs on the copy ({}); stop it there",
                                          has_rebooted ? "the host has rebooted, and " : "", who));
  if (!has_rebooted && !data.is_blocked()) run_teardown(service, folder, report);
  if (auto withdrawn = data.withdraw_copy(); !withdrawn) return withdrawn;
  if (auto stopped = check_still_stopped(service); !stopped) return stopped;
  // After a reboot, the copy may have served real clients for days.
  if (has_rebooted && fs::is_directory(data.copy())) {
    const std::string kept = data.copy().string() + "-" + folder.filename().string();
    fs::rename(data.copy(), kept);
    report.done.push_back("kept the copy as " + kept + ", since clients may have used it after the reboot");
  }
  if (auto removed = remove_tree(data.copy()); !removed) report.remaining.push_back(removed.error().message);
  return save_text(moved_out_marker(folder), "");
}

void remove_made_directories(const Json& service) {
  if (service.value("ours", false) && service.at("made").size() > 1)
    (void)remove_tree(data_of(service).parent_path()).ok();  // named for the run
  for (const Json& made : service.at("made")) ::rmdir(made.get<std::string>().c_str());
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
  const DataDirectory data(data_of(service));
  if (fs::exists(data.original()))
    return Error::environment(
        data.original().string() + " holds the data from before an earlier run",
        "stop the service on every host, and then put it in the place of " + data.path().string());
  if (fs::exists(data.copy()))
    return Error::environment(data.copy().string() + " holds the copy of an earlier run", "remove it");
  fs::path existing = data_of(service);
  while (!fs::exists(existing)) existing = existing.parent_path();
  if (fs::space(existing).available < least_room)
    return Error::environment("its disk is full at " + existing.string(), "free disk space on the node");
  const bool is_takeover = service.value("takes_over", false);
  const auto running =
      is_takeover ? Deployment(*deployment_of(service, folder), {}, nullptr).find() : std::vector<ProcessIdentity>();
  const std::string stranger = occupant(service, running);
  if (stranger.empty()) return is_takeover ? survey_takeover(service, running) : Survey();
  if (is_takeover)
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
  const fs::path data = data_of(service);
  service.update({{"data", data.string()}, {"ran", runs}, {"unit", found.value().unit}, {"made", Json::array()}});
  service.update(boot_fields());
  for (fs::path missing = data; !fs::exists(missing); missing = missing.parent_path())
    service["made"].push_back(missing.string());
  if (auto written = write_tenancy(service, folder); !written || !service.value("takes_over", false)) return written;
  if (auto stopped = runs ? stop_deployment(service, folder) : Result<void>(); !stopped) return stopped;
  if (auto stopped = check_still_stopped(service); !stopped) return stopped;
  fs::create_directories(data);
  const auto blocked = DataDirectory(data).set_aside();
  return blocked ? check_still_stopped(service) : blocked;
}

bool takes_over(const fs::path& folder) { return read_tenancy(folder).value("takes_over", false); }

Result<void> install_copy(const fs::path& folder) {
  return takes_over(folder) ? DataDirectory(data_of(read_tenancy(folder))).install_copy() : Result<void>();
}

void stop_service(const fs::path& folder, HealedLeftovers& report) {
  const Json service = read_tenancy(folder);
  const auto deployment = deployment_of(service, folder);
  if (!deployment || has_rebooted_since(service)) return;
  if (takes_over(folder) && data_state(folder) != DataState::copy) return;
  if (auto stopped = stop_deployment(service, folder); !stopped)
    report.done.emplace_back("the stop command did not end the daemon");
  const ProcessFamily started{.mark = fmt::format("{}={}", deployment_variable, deployment->mark)};
  for (const pid_t pid : processes_with_environment(started.mark)) signal_member(started, pid, SIGKILL);
}

void move_out(const fs::path& folder, HealedLeftovers& report) {
  const Json service = read_tenancy(folder);
  if (service.empty() || data_state(folder) == DataState::blocked) return;
  if (is_set_aside(service)) {
    if (const auto withdrawn = withdraw_copy(service, folder, report); !withdrawn)
      report.remaining.push_back(withdrawn.error().message);
    return;
  }
  // Since a reboot anybody may have used what is there.
  if (has_rebooted_since(service)) return;
  // This node has its original data, so no node has a copy.
  if (takes_over(folder)) return restore_service(folder, report);
  if (const std::string who = service.value("ours", false) ? "" : lasting_occupant(service); !who.empty())
    return report.remaining.push_back("the daemon is not stopped: " + who);
  run_teardown(service, folder, report);
  remove_made_directories(service);
  fs::remove(folder / "tenancy");
}

void restore_service(const fs::path& folder, HealedLeftovers& report) {
  const Json service = read_tenancy(folder);
  if (!takes_over(folder) || data_state(folder) == DataState::copy) return;
  const DataDirectory data(data_of(service));
  const bool was_set_aside = data.is_set_aside();
  if (const auto restored = data.restore(); !restored) return report.remaining.push_back(restored.error().message);
  if (was_set_aside) report.done.push_back("put the data in " + data.path().string() + " back");
  remove_made_directories(service);
  // A process in await_blocked_peers() needs a moment to free the peer port.
  if (service.value("ran", false) && lasting_occupant(service).empty()) {
    fs::current_path("/");
    reset_start_limit(service.value("unit", ""));
    if (const auto ran = run_its(service, "start", "/dev/null"); !ran)
      return report.remaining.push_back("the service stays stopped: " + ran.error().message);
    report.done.emplace_back("started the service again");
  }
  fs::remove(folder / "tenancy");
}

DataState data_state(const fs::path& folder) {
  const Json service = read_tenancy(folder);
  if (!is_set_aside(service)) return DataState::original;
  const bool is_blocked = fs::exists(moved_out_marker(folder)) && DataDirectory(data_of(service)).is_blocked();
  return is_blocked ? DataState::blocked : DataState::copy;
}

Json with_data_state(const HealedLeftovers& report, const fs::path& folder) {
  Json reply{{"done", report.done}, {"remaining", report.remaining}, {"data", data_state(folder)}};
  if (const Json service = read_tenancy(folder); is_set_aside(service)) {
    reply["original"] = DataDirectory(data_of(service)).original().string();
    // Unlike `peers`, this is also in what version 0.6.0 has saved.
    reply["nodes"] = std::ranges::count(service.at("environment").value("FAULTLINE_PEERS", ""), '=');
  }
  return reply;
}

bool await_blocked_peers(const fs::path& folder) {
  const Json service = read_tenancy(folder);
  const auto until = steady_now() + std::chrono::minutes(10);
  const auto may_wait = [&] { return steady_now() < until && data_state(folder) == DataState::blocked; };
  if (!may_wait()) return false;
  PeerBarrier barrier{service.at("run"), service.at("environment").at("FAULTLINE_NODE"), {}};
  for (const Json& peer : service.at("peers")) barrier.peer_ports[peer.at(0)] = {peer.at(1), peer.at(2)};
  return await_peers(barrier, may_wait);
}

}  // namespace faultline::live::agent
