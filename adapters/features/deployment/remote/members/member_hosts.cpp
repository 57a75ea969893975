#include <faultline/live/member_hosts.hpp>

#include <sys/socket.h>

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "agents.hpp"
#include "history/base/phrases.hpp"
#include "majority_watch.hpp"
#include "member_machines.hpp"
#include "member_proof.hpp"
#include "peer_links.hpp"
#include "sidecar/sidecar.hpp"

namespace faultline::live::remote {
namespace {

bool has_address(const RunningMember& member, const std::string& address) {
  const auto is_it = [wanted = resolved_host(address)](const std::string& host) {
    return resolved_host(host) == wanted;
  };
  return is_it(member.host) || std::ranges::any_of(member.peers, is_it, &Endpoint::host);
}

// One node for each member, in their order. The user's nodes are matched by name, or else by address.
Result<std::vector<InventoryNode>> nodes_for(const std::vector<RunningMember>& members, const Inventory& given) {
  std::vector<InventoryNode> nodes;
  std::vector<std::string> listing;
  for (const RunningMember& member : members) {
    nodes.push_back(
        {.name = member.name, .address = member.host, .ssh = {.host = member.host}, .client_port = member.port});
    listing.push_back(member.name + " at " + member.host);
  }
  for (InventoryNode node : given.nodes) {
    auto member = std::ranges::find(members, node.name, &RunningMember::name);
    if (member == members.end())
      member = std::ranges::find_if(members, [&](const RunningMember& one) { return has_address(one, node.address); });
    if (member == members.end())
      return Error::environment(
          fmt::format("{}: the node {} has neither the name nor an address of a voter", given.file.string(), node.name),
          "the voters are " + join(listing, ", "));
    node.name = member->name;
    node.settable_clock = false;
    if (!node.names_client_port) node.client_port = member->port;
    // An alias that only a jump host can resolve is still a login.
    if (numeric_address(node.address, AF_UNSPEC).empty()) node.address = member->host;
    nodes[static_cast<std::size_t>(member - members.begin())] = std::move(node);
  }
  return nodes;
}

// The peers' names may resolve only on their hosts, or otherwise than here.
std::set<std::string> resolve_peers_on(NodeLink& link, const std::vector<RunningMember>& members) {
  std::string names;
  for (const RunningMember& member : members) {
    for (const Endpoint& peer : member.peers) names += " " + shell_word(peer.host);
  }
  if (names.empty()) return {};
  const auto lines = link.shell("getent ahosts --" + names + " | cut -d' ' -f1");
  const std::vector<std::string> addresses = split(lines ? lines.value() : "", '\n');
  return {addresses.begin(), addresses.end()};
}

Error shared_host(const NodeName& one, const NodeName& other, bool has_sidecars) {
  return Error::environment(
      fmt::format("{} and {} share a host or an address, so no firewall rule can tell their packets apart", one, other),
      has_sidecars
          ? "give each container a network of its own, or use only clock-skew"
          : "if they are in containers with networks of their own, add --via docker, podman or kubectl; otherwise use "
            "clock-skew, pause or kill");
}

// What is known of it without an agent.
MemberHost host_of(const RemoteNode& node) {
  MemberHost host{.member = node.link.node().name, .login = node.link.route(), .uses_sudo = node.link.node().sudo};
  if (const Sidecar* sidecar = node.link.sidecar()) {
    host.has_log = sidecar->has_log();
    host.liveness_limit = sidecar->facts().liveness_limit;
  }
  return host;
}

class ReachedHosts final : public MemberHosts {
 public:
  explicit ReachedHosts(MemberHostsOptions options) : options_(std::move(options)) {}
  ~ReachedHosts() override { (void)close().ok(); }

