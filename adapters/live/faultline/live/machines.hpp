// Machines: what a LocalCluster needs of the machines its nodes live on, this one or others: their network, a place for data and
// log, daemons, their clocks and disks. Also the ports that a local and a remote node share: NodeDaemon, ClockControl, DiskControl, DiskFiles
// and NodePressure.
//
// Owned by the cluster's options; used under the cluster's lock, except that NodeDaemon may be used from any thread. Every call is
// bounded. Errors name the node. A node that cannot be reached any more is *lost*: its calls fail at once, what it was last known to be
// is what it is.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <faultline/fault.hpp>
#include <faultline/live/clock.hpp>
#include <faultline/live/disk.hpp>
#include <faultline/live/file_rot.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/live/network.hpp>
#include <faultline/time.hpp>

namespace faultline::live {

struct DaemonSpec {
  std::string name;                                // of the node, for messages
  std::vector<std::string> command;                // argv; the first is a path or found in PATH
  std::map<std::string, std::string> environment;  // in addition to the harness's own
  std::filesystem::path working_directory;         // empty: the harness's own
  std::filesystem::path log_file;                  // appended to
  std::filesystem::path name_space;                // path of a network namespace; empty: the harness's own
  std::vector<Endpoint> ports;                     // must be free (as seen in the namespace) before a start
  // What the child does right before it executes the command, with a descriptor that is open at the start: async-signal-safe, 0 is success.
  int (*before_exec)(int descriptor) = nullptr;
  int before_exec_descriptor = -1;
  std::string user;            // empty: the one who starts it
  DaemonStreams streams = {};  // only on this machine
};

// A part of a log.
struct LogChunk {
  std::string text;
  std::uint64_t end = 0;  // the offset behind it
  bool has_more = false;
  std::uint64_t log_size = UINT64_MAX;  // when this was read, if that is known
};

// One daemon of a node. See Daemon for what each call promises.
struct NodeDaemon {
  enum class State { down, running, paused };
  // What happens around the moment the child executes its command: gets its pid and the call that lets it go, makes that call exactly once
  // and returns its outcome. Of a remote daemon the pid is 0.
  using Launch = std::function<Result<void>(pid_t pid, const std::function<Result<void>()>& release)>;

