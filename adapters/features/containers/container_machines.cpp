#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <fstream>

#include "adapters/live/clock/seccomp.hpp"
#include "adapters/live/local/cpu_pressure.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/live/local/this_machine.hpp"
#include "adapters/live/local/volume.hpp"
#include "adapters/live/secrets/secret_search.hpp"
#include "compose_copy.hpp"
#include "container.hpp"
#include "container_network.hpp"

namespace faultline::live::containers {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view own_projects = "faultline";

class ContainerMachines final : public Machines {
 public:
  explicit ContainerMachines(ContainerOptions options)
      : options_(std::move(options)), host_(this_machine({.run_directory = options_.run_directory})) {}

  Result<void> open(const std::vector<NodeName>& nodes, const std::string& run_id, Leftovers& journal) override {
    if (::geteuid() != 0) {
      return Error::environment("faults in containers need root",
                                "run it with sudo, against a runtime that is not rootless");
    }
    auto runtime = Runtime::find(options_.runtime);
    if (!runtime) return runtime.error();
    runtime_ = std::move(runtime).value();
    journal_ = &journal;
    if (auto opened = host_->open(nodes, run_id, journal); !opened) return opened;
    const auto found = existing();
    if (!found) return found.error();
    return found.value().empty() ? bring_up(fmt::format("{}{}", own_projects, run_id)) : borrow(found.value());
  }

  Result<std::unique_ptr<Network>> make_network(const std::vector<NodeName>& nodes,
                                                const NetworkNeeds& needs) override {
    const auto tool = choose_filter_tool();
    if (!tool) return tool.error();
    std::vector<std::string> ids;
    std::vector<std::vector<std::uint16_t>> ports;
    for (const NodeName& node : nodes) {
      ids.push_back(containers_.at(node).id);
      const std::uint16_t own = std::ranges::find(options_.nodes, node, &ContainerNode::name)->client_port;
      ports.push_back(options_.ports);
      if (own != 0) ports.back().front() = own;
    }
    return std::unique_ptr<Network>(
        std::make_unique<ContainerNetwork>(NetworkOptions{.nodes = nodes, .run_id = journal_->run_id(), .needs = needs},
                                           tool.value(), *runtime_, ids, ports));
  }

  // The data directory stays empty: files of containers do not rot.
  Result<void> prepare(NodePlace& place) override { return host_->prepare(place); }
  std::unique_ptr<DiskFiles> make_files(const NodeName& node) override { return host_->make_files(node); }
  std::unique_ptr<ClockControl> make_clock(const NodeName& node) override { return host_->make_clock(node); }
  std::string program_of(const NodeDaemon& daemon) const override { return host_->program_of(daemon); }
  std::optional<std::vector<std::string>> listeners(const NodeDaemon& daemon) const override {
    return host_->listeners(daemon);
  }
  Result<std::string> run(const DaemonSpec& command) override { return host_->run(command); }
  std::optional<Error> lost() const override { return std::nullopt; }
  void stop_waiting() override { is_stopping_ = true; }
  bool keeps_data() const override { return !containers_.empty() && (project_.empty() || has_earlier_data_); }
  bool keeps_daemons() const override { return true; }
  Result<void> empty_data(const NodePlace&) override { return can(Ability::joining, "wipe"); }

  std::unique_ptr<NodeDaemon> make_daemon(DaemonSpec spec) override {
    const std::string& id = containers_.at(spec.name).id;
    return std::make_unique<Container>(*runtime_, id, since_, std::move(spec));
  }

  Result<std::unique_ptr<DiskControl>> supervise_disk(const NodeName&, std::uint64_t, bool) override {
    return can(Ability::supervised_disks, {}).error();
  }

  // The runtime finds its processes by their cgroup.
  Result<std::unique_ptr<NodePressure>> press(NodeDaemon& daemon, double speed) override {
    auto pressure = CpuPressure::start(daemon, daemon.spec().name, speed, *journal_, /*may_change_cgroup=*/false);
    if (!pressure) return pressure.error();
    return std::unique_ptr<NodePressure>(std::move(pressure).value());
  }

  Result<LossReport> shut_down_image(const NodeName& node) override {
    LossReport sum;
    for (auto [volume, end] = volumes_.equal_range(node); volume != end; ++volume) {
      const auto lost = volume->second->lose();
      if (!lost) return lost;
      sum.pages += lost.value().pages;
      sum.entries += lost.value().entries;
    }
    return sum;
  }

  Result<void> can(Ability ability, std::string_view kind) const override {
    switch (ability) {
      case Ability::partitions:
      case Ability::clocks:
      case Ability::disk_images: return host_->can(ability, kind);
      case Ability::supervised_disks:
        return Error::bad_input("faultline cannot fail single calls of a daemon in a container",
                                "use --nemesis power, or start the daemon without its container by [node] start");
      case Ability::joining:
      case Ability::upgrades:
      case Ability::frames:
      case Ability::open_logs: break;
    }
    return Error::bad_input("that cannot be done with containers, whose commands are fixed",
                            "start the daemon by [node] start");
  }