  Result<void> reach() {
    auto journal = Leftovers::open(fresh_run_id());
    if (!journal) return journal.error();
    journal_ = std::move(journal).value();
    options_.remote.are_members = true;
    if (auto reached = options_.remote.via.runtime.empty() ? log_in() : find_sidecars(); !reached) return reached;
    if (const Sidecar* first = nodes_.front()->link.sidecar();
        options_.is_survey && first != nullptr && first->facts().keeps_sidecars) {
      for (const auto& node : nodes_) hosts_.push_back(host_of(*node));
      return {};
    }
    if (auto started = agents_.start(*journal_); !started) return started;
    const auto located = from_each<SurveyedMember>(nodes_, [this](RemoteNode& node) { return locate(node); });
    std::vector<SurveyedMember> members;
    for (const RunningMember& member : options_.members) {
      if (!located.at(member.name)) return located.at(member.name).error();
      members.push_back(located.at(member.name).value());
    }
    const auto have_one_host = [&](std::size_t a, std::size_t b) {
      return members[a].survey.addresses == members[b].survey.addresses;
    };
    if (auto apart = check_hosts_differ(have_one_host); !apart) return apart;
    const std::vector<PeerLinks> links = find_peer_links(members);
    // Rules against an address that stands for several members, as behind NAT, would cut the majority too.
    const auto share_address = [&](std::size_t a, std::size_t b) {
      return std::ranges::find_first_of(links[a].addresses, links[b].addresses) != links[a].addresses.end();
    };
    if (auto apart = check_hosts_differ(share_address); !apart) return apart;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      add_host(*nodes_[i], members[i].survey, links[i]);
      if (auto able = check_abilities(*nodes_[i], members[i].survey); !able) return able;
    }
    return {};
  }

  [[nodiscard]] const std::vector<MemberHost>& hosts() const override { return hosts_; }

  Result<void> begin() override {
    LocalClusterOptions cluster{.machines = std::make_shared<MemberMachines>(nodes_)};
    for (const RunningMember& member : options_.members) cluster.nodes.push_back(member.name);
    // The agents adopt what runs, and the run's target sees whether it serves.
    cluster.node_spec = [](const NodePlace&, std::span<const NodePlace>) { return NodeSpec(); };
    cluster.ready = [](const NodePlace&, Duration) { return Result<void>(); };
    cluster.log_patterns = options_.log_patterns;
    cluster_ = std::make_unique<LocalCluster>(std::move(cluster));
    cluster_->supervise({});
    if (auto ready = cluster_->set_up(); !ready) return ready;
    watch_ = std::make_unique<MajorityWatch>(nodes_);
    return {};
  }

  FaultPort& faults() override { return *cluster_; }

  // The watch reports a host that does not answer.
  std::vector<NodeName> allow_faults_for(Duration time) override {
    const auto ask = [&](RemoteNode& node) { return node.link.ask({{"do", "allow"}, {"time_ns", time.count()}}); };
    std::vector<NodeName> lapsed;
    for (const auto& [member, reply] : from_each<Json>(nodes_, ask)) {
      if (reply && reply.value().value("lapsed", false)) lapsed.push_back(member);
    }
    return lapsed;
  }

  void rely_on(const std::vector<NodeName>& members) override { watch_->rely_on(members); }
  [[nodiscard]] std::optional<std::string> why_lifted() const override { return watch_->why_lifted(); }
  [[nodiscard]] bool awaits_reply() const override { return watch_->awaits_reply(); }
  [[nodiscard]] std::optional<Error> lost() const override { return cluster_->lost(); }

  Result<void> check_members() override {
    return on_each(nodes_, [](RemoteNode& node) -> Result<void> {
      const auto state = node.link.ask({{"do", "state"}});
      if (!state) return state.error();
      const auto trouble = trouble_in_state(node.link.node().name, state.value());
      return trouble ? Error::environment(*trouble) : Result<void>();
    });
  }

  std::vector<SystemEvent> take_events(Instant now) override { return cluster_->take_events(now); }

  Result<void> close() override {
    if (!journal_) return {};
    if (watch_) cluster_->observe_now();
    watch_.reset();
    // Whatever fails here, the agents undo and report.
    if (cluster_) (void)cluster_->tear_down().ok();
    auto ended = agents_.end(agents_.leave(), options_.logs);
    (void)on_each(nodes_, [&](RemoteNode& node) {
      if (ended && has_logged_in_) (void)remove_agent(node).ok();
      node.link.log_out();
      return Result<void>();
    }).ok();
    journal_.reset();
    return ended;
  }

 private:
  [[nodiscard]] bool needs_firewall() const {
    return options_.kinds.contains("partition") || options_.kinds.contains("packet");
  }

