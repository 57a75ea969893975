// Target: a live system under test: nodes that can be started, broken, healed and stopped, and clients that talk to them.
//
// The command line picks one by name; LiveWorld drives it. Calls are made from one thread, except that FaultPort calls come from the
// world's nemesis thread; an implementation guards what the two share.
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <faultline/live/client.hpp>
#include <faultline/live/disk.hpp>
#include <faultline/live/events.hpp>
#include <faultline/live/network.hpp>
#include <faultline/run_remarks.hpp>
#include <faultline/system_event.hpp>

namespace faultline::live {

struct Target {
  virtual ~Target() = default;

  // Starts everything and waits until the system serves; on failure the error names the node, its log file and the remedy.
  virtual Result<void> set_up() = 0;
  // Runs in every thread that will open connections to nodes, before it does: enters their network namespace if there is one.
  virtual Result<void> enter_client_network() = 0;
  [[nodiscard]] virtual std::vector<NodeName> nodes() const = 0;
  [[nodiscard]] virtual FaultPort& faults() = 0;
  // What decisions of a schedule may wait for; null: nothing but times and heals.
  [[nodiscard]] virtual EventPort* events() { return nullptr; }
  // A client for a process on the node it is pinned to.
  virtual std::unique_ptr<Client> open_client(boost::asio::any_io_executor executor, Process process,
                                              const NodeName& node) = 0;
  // The same for operations beside those of the workers. It shares no connection, and stays with its node.
  virtual std::unique_ptr<Client> open_extra_client(boost::asio::any_io_executor executor, Process process,
                                                    const NodeName& node) {
    return open_client(std::move(executor), process, node);
  }
  // Where a node serves clients. REQUIRES: set_up() succeeded.
  [[nodiscard]] virtual Endpoint client_endpoint(const NodeName& node) const = 0;
  // Version strings and whatever a report should show: {"etcd":"3.4.23","network":"namespaces (nft)"}.
  [[nodiscard]] virtual std::map<std::string, std::string> describe() const = 0;
  [[nodiscard]] virtual RunRemarks remarks() const { return {}; }
  // Faults this target cannot take in this place, each with the reason; shown before the run starts.
  [[nodiscard]] virtual std::map<std::string, std::string> unavailable_faults() const = 0;
  // Why no clock fault could be injected, if this machine may not trace the nodes. That shows only once they run.
  [[nodiscard]] virtual std::optional<Error> denial_of_clocks() const { return std::nullopt; }
  // Why the run cannot go on, whatever is healed: a machine is gone, or its disk is full. Never waits. REQUIRES: between set_up() and tear_down().
  [[nodiscard]] virtual std::optional<Error> lost() const { return std::nullopt; }
  // If another client has deleted the run's data, how long ago that was last seen whole. It waits for the system.
  virtual std::optional<Duration> time_since_deletion() { return std::nullopt; }
  // Before set_up(): from then on crashes and fatal log lines are recorded, crashed daemons are restarted, and a node that does
  // not come back within the limit is an event instead of an error of heal_all(). Daemons that somebody else runs are not seen.
  virtual void supervise(Duration /*recovery_limit*/) {}
  // Looks at every daemon and log once more. Waits for a fault that is being applied.
  virtual void observe_now() {}
  // After recovery, with the clients stopped: compares the replicas and runs the user's checks. What they find is recorded; the
  // error is the harness's.
  virtual Result<void> check_final_state(const std::function<bool()>& /*is_stopping*/) { return {}; }
  // The last step of a run. For each stall among its events, finds what is stuck, collects the stacks of the nodes, and
  // records the event again with these. That may end the daemons.
  virtual void examine_stuck_nodes(const std::vector<SystemEvent>& /*events*/,
                                   const std::function<bool()>& /*is_stopping*/) {}
  // What was recorded since the last call, on the clock on which it is `now`. Never waits.
  virtual std::vector<SystemEvent> take_events(Instant /*now*/) { return {}; }
  // The latest of each node of a supervised cluster, spares last, on the same clock. Waits for no fault.
  [[nodiscard]] virtual std::vector<NodeView> view_nodes(Instant /*now*/) const { return {}; }
  // See Network::gate(). REQUIRES: set_up() succeeded.
  [[nodiscard]] virtual Gate* gate() { return nullptr; }
  // Has the node's status sampled at once, and then calls Gate::announce(). Never waits.
  virtual void request_status(const NodeName& /*node*/) {}
  // The calls of all daemons with supervised disks since this was last asked. Waits for a fault that is being applied.
  virtual FileCalls take_file_calls() { return {}; }
  // Stops daemons, removes namespaces, rules and scratch folders; logs stay. Idempotent; also after a half-done set_up.
  virtual Result<void> tear_down() = 0;
  // After tear_down(): see Machines::damage().
  [[nodiscard]] virtual std::optional<Error> damage() const { return std::nullopt; }
};

}  // namespace faultline::live
