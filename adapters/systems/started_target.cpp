// A described system whose nodes are ours to start and to break.
#include <boost/asio/ip/tcp.hpp>

#include <fmt/ranges.h>

#include <mutex>
#include <thread>

#include <faultline/systems/target.hpp>
#include <faultline/text.hpp>

#include "adapters/http/connection.hpp"
#include "check_command.hpp"
#include "clients/clients.hpp"
#include "clients/status.hpp"
#include "description/pattern.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

using live::NodePlace;

Result<void> takes_connections(const live::Endpoint& port, Duration limit) {
  asio::io_context loop(1);
  asio::ip::tcp::socket socket(loop);
  boost::system::error_code error = asio::error::timed_out;
  socket.async_connect({asio::ip::make_address(port.host), port.port},
                       [&](boost::system::error_code outcome) { error = outcome; });
  loop.run_for(limit);
  return error ? Error::environment(port.to_string() + ": " + error.message()) : Result<void>();
}

live::TargetOptions fitted(live::TargetOptions options, const Description& system) {
  options.needs.more_ports = system.node.ports.size() - 2;
  options.ready_limit = system.node.ready_limit;
  return options;
}

// A daemon that is not told where to bind for its peers finds that in the list of all.
bool binds_its_entry(const NodeDescription& node) {
  std::string all;
  for (const Command& command : node.versions) all += join(command, " ");
  for (const Command& command : node.first) all += join(command, " ");
  for (const auto& variable : node.environment) all += variable.second;
  return all.find("{peer}") == all.npos && all.find("{peer.port}") == all.npos;
}

class StartedTarget final : public live::ClusterTarget, public HasClients {
 public:
  StartedTarget(Description system, live::TargetOptions options, const WorkloadInfo& workload)
      : ClusterTarget(fitted(std::move(options), system)),
        system_(std::move(system)),
        binds_its_entry_(binds_its_entry(system_.node)),
        clients_(system_, {.nodes = cluster_options().nodes,
                           .site =
                               [this](const NodeName& node, std::size_t worker) {
                                 return Site{.values = values_of(cluster_->place(node)),
                                             .route = cluster_->client_route(node, worker)};
                               },
                           .is_stopping = [this] { return cluster_->is_stopping(); },
                           .folder = std::filesystem::absolute(options_.run_directory / "clients"),
                           // Other machines and containers may have data from before.
                           .key_prefix = options_.machines ? fmt::format("faultline-{}-", options_.run_id) : "",
                           .workload = workload,
                           .concurrency = options_.concurrency,
                           .timeout = options_.operation_timeout,
                           .are_cut_off = options_.needs.client_links,
                           .address = [this](const NodeName& node,
                                             std::size_t worker) { return cluster_->client_route(node, worker).to; }}) {
    cluster_.emplace(with_system(cluster_options()));
  }
  ~StartedTarget() override { (void)tear_down().ok(); }

  Result<void> set_up() override {
    const std::lock_guard lock(setting_up_);
    if (auto built = clients_.build(); !built) return built;
    if (auto started = cluster_->set_up(); !started) return started;
    Result<void> formed;
    std::jthread([&] { formed = form(); }).join();
    return formed;
  }

  Result<void> tear_down() override {
    cluster_->stop_waiting();
    const std::lock_guard lock(setting_up_);
    const bool has_own_data = !options_.machines || !options_.machines->keeps_data();
    const Result<void> removed = has_own_data ? Result<void>() : clients_.remove_keys();
    const Result<void> down = cluster_->tear_down();
    if (!down || !removed) return down ? removed : down;
    const std::vector<NodeName> stubborn = cluster_->take_stubborn();
    if (stubborn.empty()) return {};
    return Error::environment(join(stubborn, ", ") + " did not end soon after SIGTERM, and got SIGKILL");
  }

  std::unique_ptr<live::Client> open_client(asio::any_io_executor executor, Process process,
                                            const NodeName& node) override {
    return clients_.open(std::move(executor), process, node);
  }
  std::optional<Error> lost() const override { return clients_.mistake() ? clients_.mistake() : cluster_->lost(); }
  Clients& clients() override { return clients_; }
  Texts describe() const override { return {{"system", system_.file}, {"network", cluster_->network_description()}}; }

 private:
  live::Endpoint port_of(const NodePlace& node, std::string_view name) const {
    const live::NodeAddresses addresses = cluster_->addresses(node.name);
    const auto index = std::ranges::find(system_.node.ports, name) - system_.node.ports.begin();
    return index == 0 ? addresses.client : index == 1 ? addresses.peer_listen : addresses.more[index - 2];
  }

