#include "member.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <thread>

#include <fmt/format.h>

#include "adapters/live/clock/seccomp.hpp"
#include "adapters/live/local/ports.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "saved_state.hpp"
#include "sockets.hpp"

namespace faultline::live::agent {
namespace {

constexpr const char* killed_member_file = "killed-member";
constexpr const char* published_port_remedy =
    "for a container's published port, use --via docker or --via podman; behind a proxy, use --actions-file";

std::string program_name_of(pid_t pid) {
  const std::string name = read_proc(fmt::format("/proc/{}/comm", pid));
  return name.substr(0, name.find('\n'));
}

bool forwards_ports(pid_t pid) {
  constexpr auto forwarders =
      std::to_array<std::string_view>({"docker-proxy", "dockerd", "rootless", "conmon", "pasta", "slirp4netns", "socat",
                                       "haproxy", "nginx", "envoy", "stunnel", "ssh", "systemd-socket-"});
  const std::string name = program_name_of(pid);
  return std::ranges::any_of(forwarders, [&](std::string_view known) { return name.starts_with(known); });
}

// k3s has the API server within its own process.
bool is_api_server(pid_t pid) {
  const std::string name = program_name_of(pid);
  return name == "kube-apiserver" || name == "k3s-server";
}

// The harness may know the host by an address that NAT translates, as in a cloud.
Endpoint as_local_endpoint(const Endpoint& client) {
  if (own_addresses().contains(client.host)) return client;
  Endpoint local{"127.0.0.1", client.port};
  for (const SocketEntry& socket : all_sockets()) {
    const bool is_outward = !socket.is_on_all_addresses() && !socket.local.host.starts_with("127.");
    if (socket.listens && !socket.is_udp && socket.local.port == client.port && is_outward) local = socket.local;
  }
  return local;
}

}  // namespace

Member::Member(Options options, Leftovers& journal)
    : Deployment({.ports = {options.client}, .mark = options.folder.filename()}, options.spec, &journal),
      options_(std::move(options)) {}

Result<std::unique_ptr<Member>> Member::locate(Options options, Leftovers& journal) {
  options.client = as_local_endpoint(options.client);
  const std::uint16_t port = options.client.port;
  std::unique_ptr<Member> member(new Member(std::move(options), journal));
  const std::vector<ProcessIdentity> found = member->find();
  if (found.empty())
    return Error::environment(
        fmt::format("no process of this host listens on port {}", port),
        fmt::format("check that the login leads to the member's host; {}", published_port_remedy));
  if (const pid_t pid = found.front().pid; forwards_ports(pid))
    return Error::environment(fmt::format("port {} belongs to {}, which only forwards it", port, process_text(pid)),
                              published_port_remedy);
  member->adopt();
  member->observe();
  return member;
}

MemberSurvey Member::survey() const {
  const pid_t pid = identity().pid;
  MemberSurvey seen{.pid = pid, .program = program_name_of(pid), .unit = unit(), .addresses = own_addresses()};
  seen.has_control_plane = std::ranges::any_of(all_processes(), is_api_server);
  if (const auto& host_container = container()) {
    seen.container = host_container->name;
    if (host_container->has_restart_policy) seen.second_supervisor = host_container->running_unit();
  }
  if (const auto harmless = clock::require_harmless_filters(pid); !harmless)
    seen.clock_error = harmless.error().message;
  seen.bound_units = units_bound_to(unit());
  const std::vector<SocketEntry> sockets = sockets_of(find());
  for (const SocketEntry& socket : sockets) {
    if (socket.listens) (socket.is_udp ? seen.udp : seen.tcp).emplace(socket.local.host, socket.local.port);
  }
  for (const SocketEntry& socket : sockets) {
    const bool is_incoming = std::ranges::count(seen.tcp, socket.local.port, &MemberSurvey::Socket::second) > 0;
    if (socket.is_established && !is_incoming)
      seen.outgoing.insert({socket.local.host, {socket.remote.host, socket.remote.port}});
  }
  return seen;
}

std::set<std::uint16_t> Member::caller_ports() const {
  const std::vector<SocketEntry> own = sockets_of(find());
  std::set<std::uint16_t> ports;
  // A connection that the server has yet to accept is not among its own sockets.
  for (const SocketEntry& socket : all_sockets()) {
    const auto accepts_it = [&](const SocketEntry& listener) {
      return listener.listens && listener.local.port == socket.local.port &&
             (listener.is_on_all_addresses() || listener.local == socket.local);
    };
    if (socket.local.port == options_.client.port && std::ranges::any_of(own, accepts_it))
      ports.insert(socket.remote.port);
  }
  return ports;
}

Result<std::string> Member::relay(const std::string& bytes, bool is_new_connection) {
  constexpr int moment_ms = 10;
  const Error ended = Error::environment("the member has closed the connection");
  if (is_new_connection) relayed_ = connect_to(options_.client, std::chrono::seconds(2));
  if (!bytes.empty() && ::send(relayed_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) != std::ssize(bytes))
    return ended;
  pollfd readable{.fd = relayed_.get(), .events = POLLIN};
  if (relayed_ && ::poll(&readable, 1, moment_ms) <= 0) return std::string();
  std::array<char, 1 << 14> received{};
  const auto size = ::recv(relayed_.get(), received.data(), received.size(), 0);
  if (size <= 0) return ended;
  return std::string(received.data(), static_cast<std::size_t>(size));
}

Result<void> Member::kill() {
  if (options_.start.empty() && unit().empty()) return Error::environment("nothing would start the member again");
  nlohmann::json killed{{"host", options_.client.host},
                        {"port", options_.client.port},
                        {"unit", unit()},
                        {"start", options_.start},
                        {"environment", options_.spec.environment}};
  killed.update(boot_fields());
  if (auto saved = save_text(options_.folder / killed_member_file, killed.dump()); !saved) return saved;
  is_kept_down_ = true;
  return Deployment::kill();
}

void Member::hold_down() {
  if (is_kept_down_) Deployment::hold_down();
}

Result<void> Member::start(const Launch&) {
  constexpr auto listen_limit = std::chrono::seconds(25);
  if (state() != State::down) return {};
  const bool was_killed = std::exchange(is_kept_down_, false);
  if (auto resumed = resume(); !resumed) return resumed;
  if (auto revived = revive_member(options_.folder); !revived) return revived.error();
  for (const auto until = steady_now() + listen_limit; was_killed && find().empty() && steady_now() < until;)
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  if (find().empty())
    return Error::environment(
        was_killed ? fmt::format("the member does not listen {} after it was started", to_text(listen_limit))
                   : "the member is down, and faultline did not stop it");
  adopt();
  return {};
}

Result<void> Member::stop(Duration) { return is_kept_down_ ? start({}) : resume(); }

Result<bool> revive_member(const std::filesystem::path& folder) {
  const nlohmann::json killed = load_state(folder / killed_member_file);
  if (killed.empty() || has_rebooted_since(killed)) return false;
  const bool is_down = listeners_at({killed.at("host"), killed.at("port")}).empty();
  if (is_down) {
    reset_start_limit(killed.at("unit"));
    auto environment = killed.at("environment").get<std::map<std::string, std::string>>();
    environment.insert({{"member_unit", killed.at("unit")}, {"member_start", killed.at("start")}});
    // The user's command may be the server itself, which has to outlive the agent.
    const char* const command = killed.at("start") == "" ? R"(systemctl start --no-block -- "$member_unit")"
                                                         : R"(cd / && setsid -f sh -c "$member_start" >/dev/null 2>&1)";
    const auto ran = run_outside_session(command, environment, folder / "logs/daemon.log", std::chrono::seconds(20));
    if (!ran || ran.value().status != 0)
      return Error::environment("the killed member could not be started: " +
                                (ran ? ran.value().output : ran.error().message));
  }
  std::filesystem::remove(folder / killed_member_file);
  return is_down;
}

}  // namespace faultline::live::agent
