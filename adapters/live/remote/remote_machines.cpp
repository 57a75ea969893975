#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/socket.h>

#include <algorithm>

#include <faultline/live/local_cluster.hpp>
#include <faultline/live/remote.hpp>
#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "machines.hpp"
#include "takeover.hpp"

namespace faultline::live::remote {
namespace {

namespace fs = std::filesystem;
constexpr auto script_limit = std::chrono::minutes(2);

// What heal_node() needs; no secrets.
std::string connection_text(const InventoryNode& node, const std::string& state, const std::string& folder) {
  Json host_keys = Json::array();
  for (const auto& [type, key, is_revoked] : node.ssh.host_keys)
    host_keys.push_back(Json::array({type, key, is_revoked}));
  return Json{{"host", node.ssh.host},
              {"host_keys", host_keys},
              {"certificates", node.ssh.certificates},
              {"agent", node.ssh.agent},
              {"port", node.ssh.port},
              {"user", node.ssh.user},
              {"key", node.ssh.key.empty() ? "" : fs::absolute(node.ssh.key).string()},
              {"known_hosts", node.ssh.known_hosts.empty() ? "" : fs::absolute(node.ssh.known_hosts).string()},
              {"check", node.ssh.check_host_key},
              {"identities", node.ssh.identities},
              {"proxy", node.ssh.proxy_command},
              {"sudo", node.sudo},
              {"state", state},
              {"folder", folder}}
      .dump();
}

class RemoteMachines final : public Machines {
 public:
  explicit RemoteMachines(RemoteOptions options) : options_(std::move(options)), target_(target_of(options_)) {}
  ~RemoteMachines() override { (void)close({}).ok(); }

  std::optional<Error> damage() const override { return damage_; }
  void set_service_probe(const ServiceProbe& probe) override { takeover_ = Takeover(probe); }

  Result<void> open(const std::vector<NodeName>& names, const std::string& run_id, Leftovers& journal) override {
    auto nodes = nodes_of(options_, names, run_id, LinkOptions().attempts);
    if (!nodes) return nodes.error();
    nodes_ = std::move(nodes).value();
    std::map<NodeName, std::vector<Swept>> swept;
    std::mutex mutex;
    auto connected = on_each(nodes_, [&](RemoteNode& node) -> Result<void> {
      auto found = node.link.connect();
      if (!found) return found.error();
      const std::lock_guard lock(mutex);
      swept[node.link.node().name] = std::move(found).value();
      return {};
    });
    if (auto told = tell(swept); !told) return told;
    if (!connected) return connected;
    journal_ = &journal;
    if (auto started = on_each(nodes_, [&](RemoteNode& node) { return start(node, journal); }); !started)
      return started;
    const auto surveyed = on_each(nodes_, [&](RemoteNode& node) { return survey(node); });
    return surveyed && target_.takes_over ? takeover_.check_before(nodes_, options_.inventory.nodes.size()) : surveyed;
  }

  Result<std::unique_ptr<Network>> make_network(const std::vector<NodeName>& nodes,
                                                const NetworkNeeds& needs) override {
    return std::unique_ptr<Network>(
        std::make_unique<RemoteNetwork>(nodes_, nodes, needs, target_.start.empty() ? options_.target : ""));
  }

  Result<void> prepare(NodePlace& place) override {
    RemoteNode& node = node_of(place.name);
    const Json service = service_of(options_, node);
    place.data_directory = node.environment["FAULTLINE_DATA"] = service.value("data", "");
    place.log_file = node.link.folder() + "/logs/daemon.log";
    auto prepared = node.link.ask({{"do", "prepare"}, {"service", service}}, std::chrono::minutes(12));
    if (!prepared) return prepared.error();
    return run_script(node, target_.setup, "setup");
  }

  std::unique_ptr<NodeDaemon> make_daemon(DaemonSpec spec) override {
    RemoteNode& node = node_of(spec.name);
    std::string program = fill_in(target_.binary, node.link.node());
    std::map<std::string, std::string> uploads = uploads_[spec.name];
    if (const auto own = uploads.find(target_.upload); own != uploads.end()) program = own->second;
    return std::make_unique<RemoteDaemon>(node, target_, std::move(program), std::move(uploads), std::move(spec));
  }

  std::unique_ptr<ClockControl> make_clock(const NodeName& node) override {
    return std::make_unique<RemoteClock>(node_of(node));
  }