  Result<void> close(const fs::path& logs) override {
    std::vector<Result<void>> steps;
    for (const auto& [node, container] : std::exchange(containers_, {})) {
      const bool goes_on = project_.empty() && container.pid != 0;
      const auto left = goes_on ? runtime_->call({"start", container.id})
                                : runtime_->call({"stop", "-t", project_.empty() ? "10" : "0", container.id});
      if (!left) steps.emplace_back(left.error());
      std::error_code ignored;
      fs::create_directories(logs / node, ignored);
      runtime_->save_log(container.id, since_, logs / node / "daemon.log");
    }
    for (const auto& volume : std::exchange(volumes_, {})) steps.push_back(volume.second->unmount());
    if (!project_.empty()) {
      const auto removed =
          output_of(run_command(runtime_->removal(std::exchange(project_, "")), "", "", std::chrono::minutes(2)),
                    runtime_->program());
      if (!removed) steps.emplace_back(removed.error());
    }
    steps.push_back(host_->close(logs));
    const auto intents = std::exchange(intents_, {});
    for (const Result<void>& step : steps) {
      if (!step) return step;
    }
    for (const Leftovers::Id intent : intents) journal_->healed(intent);
    return {};
  }

 private:
  using ByNode = std::map<NodeName, Inspected>;

  Result<void> intend(const std::string& done, const std::vector<std::string>& command) {
    const auto intent = journal_->intend_undo(done, command);
    if (intent) intents_.push_back(intent.value());
    return intent ? Result<void>() : intent.error();
  }

  Result<ByNode> by_node(const std::vector<Inspected>& project) const {
    ByNode found;
    for (const ContainerNode& node : options_.nodes) {
      std::vector<Inspected> replicas = project;
      std::erase_if(replicas, [&](const Inspected& one) { return one.service != node.source; });
      if (node.replica >= replicas.size())
        return Error::environment(fmt::format("{}: there is no container for {}", options_.compose.string(), node.name),
                                  "bring all of the project up, or all of it down");
      found[node.name] = replicas[node.replica];
    }
    return found;
  }

  // Empty: the project does not run. Those of other runs do not count.
  Result<ByNode> existing() const {
    if (options_.compose.empty()) {
      ByNode found;
      for (const ContainerNode& node : options_.nodes) {
        const auto seen = runtime_->inspect(node.source);
        if (!seen) return Error::environment(seen.error().message, "create it, or correct [node] container or --nodes");
        found[node.name] = seen.value();
      }
      return found;
    }
    auto all = runtime_->labelled(project_label);
    if (!all) return all.error();
    std::erase_if(all.value(), [&](const Inspected& one) {
      std::error_code unknown;
      const fs::path file = fs::path(one.folder) / one.files.substr(0, one.files.find(','));
      const bool is_of_a_run = one.project.starts_with(own_projects) &&
                               one.project.size() == own_projects.size() + journal_->run_id().size();
      return one.pid == 0 || is_of_a_run || !fs::equivalent(file, options_.compose, unknown);
    });
    return all.value().empty() ? ByNode() : by_node(all.value());
  }

  // A runtime's default profile kills for no call, which matters where no filter can be suspended, as without root.
  static void trust_default_profiles(const ByNode& found) {
    const auto has_own_profile = [](const auto& entry) { return entry.second.has_own_seccomp_profile; };
    if (std::ranges::none_of(found, has_own_profile)) live::clock::trust_filter_of_nodes();
  }

  Result<void> borrow(const ByNode& found) {
    trust_default_profiles(found);
    if (options_.images)
      return Error::environment(
          "these containers exist already, and power faults need volumes created by faultline",
          "remove `power`, or bring the Compose project down: faultline then starts a copy of it");
    for (const auto& [node, container] : found) {
      if (container.vanishes)
        return Error::environment("the container " + container.name + " would be removed by its first kill",
                                  "create it without --rm");
      // Either ends whatever a dead harness has left in it.
      const bool ran = container.pid != 0;
      const auto noted = intend((ran ? "restarted container " : "stopped container ") + container.name,
                                {runtime_->program(), ran ? "restart" : "stop", "-t", "2", container.id});
      if (!noted) return noted;
      containers_[node] = container;
      if (const auto started = runtime_->call({"start", container.id}); !started) return started.error();
    }
    return {};
  }

