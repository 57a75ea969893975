// A described system whose nodes are ours to start and to break.
#include <fmt/ranges.h>

#include <unistd.h>

#include <mutex>
#include <thread>

#include <faultline/live/daemon.hpp>
#include <faultline/systems/needs.hpp>
#include <faultline/systems/record.hpp>
#include <faultline/systems/target.hpp>
#include <faultline/text.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/live/supervision/log_scanner.hpp"
#include "check_command.hpp"
#include "clients/status.hpp"
#include "examine_status.hpp"
#include "history/base/phrases.hpp"
#include "one_store.hpp"
#include "prober.hpp"
#include "start_failure.hpp"

namespace faultline::systems {
namespace {

using live::NodePlace;

constexpr Duration probe_limit = std::chrono::seconds(3);  // commands have to start first

live::TargetOptions fitted(live::TargetOptions options, const Description& system) {
  options.needs.more_ports = system.node.ports.size() - 2;
  options.needs.has_one_port = system.node.has_one_port;
  options.needs.only_peers_connect = only_peers_use_peer_port(system);
  options.ready_limit = system.node.ready_limit;
  return options;
}

// Only root can be another user.
Description as_this_user(Description system, const live::TargetOptions& options) {
  if (!options.machines && ::geteuid() != 0) system.node.user.clear();
  return system;
}

// "15.18" of "postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)": the first number with a dot that is in no path.
std::string version_in(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  for (const std::string& word : split(text, ' ')) {
    const std::size_t begin = std::min(word.find_first_of("0123456789"), word.size());
    std::string number = word.substr(begin, word.find_first_not_of("0123456789.", begin) - begin);
    number.erase(number.find_last_not_of('.') + 1);
    if (word.find('/') == std::string::npos && number.find('.') != std::string::npos) return number;
  }
  return clip(text, 80);
}

class StartedTarget final : public live::ClusterTarget, public HasClients, public HasStatus {
 public:
  StartedTarget(Description system, live::TargetOptions options, const WorkloadInfo& workload)
      : ClusterTarget(fitted(std::move(options), system)),
        system_(as_this_user(std::move(system), options_)),
        layout_(system_, options_, cluster_),
        clients_(system_, {.nodes = cluster_options().nodes,
                           .site =
                               [this](const NodeName& node, std::size_t worker) {
                                 return Site{.values = layout_.values_of(cluster_->place(node)),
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
                                             std::size_t worker) { return cluster_->client_route(node, worker).to; },
                           .leaders = [this] { return cluster_->known_leaders(); }}),
        prober_(layout_, clients_) {
    cluster_.emplace(with_system(cluster_options()));
  }
  ~StartedTarget() override { (void)tear_down().ok(); }

  Result<void> set_up() override {
    const std::lock_guard lock(setting_up_);
    if (auto built = clients_.build(); !built) return built;
    if (auto asked = ask_version(); !asked) return asked;
    if (auto started = cluster_->set_up(); !started) return started;
    has_started_ = true;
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
    prober_.stop();
    if (!down || !removed) return down ? removed : down;
    const std::vector<NodeName> stubborn = cluster_->take_stubborn();
    if (stubborn.empty()) return {};
    return Error::environment(join(stubborn, ", ") + " did not end soon after SIGTERM, and got SIGKILL",
                              "[node] stops-within gives it more time");
  }

  std::unique_ptr<live::Client> open_client(asio::any_io_executor executor, Process process,
                                            const NodeName& node) override {
    return clients_.open(std::move(executor), process, node);
  }
  std::unique_ptr<live::Client> open_extra_client(asio::any_io_executor executor, Process process,
                                                  const NodeName& node) override {
    return clients_.open_extra(std::move(executor), process, node);
  }
  std::optional<Error> lost() const override { return clients_.mistake() ? clients_.mistake() : cluster_->lost(); }
  Clients& clients() override { return clients_; }
  bool has_crashed(const NodeName& node) override {
    const auto is_it = [&](const live::FailedNode& one) { return one.name == node && one.has_fatal_line; };
    return std::ranges::any_of(cluster_->failed_nodes(), is_it);
  }
  bool can_read_status() const override {
    return system_.node.status && (system_.node.status->probe || !options_.machines);
  }
  Result<std::vector<NodeStatus>> read_status(const NodeName& node) override {
    constexpr int most_chunks = 256;  // a daemon may write faster than this reads
    const live::StatusProbe probe = status_probe(*system_.node.status);
    if (probe.ask) {
      const auto answer = probe.ask(cluster_->place(node), probe_limit, /*wants_digest=*/false);
      if (!answer) return answer.error();
      return std::vector{answer.value()};
    }
    std::vector<NodeStatus> logged;
    for (int chunks = 0; chunks < most_chunks; ++chunks) {
      const auto chunk = live::lines_from(cluster_->place(node).log_file, log_offsets_[node], /*to_end=*/false);
      log_offsets_[node] = chunk.end;
      for (const std::string& line : live::plain_lines(chunk.text)) {
        if (auto status = probe.in_log(line)) logged.push_back(std::move(*status));
      }
      if (!chunk.has_more) break;
    }
    return logged;
  }
  Texts describe() const override {
    Texts all = facts_of(system_);
    all.merge(clients_.facts());
    all.emplace("network", cluster_->network_description());
    if (!version_.empty()) all.emplace(system_.name, version_);
    return all;
  }

 private:
  // Of a node's daemon, up to the one that is being made.
  struct Starts {
    bool is_first = true;  // its data directory is empty, or has only seen starts that failed
    std::string said_before;
  };

  // The programs of other machines may differ from those here.
  Result<void> ask_version() {
    if (system_.version.empty() || options_.machines) return {};
    Texts values = need_values(system_);
    values.emplace("here", system_.file.parent_path());
    const auto said = prober_.run(system_.version, values, std::chrono::minutes(1));
    if (!said) return Error::environment("version: " + said.error().message);
    version_ = version_in(said.value());
    return {};
  }

  const Launch& launch_of(const NodePlace& node) const { return system_.node.launch_of(node.index + 1); }

  live::NodeSpec on_node(const NodePlace& node, const Command& command) {
    Texts values = layout_.values_of(node);
    values["before"] = starts_[node.name].said_before;
    return {.command = layout_.words_of(command, values),
            .environment = filled(launch_of(node).environment, values),
            .user = system_.node.user};
  }

  live::NodeSpec stacks_command(const NodePlace& node, pid_t pid) {
    Texts values = layout_.values_of(node);
    values["pid"] = std::to_string(pid);
    live::NodeSpec spec = on_node(node, {});
    spec.command = layout_.words_of(system_.node.stacks, values);
    return spec;
  }

  live::NodeSpec daemon_of(const NodePlace& node) {
    const Launch& launch = launch_of(node);
    Command command = launch.versions.empty() ? Command{system_.name} : launch.versions[node.version];
    const auto add = [&command](const Command& words) { command.insert(command.end(), words.begin(), words.end()); };
    const Starts& starts = starts_[node.name];
    if (starts.is_first && !node.joins) add(launch.bootstrap);
    if (!starts.is_first) add(launch.restart);
    if (node.joins && system_.membership) add(system_.membership->join);
    live::NodeSpec spec = on_node(node, command);
    spec.environment[live::family_variable] = options_.run_id + "/" + node.name;
    return spec;
  }

  // Commands, because the node may be another machine.
  std::vector<live::NodeSpec> first_commands(const NodePlace& node) {
    constexpr const char* write_file = R"sh(mkdir -p -- "$(dirname -- "$1")" && printf %s "$2" >"$1")sh";
    std::vector<live::NodeSpec> commands;
    for (const auto& [path, text] : filled(launch_of(node).templates, layout_.values_of(node)))
      commands.push_back({.command = {"sh", "-c", write_file, "sh", path, text}, .user = system_.node.user});
    // The node that founded the cluster joins it like any other.
    for (const Command& command : node.joins ? system_.node.first : launch_of(node).first)
      commands.push_back(on_node(node, command));
    // A power loss is to take only what the daemon has written.
    if (options_.disks.images && !commands.empty()) commands.push_back({.command = {"sync", "-f", "."}});
    return commands;
  }

  Result<void> before_start(const NodePlace& node, bool is_new, const live::RunOnNode& run) {
    Starts& starts = starts_[node.name];
    starts = {.is_first = is_new || !has_formed_};
    std::vector<live::NodeSpec> commands;
    // Each time: what a power loss brings back is made by the harness.
    if (!system_.node.user.empty())
      commands.push_back({.command = {"chown", "-R", "--", system_.node.user + ":", node.data_directory}});
    if (is_new) std::ranges::move(first_commands(node), std::back_inserter(commands));
    if (!starts.is_first && !launch_of(node).before.empty()) commands.push_back(on_node(node, launch_of(node).before));
    for (const live::NodeSpec& command : commands) {
      const auto output = run(command);
      if (!output) return output.error();
      const std::string said = output.value().substr(0, output.value().find_last_not_of("\r\n") + 1);
      if (!starts.is_first) starts.said_before = said.substr(said.rfind('\n') + 1);
    }
    return {};
  }

  live::StatusProbe status_probe(const StatusDescription& status) {
    if (!status.probe) return {.in_log = live::status_by_pattern(status.log, status.leader), .is_required = true};
    const auto ask = [this, &status](const NodePlace& node, Duration limit, bool) -> Result<NodeStatus> {
      const auto said = prober_.answer_to(*status.probe, node, limit);
      return said ? status_in(said.value(), status) : said.error();
    };
    // A command costs a process each time, and a client program a request to the server.
    const int interval = !status.probe->run.empty() ? 500 : !status.probe->client.empty() ? 200 : 50;
    return {.ask = ask, .interval = std::chrono::milliseconds(interval), .is_required = true};
  }

  Result<std::vector<SystemEvent>> run_checks(const std::function<bool()>& is_stopping) const {
    std::vector<SystemEvent> failed;
    const Texts values = layout_.values_of(cluster_->places().front(), /*from_outside=*/true);
    for (const Command& command : system_.checks) {
      auto event = run_check(system_, join(command, " "), layout_.words_of(command, values), is_stopping);
      if (!event) return event.error();
      if (event.value()) failed.push_back(std::move(*event.value()));
    }
    return failed;
  }

  live::MembershipControl::Step step_of(const Command& command) const {
    return [this, command](const NodePlace& contact, const NodePlace& member, Duration limit) -> Result<void> {
      if (command.empty()) return {};
      Texts values = layout_.values_of(member, /*from_outside=*/true);
      name_port(values, "contact", contact.addresses.client.host, contact.addresses.client.port);
      values["contact.data"] = contact.data_directory;
      const auto done = prober_.run(command, values, limit);
      return done ? Result<void>() : done.error();
    };
  }

  Result<void> serves() const {
    const auto served = clients_.wait_until_served();
    return served ? Result<void>() : served.error();
  }

  bool leads(const NodePlace& node, Duration limit) {
    const NodeDescription& described = system_.node;
    if (described.leader) return prober_.ask(*described.leader, node, limit).ok();
    if (!described.shows_role() || !described.status->probe)
      return std::ranges::count(cluster_->known_leaders(), node.name) > 0;
    const auto said = prober_.answer_to(*described.status->probe, node, limit);
    const auto status = said ? status_in(said.value(), *described.status) : said.error();
    return status && status.value().leads();
  }

  Result<void> perform(const std::vector<Probe>& steps, const NodePlace& node, Duration limit) {
    for (const Probe& step : steps) {
      if (auto done = prober_.perform(step, node, limit); !done) return done;
    }
    return {};
  }

  Result<live::PreparedAction> prepare_action(const Action& action, const NodePlace& node, Duration limit) {
    const std::size_t named = node_in(action.on).first, stopped = node_in(action.stops).first;
    if (named > 0 && named != node.index + 1) return Error::environment("is not " + action.on);
    if ((action.on == "leader" || action.on == "follower") && leads(node, limit) != (action.on == "leader"))
      return Error::environment("is no " + action.on);
    if (stopped > options_.nodes) return Error::environment("there is no node " + action.stops + " to stop");
    live::PreparedAction prepared{.details = Value::map({}), .send = [this, &action, node](Duration) {
                                    return perform(action.run, node, action.limit);
                                  }};
    if (!action.undo.empty())
      prepared.undo = [this, &action, node] { return perform(action.undo, node, action.limit); };
    prepared.exits = action.exits;
    if (stopped > 0) prepared.stops = cluster_->places()[stopped - 1].name;
    return prepared;
  }

  // A command runs once; a request is repeated until it succeeds.
  Result<void> form() {
    if (auto entered = enter_client_network(); !entered) return entered;
    const NodePlace& first = cluster_->places().front();
    const Duration limit = system_.node.ready_limit;
    const StartFailure start_failure = start_failure_of(*cluster_, clients_);
    const auto explained = [&](const std::string& message) {
      const auto cause = start_failure(/*has_timed_out=*/true);
      return cause ? Error::environment(cause->message + "\n" + message, cause->remedy) : Error::environment(message);
    };
    for (const Probe& step : system_.form) {
      const auto done = step.run.empty() ? prober_.repeat([&] { return prober_.perform(step, first, limit); }, limit)
                                         : prober_.perform(step, first, std::chrono::minutes(2));
      if (!done) return explained("[cluster] form: " + done.error().message);
    }
    if (auto made = clients_.set_up(start_failure); !made) return made;
    for (const NodePlace& node : cluster_->places().first(system_.formed ? options_.nodes : 0)) {
      const auto ready = prober_.repeat([&] { return prober_.ask(*system_.formed, node, probe_limit); }, limit);
      if (!ready) return explained(fmt::format("[cluster] ready: {}: {}", node.name, ready.error().message));
    }
    const auto server = clients_.wait_until_served(start_failure);
    if (!server) return server.error();
    const auto is_one_store = check_one_store(clients_, server.value());
    const auto running = cluster_->finish_forming();
    has_formed_ = true;
    return running ? is_one_store : running;
  }

  // An open port does not mean that the node leads and can take in others.
  void await_first_node(const NodePlace& first) {
    const bool can_serve_alone = system_.form.empty() && !system_.client.has_setup;
    if (!can_serve_alone || system_.node.own_ready.contains(first.index + 1)) return;
    Desk desk(clients_.options());
    std::shared_ptr<Channel> channel;
    const auto ask = [&]() -> Result<void> {
      if (!channel) channel = clients_.channel(desk.executor(), clients_.options().site(first.name, 0), 0);
      const Answer answer = desk.ask(channel, clients_.first_question());
      if (answer.type == EventType::info && !system_.client.reconnects) channel.reset();
      return answer.is_ok() || !answer.mistake.empty() ? Result<void>() : Error::environment(answer.error);
    };
    (void)prober_.repeat(ask, system_.node.ready_limit / 3).ok();  // it may need the others for a quorum
  }

  live::LocalClusterOptions with_system(live::LocalClusterOptions cluster) {
    const NodeDescription& described = system_.node;
    cluster.versions = std::max<std::size_t>(described.versions.size(), 1);
    cluster.attempt_limit = probe_limit;
    cluster.stop_grace = described.stop_limit;
    cluster.first_node = described.after;
    cluster.await_first_node = std::bind_front(&StartedTarget::await_first_node, this);
    cluster.forms_after_set_up = true;
    cluster.node_spec = [this](const NodePlace& node, std::span<const NodePlace>) { return daemon_of(node); };
    cluster.before_start = std::bind_front(&StartedTarget::before_start, this);
    cluster.ready = [this](const NodePlace& node, Duration limit) {
      const auto own = system_.node.own_ready.find(node.index + 1);
      // That probe may ask whether the node leads, which need not be so again later.
      const bool has_own = own != system_.node.own_ready.end() && !has_started_;
      return prober_.ask(has_own ? own->second : system_.node.ready, node, limit);
    };
    cluster.listens = [this](const NodePlace& node) {
      return prober_.ask({}, node, std::chrono::milliseconds(100)).ok();
    };
    cluster.log_patterns = live::LogPatterns(described.fatal, described.harmless, described.awaits_restart);
    cluster.serves = [this] { return serves(); };
    cluster.fetches_assertions = !described.versions.empty();
    cluster.final_checks = std::bind_front(&StartedTarget::run_checks, this);
    if (!described.stacks.empty()) cluster.stacks_command = std::bind_front(&StartedTarget::stacks_command, this);
    if (described.status) cluster.status = status_probe(*described.status);
    if (described.leader || (described.status && !described.status->role.empty()))
      cluster.leads = std::bind_front(&StartedTarget::leads, this);
    cluster.inferred_leaders = [this] { return clients_.inferred_leaders(); };
    for (const Action& action : system_.actions)
      cluster.actions[action.name] = std::bind_front(&StartedTarget::prepare_action, this, std::cref(action));
    if (const auto& steps = system_.membership)
      cluster.membership = {.remove = step_of(steps->remove),
                            .add = step_of(steps->add),
                            .promote = step_of(steps->promote),
                            .starts_first = steps->starts_first};
    return cluster;
  }

  const Description system_;
  const Layout layout_;
  Clients clients_;
  Prober prober_;
  std::string version_;
  std::map<NodeName, std::uint64_t> log_offsets_;  // how far read_status() has read
  std::atomic<bool> has_started_ = false, has_formed_ = false;
  std::map<NodeName, Starts> starts_;  // under the cluster's lock
  std::mutex setting_up_;              // an interrupt tears down from another thread
};

}  // namespace

std::unique_ptr<live::Target> make_target(Description system, live::TargetOptions options,
                                          const WorkloadInfo& workload) {
  return std::make_unique<StartedTarget>(std::move(system), std::move(options), workload);
}

}  // namespace faultline::systems