  Result<std::unique_ptr<DiskControl>> supervise_disk(const NodeName& name, std::uint64_t seed, bool reads) override {
    RemoteNode& node = node_of(name);
    if (auto can = disks_can_be_supervised(); !can) return can.error();
    auto done = node.link.ask({{"do", "disk"}, {"what", "supervise"}, {"seed", seed}, {"reads", reads}});
    if (!done) return done.error();
    return std::unique_ptr<DiskControl>(std::make_unique<RemoteDisk>(node));
  }

  std::unique_ptr<DiskFiles> make_files(const NodeName& node) override {
    return std::make_unique<RemoteFiles>(node_of(node));
  }

  Result<std::unique_ptr<NodePressure>> press(NodeDaemon& daemon, double speed) override {
    return RemotePressure::start(node_of(daemon.spec().name), speed);
  }

  std::optional<Error> lost() const override {
    for (const auto& node : nodes_) {
      if (auto loss = node->link.loss()) return loss;
    }
    return std::nullopt;
  }

  Result<LossReport> shut_down_image(const NodeName&) override { return can(Ability::disk_images, {}).error(); }
  Result<std::string> run(const DaemonSpec& spec) override {
    if (!spec.user.empty()) (void)node_of(spec.name).link.ask({{"do", "let_in"}}).ok();  // else the command fails
    std::string script = "exec";
    const auto command = as_user(spec.user, with_uploads(spec.command, uploads_[spec.name]));
    for (const std::string& word : within(spec.working_directory, spec.environment, command))
      script += " " + shell_quoted(word);
    return output_of_script(node_of(spec.name), script, "setup");
  }
  bool keeps_data() const override { return !nodes_.empty() && !target_.start.empty() && !target_.takes_over; }
  std::string host_name(const std::string& address) const override {
    const auto node = std::ranges::find(nodes_, address, &RemoteNode::address);
    return node == nodes_.end() ? address : (*node)->link.node().address;
  }
  std::string program_of(const NodeDaemon& daemon) const override { return daemon.spec().command.front(); }

  Result<void> can(Ability ability, std::string_view kind) const override {
    const auto started_by_us = [&](std::string_view otherwise, std::string_view instead) -> Result<void> {
      if (target_.start.empty()) return {};
      return Error::bad_input(
          fmt::format("fault '{}' is not available: a start command of its own {}", kind, otherwise),
          fmt::format("remove `start` from the inventory, or use {}", instead));
    };
    switch (ability) {
      case Ability::partitions: return works("partition", "filter_error");
      case Ability::clocks: return works("clock", "clock_error");
      case Ability::supervised_disks: return disks_can_be_supervised();
      case Ability::joining:
        return started_by_us("cannot distinguish a joining member from an initial member", "another fault");
      case Ability::upgrades: return started_by_us("always starts the same version", "rolling");
      case Ability::disk_images: return Error::bad_input("disk images work only for nodes on this machine");
      case Ability::open_logs: return Error::bad_input("the logs of remote nodes are fetched when the run ends");
      case Ability::frames: break;  // their network says it
    }
    return {};
  }

  Result<void> empty_data(const NodePlace& place) override {
    auto emptied = node_of(place.name).link.ask({{"do", "empty"}});
    return emptied ? Result<void>() : emptied.error();
  }

  Result<void> close(const fs::path& logs) override {
    if (nodes_.empty()) return {};
    const bool are_down =
        !lost() && std::ranges::all_of(nodes_, [](const auto& node) { return node->state == NodeDaemon::State::down; });
    auto closed = on_each(nodes_, [&](RemoteNode& node) { return end(node, logs, are_down); });
    if (closed && !lost()) {
      closed = takeover_.check_after(nodes_);
      if (!closed) damage_ = closed.error();
    }
    for (const auto& node : nodes_) {
      if (node->link.is_lost() && !node->hello.is_null() && options_.note) options_.note(how_it_was_left(*node));
    }
    nodes_.clear();
    intents_.clear();
    return closed;
  }

 private:
  RemoteNode& node_of(const NodeName& name) {
    const auto found =
        std::find_if(nodes_.begin(), nodes_.end(), [&](const auto& n) { return n->link.node().name == name; });
    FL_ASSERT(found != nodes_.end());
    return **found;
  }

  // Whether no node lacks it.
  Result<void> works(const std::string& what, const char* lacking) const {
    for (const auto& node : nodes_) {
      if (node->hello.contains(lacking)) {
        return Error::bad_input(fmt::format("fault '{}' is not available: node {}: {}", what, node->link.node().name,
                                            node->hello[lacking].get<std::string>()),
                                "`faultline doctor --inventory FILE` says what each node can do");
      }
    }
    return {};
  }