  virtual ~NodeDaemon() = default;
  virtual Result<void> start(const Launch& launch) = 0;
  virtual Result<void> kill() = 0;
  virtual Result<void> pause() = 0;
  virtual Result<void> resume() = 0;
  virtual bool nudge(int signal) = 0;
  virtual Result<void> stop(Duration grace) = 0;
  [[nodiscard]] virtual State state() const = 0;
  [[nodiscard]] virtual ProcessIdentity identity() const = 0;
  [[nodiscard]] virtual std::string end() const = 0;
  [[nodiscard]] virtual bool ended_unasked() const = 0;
  [[nodiscard]] virtual const DaemonSpec& spec() const = 0;
  virtual void set_spec(DaemonSpec spec) = 0;
  [[nodiscard]] virtual std::string log_tail(std::size_t lines) const = 0;
  // Whole lines of its log from that offset on; with `to_end` also a last one without its end. Nothing if the log cannot be
  // read now.
  [[nodiscard]] virtual LogChunk read_log(std::uint64_t offset, bool /*to_end*/) const {
    return {.text = {}, .end = offset};
  }
};

// The clocks of a node's daemon, across its restarts. See NodeClock.
struct ClockControl {
  virtual ~ClockControl() = default;
  // Patches the process unless it is patched already, and makes the change.
  virtual Result<void> change(pid_t pid, const ClockChange& change) = 0;
  // A NodeDaemon::Launch that makes the changes before the first instruction of the daemon.
  virtual Result<void> launch(pid_t pid, const std::function<Result<void>()>& release,
                              const std::vector<ClockChange>& changes) = 0;
  // Whether the process with this pid is patched.
  [[nodiscard]] virtual bool bends(pid_t pid) const = 0;
  // REQUIRES: bends(). See ClockFault.
  virtual Result<ClockSkew> read_back() = 0;
  // How often the daemon read the clocks of the group.
  [[nodiscard]] virtual std::uint64_t reads(ClockGroup group) const = 0;
  [[nodiscard]] virtual Duration settles_in() const = 0;
  // The reason for each other process of the node that could not be patched, and kept its true clocks.
  [[nodiscard]] virtual std::vector<std::string> unreached() const { return {}; }
  // Whether change() has failed for lack of the right to trace a process of the daemon.
  [[nodiscard]] virtual bool is_denied() const { return false; }
  // Whether launch() also reaches the programs that the daemon's command goes on to execute, as a script does.
  [[nodiscard]] virtual bool follows_programs() const { return false; }
  // Why the daemon's waits for an absolute time may end by the true clock. Empty if they follow the skewed one.
  [[nodiscard]] virtual std::string unadjusted_waits() const { return {}; }
  // Wall is right at once; mono steps forward, or slews until it is.
  virtual Result<void> reset() = 0;
  // The daemon reads true clocks again.
  virtual Result<void> restore() = 0;
  // The process has ended.
  virtual void forget() = 0;
};

// The disk of a node's supervised daemon, across its restarts. See DiskSupervisor.
struct DiskControl {
  virtual ~DiskControl() = default;
  // Before each start: what the child has to do, if anything.
  virtual Result<DiskSupervisor::ChildStep> prepare() = 0;
  virtual void forked() = 0;
  // Of a crash point of a remote daemon `crash` is not called: the daemon is killed there.
  virtual Result<DiskSupervisor::RuleId> add(DiskRule rule) = 0;
  virtual Result<DiskRuleEffect> remove(DiskSupervisor::RuleId id) = 0;
  [[nodiscard]] virtual Result<void> can_lose(pid_t running) const = 0;
  virtual Result<LossReport> lose(DiskLoss loss, Rng& rng) = 0;
  virtual Result<void> probe() = 0;
  virtual void forget() = 0;
  // How many of the daemon's calls its rules have made fail so far. Any thread may ask.
  [[nodiscard]] virtual std::uint64_t failed_calls() = 0;
  // Empty for a remote daemon.
  virtual FileCalls take_calls() { return {}; }
  // Nothing for a remote daemon. Any thread may ask.
  [[nodiscard]] virtual std::optional<DiskActivity> activity() const { return std::nullopt; }
};

// The files of a node's data directory. See file_rot.hpp.
struct DiskFiles {
  virtual ~DiskFiles() = default;
  virtual std::optional<std::filesystem::path> pick(const std::string& glob, pid_t process, Rng& rng) = 0;
  // REQUIRES: the daemon is down. The error says what could not be changed.
  virtual Result<std::vector<FileEdit>> rot(const RotSpec& plan, const std::filesystem::path& file, Rng& rng) = 0;
  virtual Result<bool> take_back(const FileEdit& edit) = 0;
};

// A daemon that gets only a part of a processor. See CpuPressure.
struct NodePressure {
  virtual ~NodePressure() = default;  // as end()
  virtual Result<void> join() = 0;
  [[nodiscard]] virtual std::uint64_t waits() const = 0;
  virtual Result<void> end() = 0;
  [[nodiscard]] virtual std::string describe() const = 0;
};

struct NodePlace;

// What faults and triggers need of machines, whatever the system on them.
enum class Ability : std::uint8_t {
  partitions,
  clocks,
  supervised_disks,
  disk_images,
  joining,    // a daemon can be started as a new member
  upgrades,   // and as another version
  frames,     // those between nodes are seen
  open_logs,  // the harness can read what a daemon writes while it runs
};

// Requests to a service that runs on the machines before and after the run, by its client port. Either may be empty.
struct ServiceProbe {
  std::function<Result<std::string>(const Endpoint& node, Duration limit)> serves;
  std::function<Result<std::vector<std::string>>(const Endpoint& node, Duration limit)> members;  // their names
};

struct Machines {
  virtual ~Machines() = default;
  // REQUIRES: before open().
  virtual void set_service_probe(const ServiceProbe&) {}
  // Reaches every one of these nodes and readies it for the run; what is made there is journaled first, and undone by close().
  virtual Result<void> open(const std::vector<NodeName>& nodes, const std::string& run_id, Leftovers& journal) = 0;
  virtual Result<std::unique_ptr<Network>> make_network(const std::vector<NodeName>& nodes,
                                                        const NetworkNeeds& needs) = 0;
  // Fills in the folders of the place, which lie on its node, and makes them.
  virtual Result<void> prepare(NodePlace& place) = 0;
  // REQUIRES: prepare() succeeded for its node, and the network is set up.
  // Gives a daemon that is about to start a temporary directory, which close() removes.
  virtual void direct_temporary_files(DaemonSpec& /*spec*/) const {}
  virtual std::unique_ptr<NodeDaemon> make_daemon(DaemonSpec spec) = 0;
  virtual std::unique_ptr<ClockControl> make_clock(const NodeName& node) = 0;
  // From now on the node's daemon is started supervised. REQUIRES: prepare() succeeded for its node.
  virtual Result<std::unique_ptr<DiskControl>> supervise_disk(const NodeName& node, std::uint64_t seed, bool reads) = 0;
  virtual std::unique_ptr<DiskFiles> make_files(const NodeName& node) = 0;
  virtual Result<std::unique_ptr<NodePressure>> press(NodeDaemon& daemon, double speed) = 0;
  // The file system of the node loses its power. REQUIRES: Ability::disk_images, and its daemon is down.
  virtual Result<LossReport> shut_down_image(const NodeName& node) = 0;
  // Runs a command on the node to its end, as a daemon would be started there, for two minutes at most. Its output.
  virtual Result<std::string> run(const DaemonSpec& command) = 0;
  // Where the processes of the daemon listen; nothing if that cannot be seen.
  [[nodiscard]] virtual std::optional<std::vector<std::string>> listeners(const NodeDaemon&) const {
    return std::nullopt;
  }
  // What the daemon executes, as far as that can be seen.
  [[nodiscard]] virtual std::string program_of(const NodeDaemon& daemon) const = 0;
  // The error says what is missing. `kind`: of the fault that needs it, if one does. From any thread, also before open().
  [[nodiscard]] virtual Result<void> can(Ability ability, std::string_view kind) const = 0;
  // Empties the data directory. REQUIRES: the node's daemon is down.
  virtual Result<void> empty_data(const NodePlace& place) = 0;
  // Says which node is lost, once one is: the run cannot go on. Never waits. REQUIRES: not while open() or close() is under way.
  [[nodiscard]] virtual std::optional<Error> lost() const = 0;
  // Whether close() decides what becomes of the daemons; else the cluster stops them before.
  [[nodiscard]] virtual bool keeps_daemons() const { return false; }
  // Whether what clients have written outlives the run.
  [[nodiscard]] virtual bool keeps_data() const { return false; }
  // What the user calls the node at this address, and its certificate may.
  [[nodiscard]] virtual std::string host_name(const std::string& address) const { return address; }
  // After close(): a service of the user's that does not serve as it did before the run.
  [[nodiscard]] virtual std::optional<Error> damage() const { return std::nullopt; }
  // Ends long commands of open() and run() early. From any thread.
  virtual void stop_waiting() {}
  // Fetches the logs into `logs`/<node>/, removes what was made. Idempotent; also after a half-done open().
  virtual Result<void> close(const std::filesystem::path& logs) = 0;
};

}  // namespace faultline::live
