#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/socket.h>

#include <algorithm>

#include <faultline/live/local_cluster.hpp>
#include <faultline/live/remote.hpp>
#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "agents.hpp"
#include "takeover.hpp"

namespace faultline::live::remote {
namespace {

namespace fs = std::filesystem;
constexpr auto script_limit = std::chrono::minutes(2);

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
    if (auto connected = agents_.connect(); !connected) return connected;
    // Nothing renews a lease during an upload.
    if (auto uploaded = on_each(nodes_, [&](RemoteNode& node) { return upload(node); }); !uploaded) return uploaded;
    if (auto started = agents_.start(journal); !started) return started;
    if (auto fit = options_.on_reached ? options_.on_reached(*this) : Result<void>(); !fit) return fit;
    const auto surveyed = on_each(nodes_, [&](RemoteNode& node) { return survey(node); });
    if (surveyed) find_peer_addresses(nodes_);
    return surveyed && target_.takes_over ? takeover_.check_before(nodes_, options_.inventory.nodes.size()) : surveyed;
  }

  Result<std::unique_ptr<Network>> make_network(const std::vector<NodeName>& nodes,
                                                const NetworkNeeds& needs) override {
    return std::unique_ptr<Network>(
        std::make_unique<RemoteNetwork>(nodes_, nodes, needs, target_.start.empty() ? options_.target : ""));
  }

  Result<void> prepare(NodePlace& place) override {
    // No node gets its copy before all have blocked their original data.
    if (!std::exchange(has_moved_in_, true)) {
      if (auto moved = on_each(nodes_, [&](RemoteNode& node) { return move_in(node); }); !moved) return moved;
    }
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

  std::optional<Error> lost() const override { return first_loss(nodes_); }

  Result<LossReport> shut_down_image(const NodeName&) override { return can(Ability::disk_images, {}).error(); }
  Result<std::string> run(const DaemonSpec& spec) override {
    if (!spec.user.empty()) (void)node_of(spec.name).link.ask({{"do", "let_in"}}).ok();  // else the command fails
    std::string script = "exec";
    const auto command = as_user(spec.user, with_uploads(spec.command, uploads_[spec.name]));
    for (const std::string& word : within(spec.working_directory, spec.environment, command))
      script += " " + shell_word(word);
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
      case Ability::partitions: {
        const auto filters = works(std::string(kind), "filter_error");
        return filters && is_traffic_fault(kind) ? works(std::string(kind), "queue_error") : filters;
      }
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
    return without_value(node_of(place.name).link.ask({{"do", "empty"}}));
  }

  Result<void> close(const fs::path& logs) override {
    if (nodes_.empty()) return {};
    const Undone undone = agents_.leave();
    if (const auto back = target_.takes_over && has_moved_in_ ? give_back(undone) : Result<void>(); !back)
      damage_ = back.error();
    const auto ended = agents_.end(undone, logs);
    nodes_.clear();
    return damage_ ? Result<void>(*damage_) : ended;
  }

 private:
  RemoteNode& node_of(const NodeName& name) { return node_named(nodes_, name); }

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
    if (target_.is_found_after_start()) {
      return Error::bad_input("the disk of a daemon that is found by pid-file or pattern cannot be made to fail",
                              "let `start` stay in the foreground, as the daemon itself");
    }
    return works("disk", "disk_error");
  }

  Result<void> upload(RemoteNode& node) {
    std::vector<std::string> files = options_.uploads;
    if (!target_.upload.empty()) files.push_back(target_.upload);
    for (const std::string& file : files) {
      auto uploaded = node.link.upload(file);
      if (!uploaded) return uploaded.error();
      const std::lock_guard lock(mutex_);
      uploads_[node.link.node().name][file] = uploaded.value();
    }
    return without_value(node.link.shell(": >" + mark_of_plan(options_, node.link.node())));
  }

  // Before any of them is touched.
  Result<void> survey(RemoteNode& node) {
    const auto free = node.link.ask({{"do", "survey"}, {"service", service_of(options_, node)}});
    if (!free) return free.error();
    node.survey = free.value();
    return {};
  }

  Result<void> move_in(RemoteNode& node) {
    return without_value(node.link.ask({{"do", "move_in"}, {"service", service_of(options_, node)}}, script_limit));
  }

  // Services start on their original data only once no node has a copy.
  Result<void> give_back(const Undone& undone) {
    if (auto safe = check_no_copy_is_left(undone); !safe) return safe;
    const auto restored = on_each(nodes_, [](RemoteNode& node) -> Result<void> {
      const auto reply = node.link.ask({{"do", "restore_service"}}, script_limit * 2);
      return reply ? check_nothing_remains(node, swept_from(reply.value())) : reply.error();
    });
    return restored ? takeover_.check_after(nodes_) : restored;
  }

  Result<void> run_script(RemoteNode& node, const std::string& command, const char* what) {
    if (command.empty()) return {};
    return without_value(output_of_script(node, command, what));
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

  RemoteOptions options_;
  InventoryTarget target_;
  RemoteNodes nodes_;
  Takeover takeover_{ServiceProbe()};
  std::optional<Error> damage_;
  Agents agents_{options_, nodes_};
  bool has_moved_in_ = false;
  std::mutex mutex_;  // guards the next one, which threads for each node fill
  std::map<NodeName, std::map<std::string, std::string>> uploads_;  // by the name of the file here
};

}  // namespace

std::shared_ptr<Machines> make_machines(RemoteOptions options) {
  return std::make_shared<RemoteMachines>(std::move(options));
}

}  // namespace faultline::live::remote