  // What supervises a daemon is in place before its first instruction.
  Result<void> disks_can_be_supervised() const {
    if (!target_.pid_file.empty() || !target_.pattern.empty()) {
      return Error::bad_input("the disk of a daemon that is found by pid-file or pattern cannot be made to fail",
                              "let `start` stay in the foreground, as the daemon itself");
    }
    return works("disk", "disk_error");
  }

  // What earlier runs had left; an error if a live one is using a node, or something remains.
  Result<void> tell(const std::map<NodeName, std::vector<Swept>>& swept) {
    std::string problems;
    for (const auto& [name, runs] : swept) {
      for (const Swept& run : runs) {
        if (run.live) {
          problems += fmt::format("{}node {} is in use by run {}, whose harness was last seen {} ms ago",
                                  problems.empty() ? "" : "\n", name, run.run_id, run.age_ms);
        }
        for (const std::string& line : run.done) {
          if (options_.note)
            options_.note(fmt::format("left behind by a dead run: node {}: {} (run {})", name, escape_controls(line),
                                      run.run_id));
        }
        for (const std::string& line : run.remaining)
          problems += fmt::format("{}node {}: run {} left changes that could not be undone: {}",
                                  problems.empty() ? "" : "\n", name, run.run_id, line);
      }
    }
    if (problems.empty()) return {};
    return Error::environment(
        std::move(problems),
        "wait until that run has ended; if its harness is dead, its faults end with their time to live");
  }

  // Uploads come first: while one is under way nothing renews a lease.
  Result<void> start(RemoteNode& node, Leftovers& journal) {
    std::vector<std::string> files = options_.uploads;
    if (!target_.upload.empty()) files.push_back(target_.upload);
    for (const std::string& file : files) {
      auto uploaded = node.link.upload(file);
      if (!uploaded) return uploaded.error();
      const std::lock_guard lock(mutex_);
      uploads_[node.link.node().name][file] = uploaded.value();
    }
    auto intent = journal.intend_node(
        connection_text(node.link.node(), fill_in(options_.inventory.state, node.link.node()), node.link.folder()),
        node.link.node().name);
    if (!intent) return intent.error();
    {
      const std::lock_guard lock(mutex_);
      intents_[node.link.node().name] = intent.value();
    }
    if (auto started = node.start_keeper(); !started) return started;
    const auto marked = node.link.shell(": >" + mark_of_plan(options_, node.link.node()));
    return marked ? Result<void>() : marked.error();
  }

  // Before any of them is touched.
  Result<void> survey(RemoteNode& node) {
    const auto free = node.link.ask({{"do", "survey"}, {"service", service_of(options_, node)}});
    if (!free) return free.error();
    node.survey = free.value();
    return {};
  }

  Result<void> leave(RemoteNode& node, bool others_are_down) {
    const auto left = node.link.ask({{"do", "leave"}, {"others_are_down", others_are_down}},
                                    script_limit * 2 + options_.inventory.time_to_live * 2);
    if (!left) return left.error();
    const auto remaining = left.value().value("remaining", std::vector<std::string>());
    if (remaining.empty()) return {};
    return Error::environment(
        masked(fmt::format("node {}: {}", node.link.node().name, fmt::join(remaining, "; ")), node.link.node().secrets),
        "fix that, then run `faultline doctor --heal`");
  }

  std::string how_it_was_left(const RemoteNode& node) const {
    return fmt::format(
        "node {} ({}) was left with its daemon {}{}{}{}. It heals itself after {} at the latest; `faultline doctor "
        "--heal` makes sure",
        node.link.node().name, node.link.node().ssh.to_string(),
        std::array{"down", "running", "paused"}[static_cast<std::size_t>(node.state)], node.is_cut ? ", cut off" : "",
        node.is_shaped ? ", its packets held or changed" : "", node.bent ? ", its clock wrong" : "",
        to_text(options_.inventory.time_to_live));
  }

  Result<void> run_script(RemoteNode& node, const std::string& command, const char* what) {
    if (command.empty()) return {};
    const auto output = output_of_script(node, command, what);
    return output ? Result<void>() : output.error();
  }

  Result<std::string> output_of_script(RemoteNode& node, const std::string& command, const char* what) {
    auto done = node.link.ask({{"do", "command"},
                               {"command", command},
                               {"environment", node.environment},
                               {"log", node.link.folder() + "/logs/" + what + ".log"},
                               {"limit_ns", Duration(script_limit).count()}},
                              script_limit * 2);
    if (!done) return done.error();
    if (const int status = done.value().value("status", -1); status != 0) {
      return Error::environment(
          fmt::format("node {}: the {} command failed with status {}: {}", node.link.node().name, what, status,
                      escape_controls(masked(done.value().value("output", ""), node.link.node().secrets))),
          "run it by hand on the node");
    }
    return done.value().value("output", "");
  }

