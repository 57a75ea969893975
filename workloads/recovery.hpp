// The recovery check: does the cluster serve after healing as it did before the faults?
//
// Probes are reads and writes of the workload's own kind, on keys that the workload does not use. They go through the
// run's clients and are not recorded in the history. The same probes run before the first fault, so a system whose
// followers refuse clients needs no configuration: afterwards every node must serve where every node did, and otherwise
// at least one. Pure; one thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <faultline/system_event.hpp>
#include <faultline/workload.hpp>

namespace faultline {

// A completion has this field if its client program gave no answer, so that its error says nothing about the node.
inline constexpr const char* silent_client_field = "client_silence";
inline constexpr const char* client_is_starting = "starting";  // a value of that field

// Through how many of the probed nodes a kind of operation succeeded.
struct Availability {
  enum class Level : std::uint8_t { nowhere, somewhere, everywhere };
  Level reads = Level::nowhere, writes = Level::nowhere;
  bool was_redirected = false;  // another node than the one that was probed has given an answer

  friend bool operator==(const Availability&, const Availability&) = default;
};

// Asks each node until a read and a write have succeeded through it.
class ServiceProbe {
 public:
  // Worker w talks to nodes[w]; a node with an empty name is not asked. The values written count up from `first_value`.
  ServiceProbe(const WorkloadInfo& workload, const std::vector<std::string>& nodes, std::int64_t first_value);

  [[nodiscard]] Worker workers() const { return static_cast<Worker>(nodes_.size()); }
  // What the worker does now, if anything. REQUIRES: it is free.
  std::optional<Invocation> next(Worker worker, Instant now);
  void completed(Worker worker, const Event& completion, Instant now);

  // No node is asked to write, and all count as having done so.
  void skip_writes() {
    for (Node& node : nodes_) node.writes.succeeded = true;
  }
  // The node is not asked any more.
  void dismiss(Worker worker) { nodes_.at(static_cast<std::size_t>(worker)).name.clear(); }

  [[nodiscard]] Availability seen() const;
  // Whether at least this much was seen.
  [[nodiscard]] bool shows(const Availability& wanted) const;
  [[nodiscard]] bool holds_a_lock() const;
  // Its writes change what is checked, and so belong in the history.
  [[nodiscard]] bool is_recorded() const { return !workload_.has_spare_keys(); }
  // Whether the last probe of some node was not sent, because its client program was still starting.
  [[nodiscard]] bool awaits_a_client() const;
  // The most that this workload's probes can show: a lock cannot be read.
  [[nodiscard]] Availability most() const;
  // What is missing of `wanted`. REQUIRES: something is.
  [[nodiscard]] SystemEvent stall(const Availability& wanted) const;

 private:
  struct Attempts {
    bool succeeded = false;
    std::string error = "no answer";
  };
  struct Node {
    std::string name;
    Attempts reads = {}, writes = {};
    bool is_writing = false, awaits_client = false;
    Instant rests_until = {};
    std::optional<Invocation> release = {};
  };

  [[nodiscard]] Availability::Level level_of(Attempts Node::* kind) const;

  WorkloadInfo workload_;
  std::vector<Node> nodes_;
  std::int64_t last_value_;
  bool was_redirected_ = false;
};

// The nth write of a run's bursts. Like a probe it is not recorded, and touches no key of the workload. A value that is a
// string is padded to `bytes`.
Invocation burst_write(const WorkloadInfo& workload, std::int64_t nth, std::size_t bytes);
// That function for a workload. A burst is not recorded, so it is null unless the workload has spare keys.
std::function<Invocation(std::int64_t, std::size_t)> burst_writes_of(const WorkloadInfo& workload);

// Operations of the workload's kind that read these keys.
std::vector<Invocation> reads_of_keys(const WorkloadInfo& workload, const std::vector<Value>& keys);

// The keys that were written, or may have been, and that no read invoked at or after `since` has returned.
struct UnreadKeys {
  std::vector<Invocation> reads;  // that cover them
  std::size_t count = 0, written = 0;
};
UnreadKeys unread_keys(const WorkloadInfo& workload, const History& history, EventIndex since);

}  // namespace faultline