  Result<void> check_hosts_differ(const std::function<bool(std::size_t, std::size_t)>& have_one_host) const {
    for (std::size_t b = 0; needs_firewall() && b < options_.members.size(); ++b) {
      for (std::size_t a = 0; a < b; ++a) {
        if (!have_one_host(a, b)) continue;
        return shared_host(options_.members[a].name, options_.members[b].name, !options_.remote.via.runtime.empty());
      }
    }
    return {};
  }

  Result<void> log_in() {
    RemoteOptions& remote = options_.remote;
    const auto entries = nodes_for(options_.members, remote.inventory);
    if (!entries) return entries.error();
    remote.inventory.nodes = entries.value();
    remote.inventory.targets[remote.target].takes_over = false;
    auto nodes = nodes_of(remote, {}, journal_->run_id(), LinkOptions().attempts);
    if (!nodes) return nodes.error();
    nodes_ = std::move(nodes).value();
    const auto have_one_login = [this](std::size_t a, std::size_t b) {
      return remote_entry(a).ssh.host == remote_entry(b).ssh.host &&
             remote_entry(a).ssh.port == remote_entry(b).ssh.port;
    };
    if (auto apart = check_hosts_differ(have_one_login); !apart) return apart;
    has_logged_in_ = true;
    auto connected = agents_.connect();
    if (connected || !connected.error().remedy.empty()) return connected;
    return Error::environment(connected.error().message,
                              "the login has to be root, or to have sudo without a password");
  }

  Result<void> find_sidecars() {
    const RemoteOptions& remote = options_.remote;
    const auto agent = remote.agent.empty() ? find_agent() : agent_at(remote.agent);
    if (!agent) return agent.error();
    auto containers = remote.via.runtime == "kubectl" ? find_pods(options_) : find_containers(options_);
    if (!containers) return containers.error();
    for (std::size_t i = 0; i < options_.members.size(); ++i) {
      const RunningMember& member = options_.members[i];
      const auto log = options_.logs.empty() ? options_.logs : options_.logs / member.name / "daemon.log";
      const auto sidecar = std::make_shared<Sidecar>(std::move(containers.value()[i]), log, *journal_);
      const MemberContainer::Facts& facts = sidecar->facts();
      nodes_.push_back(
          std::make_unique<RemoteNode>(LinkOptions{.node = {.name = member.name, .client_port = facts.client.port},
                                                   .state = state_in_sidecar,
                                                   .run_id = journal_->run_id(),
                                                   .time_to_live = remote.inventory.time_to_live,
                                                   .agent = agent.value(),
                                                   .attempts = 1,
                                                   .sidecar = sidecar}));
      container_addresses_.insert(facts.addresses.begin(), facts.addresses.end());
    }
    return {};
  }

  [[nodiscard]] const InventoryNode& remote_entry(std::size_t member) const {
    return options_.remote.inventory.nodes[member];
  }

  Result<SurveyedMember> locate(RemoteNode& node) const {
    const InventoryNode& entry = node.link.node();
    const RunningMember& member = *std::ranges::find(options_.members, entry.name, &RunningMember::name);
    const Endpoint endpoint{resolved_host(member.host), member.port};
    const Sidecar* sidecar = node.link.sidecar();
    const auto reply = node.link.ask({{"do", "locate"},
                                      {"host", sidecar == nullptr ? endpoint.host : sidecar->facts().client.host},
                                      {"port", entry.client_port},
                                      {"start", target_of(options_.remote).start},
                                      {"environment", node.environment}});
    if (!reply) return reply.error();
    if (auto proved = prove_member(node.link, endpoint, std::bind_front(options_.is_member_at, member)); !proved)
      return proved.error();
    SurveyedMember found{{node.address, entry.client_port}, member.peers, reply.value().get<agent::MemberSurvey>()};
    found.resolved = sidecar == nullptr ? resolve_peers_on(node.link, options_.members) : container_addresses_;
    if (entry.names_peer_port) found.listed = {{"", entry.peer_port}};
    const auto listens_there = [&](const Endpoint& peer) {
      constexpr auto port = &agent::MemberSurvey::Socket::second;
      return std::ranges::count(found.survey.tcp, peer.port, port) +
                 std::ranges::count(found.survey.udp, peer.port, port) >
             0;
    };
    if (found.listed.empty() || std::ranges::any_of(found.listed, listens_there)) return found;
    return Error::environment(
        fmt::format("node {}: process {} ({}) has the client port but not the peer port {}, so it may be a proxy",
                    entry.name, found.survey.pid, escape_controls(found.survey.program), found.listed.front().port),
        sidecar == nullptr ? "give the member's own client-port and peer-port in --inventory"
                           : "let the members reach each other directly, not through published ports or a proxy");
  }