  Result<void> bring_up(const std::string& project) {
    const bool is_podman_compose = runtime_->uses_podman_compose();
    auto config = compose_config(options_.compose, project, /*ask_docker=*/!is_podman_compose);
    if (!config) return config.error();
    ComposeCopy copy(std::move(config).value(), project, is_podman_compose);
    declare_secrets_in(copy.text(), TextKind::configuration);
    if (auto own = options_.images ? copy.check_power_can_be_cut(options_.nodes) : Result<void>(); !own) return own;
    NodePlace place{.name = options_.nodes.front().name};
    if (auto prepared = host_->prepare(place); !prepared) return prepared;
    const fs::path scratch = place.data_directory.parent_path();
    const auto has_files = copy.separate_storage(scratch / ".mounts");
    if (!has_files) return has_files.error();
    const auto file = write_copy(copy, scratch);
    if (!file) return file.error();
    if (auto noted = intend("removed Compose project " + project, runtime_->removal(project)); !noted) return noted;
    project_ = project;
    has_earlier_data_ = has_files.value();
    const bool adds_aliases = is_podman_compose && !copy.aliases().empty();
    if (auto made = options_.images || adds_aliases ? up(file.value(), "--no-start") : Result<void>(); !made)
      return made;
    if (auto added = adds_aliases ? add_aliases(copy) : Result<void>(); !added) return added;
    for (const auto& [node, container] : options_.images ? containers_ : ByNode()) {
      if (auto mounted = mount_images(node, container); !mounted) return mounted;
    }
    return up(file.value(), "-d");
  }

  // Into the run's scratch directory, and for root alone: variables may have put secrets into it.
  Result<fs::path> write_copy(const ComposeCopy& copy, const fs::path& scratch) const {
    const fs::path file = scratch / ".compose.json";
    std::ofstream out(file);
    std::error_code error;
    fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write, error);
    if (!error && out << copy.text() << std::flush) return file;
    return Error::environment("cannot write " + file.string(), "free some disk space");
  }

  Result<void> add_aliases(const ComposeCopy& copy) const {
    const auto all = runtime_->labelled(fmt::format("{}={}", project_label, project_));
    if (!all) return all.error();
    for (const Inspected& container : all.value()) {
      const auto alias = copy.aliases().find(container.service);
      if (alias == copy.aliases().end()) continue;
      if (auto added = runtime_->add_alias(container, alias->second); !added) return added;
    }
    return {};
  }

  // Not every Compose tool ends with an error when it fails.
  Result<void> up(const fs::path& file, const std::string& option) {
    const auto said = runtime_->compose_up(file, project_, option, [this] { return is_stopping_.load(); });
    const auto all = said ? runtime_->labelled(fmt::format("{}={}", project_label, project_)) : said.error();
    if (!all) return all.error();
    auto found = by_node(all.value());
    if (found) trust_default_profiles(found.value());
    if (!found)
      return Error::environment(found.error().message + last_lines(said.value()),
                                "check whether the project comes up by hand");
    containers_ = std::move(found).value();
    return {};
  }

  // Over the volumes that this run has made for this node alone, with what the image has put into them.
  Result<void> mount_images(const NodeName& node, const Inspected& container) {
    NodePlace place{.name = node};
    if (auto prepared = host_->prepare(place); !prepared) return prepared;
    for (const auto& entry : container.volumes) {
      const auto users = std::ranges::count_if(
          containers_, [&](const auto& other) { return other.second.volumes.contains(entry.first); });
      if (!entry.first.starts_with(project_ + "_") || users > 1) continue;
      const auto why = runtime_->why_not_private(entry.first);
      if (!why || !why.value().empty()) return why ? power_refused(node, entry.first, why.value()) : why.error();
      const std::string& folder = entry.second;
      const std::string copy = place.data_directory.parent_path() / entry.first;
      auto copied = run_checked({"cp", "-aT", folder, copy}, "", "");
      auto volume = copied ? Volume::make(copy + ".img", folder, *journal_) : copied.error();
      if (!volume) return volume.error();
      volumes_.emplace(node, std::move(volume).value());
      copied = run_checked({"cp", "-aT", copy, folder}, "", "");
      if (copied) copied = run_checked({"sync", "-f", folder}, "", "");
      if (!copied) return copied.error();
    }
    if (volumes_.contains(node)) return {};
    return Error::environment("node " + node + " has no volume of its own for a power fault",
                              "give its data a named volume in the Compose file, or remove `power`");
  }

  const ContainerOptions options_;
  const std::shared_ptr<Machines> host_;
  const std::int64_t since_ = std::time(nullptr);
  std::optional<Runtime> runtime_;
  std::atomic<bool> is_stopping_{false};
  Leftovers* journal_ = nullptr;
  std::vector<Leftovers::Id> intents_;
  std::string project_;            // that is ours; empty: the containers are borrowed
  bool has_earlier_data_ = false;  // The copy begins with the user's files, which may hold keys.
  ByNode containers_;              // as they were found
  std::multimap<NodeName, std::unique_ptr<Volume>> volumes_;
};

}  // namespace

std::shared_ptr<Machines> make_machines(ContainerOptions options) {
  return std::make_shared<ContainerMachines>(std::move(options));
}

}  // namespace faultline::live::containers
