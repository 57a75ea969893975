#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include <faultline/etcd/client.hpp>
#include <faultline/etcd/revisions.hpp>
#include <faultline/etcd/target.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/live/programs.hpp>
#include <faultline/text.hpp>

#include <faultline/etcd/probe.hpp>

#include "control/daemon.hpp"
#include "control/recovery.hpp"
#include "control/users.hpp"
#include "history/base/phrases.hpp"
#include "member_comparison.hpp"
#include "releases/upgrades.hpp"
#include "settings/program_check.hpp"

namespace faultline::etcd {
namespace {

using Description = std::map<std::string, std::string>;

std::string security_text(const UserSettings& own, const live::EndpointsOptions& access) {
  std::vector<std::string> parts;
  if (own.has_client_tls && own.has_peer_tls) parts.emplace_back("TLS");
  if (own.has_client_tls != own.has_peer_tls)
    parts.emplace_back(own.has_peer_tls ? "TLS for peers" : "TLS for clients");
  if (!access.user.empty()) parts.emplace_back("authentication");
  return join(parts, " and ");
}

Description describe_etcd(const live::TargetOptions& options, const Releases& releases, const UserSettings& own,
                          const ProtocolChoice& protocol) {
  Description description = describe_versions(releases.reported());
  description.insert({{"protocol", protocol.name()},
                      {"reads", options.reads},
                      {"heartbeat interval", to_text(options.heartbeat_interval)},
                      {"election timeout", to_text(options.election_timeout)},
                      {"security", security_text(own, options.access)},
                      {"configuration file", own.file},
                      {"replaced or left out", join({own.replaced.begin(), own.replaced.end()}, ", ")}});
  std::erase_if(description, [](const auto& entry) { return entry.second.empty(); });
  for (const auto& [name, setting] : own.kept) description["etcd." + name] = setting.text;
  for (const std::string& version : releases.reported()) {
    for (const auto& [name, value] : tuning_for(options, own, Release::parse(version))) {
      std::string& settings = description["settings of " + version];
      settings += fmt::format("{}{}={}", settings.empty() ? "" : ", ", name, value);
    }
  }
  return description;
}

// The programs of upgrades lie here, also for other machines; which version those begin with only their daemons can tell.
std::shared_ptr<Releases> releases_of(const live::TargetOptions& options) {
  std::vector<std::string> programs(1);
  if (!options.machines) {
    const auto found =
        live::find_daemon(row.facts, options.binary.empty() ? std::string(row.facts.program) : options.binary);
    if (found) programs.front() = found.value();
  }
  programs.insert(programs.end(), options.upgrades.begin(), options.upgrades.end());
  return std::make_shared<Releases>(std::move(programs));
}

Result<void> follows_a_leader(const Gateway& node, Duration limit) {
  const auto status = ask_status(node, limit);
  if (!status) return status.error();
  return status.value().leader != 0 ? Result<void>() : Error::environment("it knows no leader");
}

Result<std::string> version_if_it_serves(const Gateway& node, Duration limit) {
  const auto status = ask_whether_it_serves(node, limit);
  if (!status) return status.error();
  return status.value().version;
}

bool believes_it_leads(const Gateway& node, Duration limit) {
  const auto status = ask_status(node, limit);
  return status && status.value().believes_it_leads();
}

GatewayAt gateways_of(const live::TargetOptions& options, live::Protocol protocol) {
  Gateway access;
  access.protocol = std::make_shared<ProtocolChoice>(protocol, options.objects);
  if (options.access.certificates.are_named()) access.tls = make_tls(options.access.certificates).value();
  access.key_prefix = options.access.folder_of_runs();
  if (!options.access.user.empty())
    access.login = make_login(options.access.user, options.access.password, options.access.read_password);
  return [access, machines = options.machines](const live::Endpoint& node) {
    Gateway gateway = access;
    gateway.endpoint = node;
    if (gateway.tls && !node.host.empty()) gateway.host = machines->host_name(node.host);
    return gateway;
  };
}

// On this machine, the certificates and the users are the run's own.
GatewayAt with_own_access(GatewayAt at, const std::shared_ptr<Launch>& launch,
                          const std::shared_ptr<const RunUsers>& users) {
  return [at = std::move(at), launch, users](const live::Endpoint& node) {
    Gateway gateway = at(node);
    gateway.tls = launch->certificates.client_tls();
    if (users) users->admit(gateway);
    return gateway;
  };
}

// Other machines may have data from before, and a user has rights only under a prefix.
std::string new_key_prefix(const live::TargetOptions& options) {
  if (options.machines) return options.access.folder_of_runs() + live::fresh_run_id() + "/";
  return options.access.user.empty() ? "" : options.access.folder_of_runs();
}

// Without a gate, nothing holds or stops the clients.
live::SystemControl control_of(const live::TargetOptions& options, const GatewayAt& at, const std::string& prefix,
                               const std::shared_ptr<ClientGate>& gate) {
  const auto remove_keys = [at, prefix](const live::Endpoint& node) {
    const auto deleted = delete_keys(at(node), prefix, std::chrono::seconds(5));
    return deleted ? Result<void>()
                   : Error::environment("the keys of this run remain: " + deleted.error().message,
                                        "etcdctl del --prefix " + prefix);
  };
  const auto status = [at, prefix](const live::NodePlace& node, Duration limit, bool wants_digest) {
    return ask_node_status(at(node.addresses.client), wants_digest ? std::optional(prefix) : std::nullopt, limit);
  };
  const ClientOptions shared{
      .codec = {.reads = reads_of(options.reads), .objects = options.objects, .key_prefix = prefix},
      .operation_timeout = options.operation_timeout,
      .outside = std::make_shared<Outside>(),
      .gate = gate ? gate : std::make_shared<ClientGate>(),
      .stops_when_full = gate != nullptr};
  const auto client = [shared, at](boost::asio::any_io_executor executor, const NodeName& node,
                                   const live::ClientRoute& route) {
    ClientOptions own = shared;
    own.node = node;
    own.endpoint = at(route.to);
    own.from = route.from;
    own.ports = route.ports;
    return make_client(std::move(executor), std::move(own));
  };
  const auto members = [at](const live::Endpoint& node, Duration limit) -> Result<std::vector<std::string>> {
    const auto listed = ask_members(at(node), limit);
    if (!listed) return listed.error();
    std::vector<std::string> names;
    for (const Member& member : listed.value()) names.push_back(escape_controls(member.name));
    return names;
  };
  auto actions = gateway_actions(at, prefix);
  // The others affect the whole store, and other machines may hold the user's data.
  if (options.machines) std::erase_if(actions, [](const auto& action) { return action.first != "transfer"; });
  return {.ready = [at](const live::Endpoint& node, Duration limit) { return version_if_it_serves(at(node), limit); },
          .leads = [at](const live::Endpoint& node, Duration limit) { return believes_it_leads(at(node), limit); },
          .client = client,
          .remove_keys = remove_keys,
          .members = members,
          .status = {.ask = status},
          .actions = std::move(actions)};
}

// A full database refuses every write, which would look like a stall.
std::optional<Error> lack_of_space(const ClientGate& gate, bool is_on_this_machine) {
  if (!is_on_this_machine || !gate.stop_reason()) return gate.stop_reason();
  return Error::environment("etcd's database has reached its quota, so it refuses all writes",
                            "raise etcd.quota-backend-bytes, set etcd.auto-compaction-retention, or lower --rate");
}

// Takes the user's flags out of the options, unless other machines get them as they are.
Result<UserSettings> take_settings(live::TargetOptions& options) {
  auto own = options.machines ? UserSettings() : read_user_settings(std::exchange(options.server_flags, {}));
  if (!own) return own;
  if (const auto timeouts = options.machines ? timeouts_in(options.server_flags) : own.value().timeouts) {
    options.heartbeat_interval = timeouts->heartbeat_interval;
    options.election_timeout = timeouts->election_timeout;
    options.ready_limit = std::max(options.ready_limit, 6 * options.election_timeout);
  }
  return own;
}

// Daemons that the user's own commands start cannot be told to join, and their data must not be wiped.
void add_own_procedures(live::SystemControl& system, const GatewayAt& at, const std::shared_ptr<ClientGate>& gate,
                        const std::shared_ptr<Recovery>& recovery) {
  system.procedures.learner_ready = [at](const live::NodePlace& node, Duration limit) {
    return follows_a_leader(at(node.addresses.client), limit);
  };
  system.procedures.hold_clients = std::bind_front(&ClientGate::hold, gate);
  system.procedures.catch_up = std::bind_front(&Recovery::catch_up, recovery);
  system.procedures.forced_new_cluster = std::bind_front(&Recovery::check_alone, recovery);
}

void add_status(live::StatusProbe& status, const GatewayAt& at) {
  // The term in etcd's status is that of the last entry it applied: a new leader still reports the old one.
  status.in_log = status_in_log;
  // After a snapshot, etcd reports its old applied index until the next entry. A linearizable read shows the truth.
  status.has_applied_all = [at](const live::NodePlace& node, Duration limit) {
    return ask_whether_it_serves(at(node.addresses.client), limit).ok();
  };
  status.interval = std::chrono::milliseconds(250);
}

}  // namespace

live::SystemControl gateway_control(const live::TargetOptions& options) {
  return control_of(options, gateways_of(options, live::Protocol::json), new_key_prefix(options), nullptr);
}

std::vector<SystemEvent> check_revisions(const History& history, std::string_view reads) {
  return revision_violations(history, reads_of(reads));
}

std::unique_ptr<live::Target> make_etcd_target(live::TargetOptions options) {
  const auto own = take_settings(options);
  const auto launch = std::make_shared<Launch>(own ? own.value() : UserSettings());
  const bool is_here = !options.machines;
  std::shared_ptr<const RunUsers> users;
  if (is_here && !options.access.user.empty())
    users = std::make_shared<RunUsers>(options.access.user, options.access.password);
  GatewayAt at = gateways_of(options, options.access.protocol);
  if (is_here) at = with_own_access(at, launch, users);
  const std::string prefix = new_key_prefix(options);
  const auto gate = std::make_shared<ClientGate>();
  const auto releases = releases_of(options);
  const auto roster = std::make_shared<Roster>(launch->own.has_peer_tls);
  const auto recovery = std::make_shared<Recovery>(at, roster);
  live::SystemControl system = control_of(options, at, prefix, gate);
  system.ready = [at, releases](const live::Endpoint& node, Duration limit) {
    auto version = version_if_it_serves(at(node), limit);
    if (version) releases->note_reported(version.value());
    return version;
  };
  system.status.compare = [at, prefix, roster, recovery, with_hashkv = !options.access.skips_hashkv](
                              const std::vector<live::NodePlace>& nodes, const std::function<bool()>& is_stopping) {
    std::vector<ComparedMember> members;
    members.reserve(nodes.size());
    for (const live::NodePlace& node : nodes)
      members.push_back({node.name, at(node.addresses.client), node.is_learner});
    live::ReplicaReport report = compare_members(members, prefix, with_hashkv, is_stopping, roster->removed());
    if (!report.failure) report.failure = recovery->failure();
    return report;
  };
  system.node_spec = [roster, releases, launch](const live::TargetOptions& given, const live::NodePlace& self,
                                                std::span<const live::NodePlace> all) {
    return daemon_spec(given, self, all, *roster, *releases, *launch);
  };
  system.procedures = version_procedures(at, releases, options.machines ? Downgrades::forbidden : Downgrades::allowed);
  if (is_here) {
    system.membership = membership_control(at, prefix, roster);
    if (!options.upgrades.empty()) system.membership->add = after_any_downgrade(system.membership->add, at, releases);
    add_own_procedures(system, at, gate, recovery);
    system.check = [own, releases] {
      return own ? Result<std::string>(unknown_keys_text(*releases, own.value())) : own.error();
    };
  }
  if (users)
    system.prepare = [at, users](const live::Endpoint& node, Duration limit) { return users->create(at(node), limit); };
  system.lost = [gate, is_here] { return lack_of_space(*gate, is_here); };
  system.describe = [at, releases, launch](const live::TargetOptions& given, const live::Daemons&) {
    return describe_etcd(given, *releases, launch->own, *at({}).protocol);
  };
  add_status(system.status, at);
  return live::make_cluster_target(row.facts, std::move(options), std::move(system));
}

}  // namespace faultline::etcd
