#include "this_machine.hpp"

#include "adapters/live/clock/seccomp.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "cpu_pressure.hpp"
#include "gate/gate.hpp"
#include "leftovers/mounts.hpp"
#include "node_clock.hpp"
#include "node_disk.hpp"
#include "spawn.hpp"
#include "volume.hpp"

namespace faultline::live {

namespace {

namespace fs = std::filesystem;

Result<void> make_folder(const fs::path& folder) {
  std::error_code error;
  fs::create_directories(folder, error);
  if (!error) return {};
  return Error::environment("cannot create " + folder.string() + ": " + error.message(),
                            "choose another --out directory");
}

Result<void> clocks_can_be_bent() {
  static const Result<void> works = clock_faults_work();
  if (works) return {};
  return Error::bad_input("this machine cannot skew clocks: " + works.error().message, works.error().remedy);
}

Result<void> disks_can_be_supervised() {
  static const Result<bool> works = disk_faults_work();
  if (works) return {};
  return Error::environment("this machine cannot supervise disks: " + works.error().message, works.error().remedy);
}

Result<void> images_can_be_made() {
  const Result<void> works = disk_images_work();
  if (works) return {};
  return Error::bad_input("this machine cannot use disk images: " + works.error().message, works.error().remedy);
}

class ThisMachine final : public Machines {
 public:
  explicit ThisMachine(const LocalClusterOptions& options)
      : logs_(options.run_directory / "nodes"),
        network_(options.network),
        framer_(options.framer),
        has_images_(options.disks.images) {}

  Result<void> open(const std::vector<NodeName>&, const std::string& run_id, Leftovers& journal) override {
    run_id_ = run_id;
    journal_ = &journal;
    std::error_code error;
    const fs::path scratch = fs::temp_directory_path(error) / ("faultline-" + run_id);
    if (error)
      return Error::environment("no directory for temporary files: " + error.message(),
                                "set TMPDIR to a directory that you own");
    const auto made = make_scratch_folder(journal, scratch);
    if (!made) return made.error();
    scratch_entry_ = made.value();
    scratch_ = scratch;
    return {};
  }

  Result<std::unique_ptr<Network>> make_network(const std::vector<NodeName>& nodes,
                                                const NetworkNeeds& needs) override {
    auto made = live::make_network({.nodes = nodes,
                                    .run_id = run_id_,
                                    .kind = network_,
                                    .framer = framer_,
                                    .needs = needs,
                                    .leftovers = journal_});
    if (made && needs.gate) {
      made.value()->gate()->log_to(logs_.parent_path());
      made.value()->gate()->read_with(needs.reader);
    }
    return made;
  }

  Result<void> prepare(NodePlace& place) override {
    std::error_code ignored;
    place.data_directory = scratch_ / place.name;
    place.log_file = fs::absolute(logs_ / place.name / "daemon.log", ignored);
    if (auto data = make_folder(place.data_directory); !data) return data;
    if (auto temporary = make_folder(temporary_directory(place.name)); !temporary) return temporary;
    // The daemon may run as another user.
    fs::permissions(temporary_directory(place.name), fs::perms::all | fs::perms::sticky_bit, ignored);
    if (auto logs = make_folder(place.log_file.parent_path()); !logs) return logs;
    if (!has_images_) return {};
    auto volume = Volume::make(scratch_ / (place.name + ".img"), place.data_directory, *journal_);
    if (!volume) return Error::environment("node " + place.name + ": " + volume.error().message, volume.error().remedy);
    volumes_[place.name] = std::move(volume).value();
    return {};
  }

  // The JVM ignores TMPDIR. A flag on its command line still overrides this option.
  void direct_temporary_files(DaemonSpec& spec) const override {
    const std::string directory = temporary_directory(spec.name);
    if (!spec.environment.emplace("TMPDIR", directory).second) return;
    const char* inherited = std::getenv("JAVA_TOOL_OPTIONS");
    std::string& options =
        spec.environment.emplace("JAVA_TOOL_OPTIONS", inherited == nullptr ? "" : inherited).first->second;
    options = "-Djava.io.tmpdir=\"" + directory + "\"" + (options.empty() ? "" : " ") + options;
  }