  // `from_outside`: {peer} is where the others reach it, which behind the fault proxy is not where it binds.
  Texts own_values(const NodePlace& node, bool from_outside) const {
    const live::Endpoint advertised = cluster_->addresses(node.name).peer_advertise;
    Texts values{{"name", node.name},       {"index", std::to_string(node.index + 1)},
                 {"host", advertised.host}, {"data", node.data_directory},
                 {"run", options_.run_id},  {"here", system_.file.parent_path()}};
    for (const std::string& port : system_.node.ports)
      name_port(values, port, advertised.host, port_of(node, port).port);
    name_port(values, "advertise", advertised.host, advertised.port);
    if (from_outside) name_port(values, "peer", advertised.host, advertised.port);
    return values;
  }

  // The lists have the founders, and the node itself if it is none.
  Texts values_of(const NodePlace& node, bool from_outside = false) const {
    std::vector<std::string> peers, others, nodes;
    for (const NodePlace& other : cluster_->places()) {
      const bool is_self = other.index == node.index;
      if (!is_self && other.index >= options_.nodes) continue;
      const Texts its = own_values(other, !is_self || from_outside || !binds_its_entry_);
      peers.push_back(filled(system_.node.peers, its));
      if (!is_self) others.push_back(peers.back());
      nodes.push_back(its.at("client"));
    }
    Texts values = own_values(node, from_outside);
    const std::string& separator = system_.node.separator;
    values.insert(
        {{"peers", join(peers, separator)}, {"others", join(others, separator)}, {"nodes", join(nodes, separator)}});
    return values;
  }

  // A list that is separated by blanks and stands alone is as many words.
  Command words_of(const Command& command, const Texts& values) const {
    Command words;
    for (const std::string& word : command) {
      const bool spreads =
          system_.node.separator == " " && (word == "{peers}" || word == "{others}" || word == "{nodes}");
      for (std::string& one : spreads ? split(filled(word, values), ' ') : Command{filled(word, values)})
        words.push_back(std::move(one));
    }
    return words;
  }

  live::NodeSpec on_node(const NodePlace& node, const Command& command) {
    Texts values = values_of(node);
    values["before"] = said_before_[node.name];
    return {.command = words_of(command, values),
            .environment = filled(system_.node.environment, values),
            .user = system_.node.user};
  }

  live::NodeSpec daemon_of(const NodePlace& node) {
    Command command = system_.node.versions.empty() ? Command{system_.name} : system_.node.versions[node.version];
    if (node.joins && system_.membership)
      command.insert(command.end(), system_.membership->join.begin(), system_.membership->join.end());
    live::NodeSpec spec = on_node(node, command);
    spec.environment[live::family_variable] = options_.run_id + "/" + node.name;
    return spec;
  }

  Result<void> before_start(const NodePlace& node, bool is_new, const live::RunOnNode& run) {
    std::vector<live::NodeSpec> commands;
    // Each time: what a power loss brings back is made by the harness.
    if (!system_.node.user.empty())
      commands.push_back({.command = {"chown", "-R", "--", system_.node.user + ":", node.data_directory}});
    said_before_[node.name].clear();
    for (const Command& command : is_new ? system_.node.first : std::vector<Command>{system_.node.before}) {
      if (!command.empty()) commands.push_back(on_node(node, command));
    }
    for (const live::NodeSpec& command : commands) {
      const auto output = run(command);
      if (!output) return output.error();
      const std::string said = output.value().substr(0, output.value().find_last_not_of("\r\n") + 1);
      if (!is_new) said_before_[node.name] = said.substr(said.rfind('\n') + 1);
    }
    return {};
  }

  Result<std::string> run_here(const Command& command, const Texts& values, Duration limit) const {
    return run_beside(system_, words_of(command, values), limit, clients_.options().is_stopping);
  }

  // REQUIRES: the probe has a request or a command.
  Result<std::string> answer_to(const Probe& probe, const NodePlace& node, Duration limit) const {
    const Texts values = values_of(node);
    if (!probe.http) return run_here(probe.run, values, limit);
    const live::Endpoint port = port_of(node, probe.port);
    auto reply = http::call({port}, request_of(*probe.http, {}, values).bytes(port.to_string()), limit);
    if (!reply) return reply.error();
    if (reply.value().status / 100 != 2) return Error::environment(fmt::format("HTTP {}", reply.value().status));
    return std::move(reply.value().body);
  }