  void add_host(RemoteNode& node, const agent::MemberSurvey& survey, const PeerLinks& links) {
    node.address = links.address;
    node.other_address.clear();
    node.peer_addresses = links.addresses;
    node.peer_port = *links.ports.begin();
    node.cut_ports = links.ports;
    node.note_limits_of_ipv6();
    // Without it, no table is declared there.
    if (!needs_firewall()) node.hello.erase("filter");
    MemberHost& host = hosts_.emplace_back(host_of(node));
    host.pid = survey.pid;
    host.program = escape_controls(survey.program + (survey.container.empty() ? "" : " in " + survey.container));
    host.unit = escape_controls(survey.unit);
    host.peer_addresses = links.addresses;
    host.peer_ports = links.ports;
    host.has_control_plane = survey.has_control_plane;
    host.has_log = host.has_log || !survey.unit.empty() || !survey.container.empty();
  }

  Result<void> check_abilities(const RemoteNode& node, const agent::MemberSurvey& survey) const {
    const auto refuse = [&](const char* kind, const std::string& why, const std::string& remedy) {
      return Error::environment(
          fmt::format("the fault '{}' is not available on {}: {}", kind, node.link.node().name, why), remedy);
    };
    for (const auto& [kind, lack] : {std::pair("partition", "filter_error"), std::pair("packet", "filter_error"),
                                     std::pair("packet", "queue_error"), std::pair("clock", "clock_error")}) {
      if (options_.kinds.contains(kind) && node.hello.contains(lack)) return refuse(kind, node.hello[lack], "");
    }
    if (options_.kinds.contains("clock") && !survey.clock_error.empty() && !node.link.node().settable_clock)
      return refuse("clock", survey.clock_error, seccomp_remedy);
    if (!options_.kinds.contains("kill")) return {};
    if (!survey.bound_units.empty())
      return refuse("kill",
                    "systemd would leave " + escape_controls(join(survey.bound_units, ", ")) + " stopped (BindsTo)",
                    "use pause");
    if (!survey.second_supervisor.empty())
      return refuse("kill",
                    fmt::format("both {} and the restart policy of its container would start it again, the one "
                                "replacing the other's process",
                                escape_controls(survey.second_supervisor)),
                    "use pause, or remove --restart from that unit");
    if (!survey.unit.empty() || !target_of(options_.remote).start.empty()) return {};
    return refuse("kill", "the member has no systemd service to itself that could start it again",
                  fmt::format("use pause, or give an --inventory with [nodes.{}], and in [targets.{}] a `start` such "
                              "as \"systemctl start NAME\"",
                              node.link.node().name, options_.remote.target));
  }

  // Without an inventory there is no `faultline uninstall`. The agent stays while another run has anything there.
  Result<void> remove_agent(RemoteNode& node) const {
    return without_value(node.link.shell(fmt::format(
        R"sh(s={}; [ "$(ls -A "$s")" != bin ] || {{ rm -f "$s"/bin/faultline-agent-*; rmdir "$s/bin" "$s"; }}; :)sh",
        shell_word(fill_in(options_.remote.inventory.state, node.link.node())))));
  }

  MemberHostsOptions options_;
  RemoteNodes nodes_;
  std::unique_ptr<Leftovers> journal_;
  Agents agents_{options_.remote, nodes_};
  bool has_logged_in_ = false;
  std::set<std::string> container_addresses_;
  std::vector<MemberHost> hosts_;
  std::unique_ptr<LocalCluster> cluster_;
  std::unique_ptr<MajorityWatch> watch_;
};

}  // namespace

Result<std::unique_ptr<MemberHosts>> reach_member_hosts(const MemberHostsOptions& options) {
  auto hosts = std::make_unique<ReachedHosts>(options);
  if (auto reached = hosts->reach(); !reached) return reached.error();
  return std::unique_ptr<MemberHosts>(std::move(hosts));
}

}  // namespace faultline::live::remote