  std::unique_ptr<NodeDaemon> make_daemon(DaemonSpec spec) override {
    return std::make_unique<Daemon>(std::move(spec), journal_);
  }
  std::unique_ptr<ClockControl> make_clock(const NodeName& node) override {
    return std::make_unique<NodeClock>(*journal_, node);
  }
  std::unique_ptr<DiskFiles> make_files(const NodeName& node) override {
    return std::make_unique<LocalFiles>(scratch_ / node);
  }

  Result<std::unique_ptr<DiskControl>> supervise_disk(const NodeName& node, std::uint64_t seed, bool reads) override {
    if (auto works = disks_can_be_supervised(); !works) return works.error();
    auto supervisor = DiskSupervisor::make(
        {.data = scratch_ / node, .shadow = scratch_ / (".shadow-" + node), .seed = seed, .reads = reads});
    if (!supervisor) return supervisor.error();
    clock::trust_filter_of_nodes();
    return std::unique_ptr<DiskControl>(std::make_unique<LocalDisk>(std::move(supervisor).value()));
  }

  Result<std::unique_ptr<NodePressure>> press(NodeDaemon& daemon, double speed) override {
    auto pressure = CpuPressure::start(daemon, daemon.spec().name, speed, *journal_);
    if (!pressure) return pressure.error();
    return std::unique_ptr<NodePressure>(std::move(pressure).value());
  }

  Result<LossReport> shut_down_image(const NodeName& node) override { return volumes_.at(node)->lose(); }

  Result<std::string> run(const DaemonSpec& spec) override {
    const auto command = within(spec.working_directory, as_command(spec.environment), as_user(spec.user, spec.command));
    return output_of(
        run_command(command, "", spec.name_space, std::chrono::minutes(2), [this] { return is_stopping_.load(); }),
        spec.command.front());
  }

  std::optional<std::vector<std::string>> listeners(const NodeDaemon& daemon) const override {
    std::vector<std::string> all;
    for (const pid_t pid : family_of(daemon.identity().pid)) {
      for (std::string& address : listening_of(pid)) all.push_back(std::move(address));
    }
    return all;
  }

  std::string program_of(const NodeDaemon& daemon) const override {
    std::error_code ignored;
    return fs::read_symlink("/proc/" + std::to_string(daemon.identity().pid) + "/exe", ignored).string();
  }

  Result<void> can(Ability ability, std::string_view) const override {
    switch (ability) {
      case Ability::clocks: return clocks_can_be_bent();
      case Ability::supervised_disks: return disks_can_be_supervised();
      case Ability::disk_images: return images_can_be_made();
      case Ability::frames:
        if (network_ != NetworkKind::namespaces) break;
        return Error::bad_input("frames between nodes are only seen by the fault proxy, not in namespaces",
                                "use --network proxy, or another trigger");
      case Ability::partitions:
      case Ability::joining:
      case Ability::upgrades:
      case Ability::open_logs: break;
    }
    return {};
  }

  Result<void> empty_data(const NodePlace& place) override { return empty_tree(place.data_directory); }

  void stop_waiting() override { is_stopping_ = true; }
  std::optional<Error> lost() const override { return std::nullopt; }

  // The logs are where they belong already.
  Result<void> close(const fs::path&) override {
    Result<void> unmounted;
    for (const auto& [node, volume] : volumes_) {
      if (auto gone = volume->unmount(); !gone) unmounted = gone;
    }
    if (!unmounted || scratch_.empty()) return unmounted;
    volumes_.clear();
    if (auto removed = remove_tree(scratch_); !removed) return removed;
    journal_->healed(scratch_entry_);
    scratch_.clear();
    return {};
  }

 private:
  [[nodiscard]] fs::path temporary_directory(const NodeName& node) const { return scratch_ / (".tmp-" + node); }

  const fs::path logs_;
  const NetworkKind network_;
  const MakeFramer framer_;
  const bool has_images_;
  std::atomic<bool> is_stopping_{false};
  std::string run_id_;
  Leftovers* journal_ = nullptr;
  fs::path scratch_;
  Leftovers::Id scratch_entry_ = 0;
  std::map<NodeName, std::unique_ptr<Volume>> volumes_;
};

}  // namespace

Result<void> disk_images_work() {
  static const Result<void> works = volumes_work();
  return works;
}

std::shared_ptr<Machines> this_machine(const LocalClusterOptions& options) {
  return std::make_shared<ThisMachine>(options);
}

}  // namespace faultline::live