  Result<void> ask(const Probe& probe, const NodePlace& node, Duration limit) const {
    if (!probe.http && probe.run.empty()) return takes_connections(port_of(node, probe.port), limit);
    const auto said = answer_to(probe, node, limit);
    if (!said) return said.error();
    if (said.value().find(filled(probe.says, values_of(node))) != std::string::npos) return {};
    return Error::environment("it says: " + escape_controls(clip(said.value(), 200)));
  }

  live::StatusProbe status_probe(const StatusDescription& status) const {
    if (!status.probe) return {.in_log = live::status_by_pattern(status.log, status.leader), .is_required = true};
    const auto ask = [this, &status](const NodePlace& node, Duration limit, bool) -> Result<NodeStatus> {
      const auto said = answer_to(*status.probe, node, limit);
      return said ? status_in(said.value(), status) : said.error();
    };
    // A command costs a process each time.
    return {.ask = ask, .interval = std::chrono::milliseconds(status.probe->http ? 50 : 500), .is_required = true};
  }

  Result<std::vector<SystemEvent>> run_checks(const std::function<bool()>& is_stopping) const {
    std::vector<SystemEvent> failed;
    const Texts values = values_of(cluster_->places().front(), /*from_outside=*/true);
    for (const Command& command : system_.checks) {
      auto event = run_check(system_, join(command, " "), words_of(command, values), is_stopping);
      if (!event) return event.error();
      if (event.value()) failed.push_back(std::move(*event.value()));
    }
    return failed;
  }

  live::MembershipControl::Step step_of(const Command& command) const {
    return [this, command](const NodePlace& contact, const NodePlace& member, Duration limit) -> Result<void> {
      if (command.empty()) return {};
      Texts values = values_of(member, /*from_outside=*/true);
      name_port(values, "contact", contact.addresses.client.host, contact.addresses.client.port);
      const auto done = run_here(command, values, limit);
      return done ? Result<void>() : done.error();
    };
  }

  Result<void> serves() const {
    const auto served = clients_.wait_until_served();
    return served ? Result<void>() : served.error();
  }

  Result<void> form() {
    if (auto entered = enter_client_network(); !entered) return entered;
    for (const Command& command : system_.form) {
      const auto done =
          run_here(command, values_of(cluster_->places().front(), /*from_outside=*/true), std::chrono::minutes(2));
      if (!done) return Error::environment("[cluster] form: " + done.error().message);
    }
    return serves();
  }

  live::LocalClusterOptions with_system(live::LocalClusterOptions cluster) {
    const NodeDescription& described = system_.node;
    cluster.versions = std::max<std::size_t>(described.versions.size(), 1);
    cluster.attempt_limit = std::chrono::seconds(3);  // commands have to start first
    cluster.first_node = described.after;
    cluster.node_spec = [this](const NodePlace& node, std::span<const NodePlace>) { return daemon_of(node); };
    cluster.before_start = std::bind_front(&StartedTarget::before_start, this);
    cluster.ready = [this](const NodePlace& node, Duration limit) { return ask(system_.node.ready, node, limit); };
    cluster.listens = [this](const NodePlace& node) { return ask({}, node, std::chrono::milliseconds(100)).ok(); };
    cluster.log_patterns = live::LogPatterns(described.fatal, described.harmless);
    cluster.serves = [this] { return serves(); };
    cluster.fetches_assertions = !described.versions.empty();
    cluster.final_checks = std::bind_front(&StartedTarget::run_checks, this);
    if (described.status) cluster.status = status_probe(*described.status);
    if (described.status && !described.status->role.empty())
      cluster.leads = [ask = cluster.status.ask](const NodePlace& node, Duration limit) {
        const auto status = ask(node, limit, false);
        return status && status.value().leads();
      };
    if (described.leader)
      cluster.leads = [this](const NodePlace& node, Duration limit) {
        return ask(*system_.node.leader, node, limit).ok();
      };
    if (const auto& steps = system_.membership)
      cluster.membership = {
          .remove = step_of(steps->remove), .add = step_of(steps->add), .promote = step_of(steps->promote)};
    return cluster;
  }

  const Description system_;
  const bool binds_its_entry_;
  Clients clients_;
  Texts said_before_;      // by node; under the cluster's lock
  std::mutex setting_up_;  // an interrupt tears down from another thread
};

}  // namespace

std::unique_ptr<live::Target> make_target(Description system, live::TargetOptions options,
                                          const WorkloadInfo& workload) {
  return std::make_unique<StartedTarget>(std::move(system), std::move(options), workload);
}

}  // namespace faultline::systems