  // Logs are fetched whatever else fails. A node that is lost keeps its entry in the journal: a later run, or `doctor --heal`, goes there.
  Result<void> end(RemoteNode& node, const fs::path& logs, bool others_are_down) {
    const NodeName& name = node.link.node().name;
    Result<void> outcome;
    const auto keep = [&](const Result<void>& step) {
      if (!step && outcome.ok()) outcome = step;
    };
    const bool kept = !node.hello.is_null();
    if (kept && !node.link.is_lost()) keep(leave(node, others_are_down));
    if (kept && !logs.empty()) {
      std::vector<std::string> files;
      for (const std::string& file : target_.log_files) files.push_back(node.link.path(file));
      keep(node.link.fetch(node.link.folder() + "/logs", files, logs / name));
    }
    if (kept) {
      auto ended = node.link.ask({{"do", "end"}});
      if (!ended) keep(ended.error());
      if (ended && !ended.value().value("remaining", std::vector<std::string>()).empty()) {
        keep(Error::environment(fmt::format(
            "node {}: {}", name, fmt::join(ended.value()["remaining"].get<std::vector<std::string>>(), "; "))));
      } else if (ended) {
        healed(name);
      }
    } else if (was_intended(name) && !node.link.is_lost()) {
      // Nobody knows how far its keeper came.
      const auto swept = node.link.heal(node.link.folder());
      if (swept && swept.value().remaining.empty()) healed(name);
    }
    return outcome;
  }

  bool was_intended(const NodeName& name) {
    const std::lock_guard lock(mutex_);
    return intents_.contains(name);
  }

  void healed(const NodeName& name) {
    const std::lock_guard lock(mutex_);
    if (const auto found = intents_.find(name); found != intents_.end()) journal_->healed(found->second);
  }

  RemoteOptions options_;
  InventoryTarget target_;
  RemoteNodes nodes_;
  Takeover takeover_{ServiceProbe()};
  std::optional<Error> damage_;
  Leftovers* journal_ = nullptr;
  std::mutex mutex_;  // guards the next two, which threads for each node fill
  std::map<NodeName, Leftovers::Id> intents_;
  std::map<NodeName, std::map<std::string, std::string>> uploads_;  // by the name of the file here
};

}  // namespace

std::shared_ptr<Machines> make_machines(RemoteOptions options) {
  return std::make_shared<RemoteMachines>(std::move(options));
}

Result<std::vector<std::string>> heal_node(const std::string& run_id, const std::string& node,
                                           const std::string& connection) {
  const Json where = Json::parse(connection, nullptr, false);
  auto agent = find_agent();
  if (!agent) return agent.error();
  if (!where.is_object()) return Error::environment("its entry in the journal cannot be read");
  LinkOptions options{.node = {.name = node, .sudo = where.value("sudo", false)},
                      .state = where.value("state", ""),
                      .run_id = run_id,
                      .time_to_live = std::chrono::seconds(15),
                      .agent = agent.value(),
                      .attempts = 2};
  options.node.ssh = {.host = where.value("host", ""),
                      .port = where.value("port", std::uint16_t(22)),
                      .user = where.value("user", ""),
                      .key = where.value("key", ""),
                      .known_hosts = where.value("known_hosts", ""),
                      .check_host_key = where.value("check", true),
                      .identities = where.value("identities", std::vector<std::string>()),
                      .proxy_command = where.value("proxy", ""),
                      .certificates = where.value("certificates", std::vector<std::string>()),
                      .agent = where.value("agent", "")};
  for (const Json& known : where.value("host_keys", Json::array()))
    options.node.ssh.host_keys.push_back({known.at(0), known.at(1), known.at(2)});
  NodeLink link(std::move(options));
  std::vector<std::string> lines;
  // Connecting sweeps: if its lease has lapsed, that has found the run.
  auto swept = link.connect();
  if (!swept) return swept.error();
  std::vector<Swept> found = std::move(swept).value();
  std::erase_if(found, [&](const Swept& run) { return run.run_id != run_id; });
  if (found.empty() || found.front().live) {
    auto healed = link.heal(where.value("folder", ""));
    if (!healed) return healed.error();
    found = {healed.value()};
  }
  if (!found.front().remaining.empty())
    return Error::environment(fmt::format("{}", fmt::join(found.front().remaining, "; ")));
  return found.front().done;
}

}  // namespace faultline::live::remote
