#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include <faultline/etcd/client.hpp>
#include <faultline/etcd/revisions.hpp>
#include <faultline/etcd/target.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/text.hpp>

#include <faultline/etcd/probe.hpp>

#include "control/daemon.hpp"
#include "member_comparison.hpp"
#include "upgrades.hpp"

namespace faultline::etcd {
namespace {

std::map<std::string, std::string> describe_etcd(const live::TargetOptions& options, const live::Daemons& daemons,
                                                 const ProtocolChoice& protocol) {
  return {{"etcd", daemons.version},
          {"protocol", protocol.name()},
          {"reads", options.reads},
          {"heartbeat interval", to_text(options.heartbeat_interval)},
          {"election timeout", to_text(options.election_timeout)}};
}

// The programs of upgrades lie here, also for other machines; which version those begin with only their daemons can tell.
std::unique_ptr<FaultPort> forward_only(FaultPort& cluster, const live::TargetOptions& options,
                                        const live::Daemons& daemons) {
  if (options.upgrades.empty()) return nullptr;
  std::vector<Minor> minors{options.machines ? minor_in("etcd Version: " + daemons.version)
                                             : ask_minor(daemons.programs.front())};
  for (const std::string& program : options.upgrades) minors.push_back(ask_minor(program));
  // One that says nothing may be anything: then nothing is ruled out.
  if (std::find(minors.begin(), minors.end(), Minor()) != minors.end()) return nullptr;
  return without_ways_back(cluster, std::move(minors));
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
  if (!options.access.user.empty()) access.login = make_login(options.access.user, options.access.password);
  return [access, machines = options.machines](const live::Endpoint& node) {
    Gateway gateway = access;
    gateway.endpoint = node;
    if (gateway.tls && !node.host.empty()) gateway.host = machines->host_name(node.host);
    return gateway;
  };
}

// Other machines may have data from before.
std::string new_key_prefix(const live::TargetOptions& options) {
  return options.machines ? "faultline/" + live::fresh_run_id() + "/" : "";
}

live::SystemControl control_of(const live::TargetOptions& options, const GatewayAt& at, const std::string& prefix) {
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
      .outside = std::make_shared<Outside>()};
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

}  // namespace

live::SystemControl gateway_control(const live::TargetOptions& options) {
  return control_of(options, gateways_of(options, live::Protocol::json), new_key_prefix(options));
}

std::vector<SystemEvent> check_revisions(const History& history, std::string_view reads) {
  return revision_violations(history, reads_of(reads));
}

std::unique_ptr<live::Target> make_etcd_target(live::TargetOptions options) {
  const GatewayAt at = gateways_of(options, options.access.protocol);
  const std::string prefix = new_key_prefix(options);
  live::SystemControl system = control_of(options, at, prefix);
  system.status.compare = [at, prefix, with_hashkv = !options.access.skips_hashkv](
                              const std::vector<live::NodePlace>& nodes, const std::function<bool()>& is_stopping) {
    std::vector<ComparedMember> members;
    members.reserve(nodes.size());
    for (const live::NodePlace& node : nodes) members.push_back({node.name, at(node.addresses.client)});
    return compare_members(members, prefix, with_hashkv, is_stopping);
  };
  const auto roster = std::make_shared<Roster>();
  system.node_spec = [roster](const live::TargetOptions& given, const live::NodePlace& self,
                              std::span<const live::NodePlace> all) { return daemon_spec(given, self, all, *roster); };
  // Daemons that the user's own commands start cannot be told to join.
  if (!options.machines) system.membership = membership_control(at, prefix, roster);
  system.describe = [at](const live::TargetOptions& given, const live::Daemons& daemons) {
    return describe_etcd(given, daemons, *at({}).protocol);
  };
  system.narrow_faults = forward_only;
  // The term in etcd's status is that of the last entry it applied: a new leader still reports the old one.
  system.status.in_log = status_in_log;
  system.status.interval = std::chrono::milliseconds(250);
  return live::make_cluster_target(row.facts, std::move(options), std::move(system));
}

}  // namespace faultline::etcd
