// NodeClock: the clocks of one node's daemon, across its restarts: skewed while a clock fault is active.
//
// A daemon that this process has started gets a ClockTracer at its first clock fault, and keeps it until it ends. Any
// other daemon has to outlive us, so it is only patched, and journaled as long as it is: each process that the node has
// when a fault begins gets a patch of its own, and those forked later inherit one.
//
// Owned by LocalCluster, under its lock. Errors are of the environment; a daemon that has ended has nothing to heal.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <faultline/fault.hpp>
#include <faultline/live/clock.hpp>
#include <faultline/live/clock_tracer.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/live/machines.hpp>

namespace faultline::live {

class NodeClock final : public ClockControl {
 public:
  // `leftovers` outlives it.
  NodeClock(Leftovers& leftovers, std::string name) : leftovers_(&leftovers), name_(std::move(name)) {}

  // The daemon must survive this process, even if it is its child.
  void forbid_tracing() { may_trace_ = false; }

  // The skew of a daemon that is not traced ends by itself after this time, also one that is made before then.
  void expire_in(Duration time);

  // Patches the process and its descendants, unless they are patched already, and makes the change.
  Result<void> change(pid_t pid, const ClockChange& change) override;
  // A Daemon::Launch that makes the changes before the first instruction of the daemon. If that is impossible the daemon starts with its
  // clocks right.
  Result<void> launch(pid_t pid, const std::function<Result<void>()>& release,
                      const std::vector<ClockChange>& changes) override;
  [[nodiscard]] bool follows_programs() const override { return may_trace_ && clock_tracing_works().ok(); }

  // Whether the process with this pid is patched.
  [[nodiscard]] bool bends(pid_t pid) const override { return patched_ && daemon_ == pid; }
  // REQUIRES: bends(). See ClockFault.
  Result<ClockSkew> read_back() override { return tracer_ ? tracer_->skew() : fault_->read_back(); }
  // How often the daemon read the clocks of the group.
  [[nodiscard]] std::uint64_t reads(ClockGroup group) const override;
  [[nodiscard]] Duration settles_in() const override;
  [[nodiscard]] std::vector<std::string> unreached() const override {
    return tracer_ ? tracer_->unreached() : unreached_;
  }
  [[nodiscard]] bool is_denied() const override;
  [[nodiscard]] std::string unadjusted_waits() const override;
  // Wall is right at once; mono steps forward, or slews until it is.
  Result<void> reset() override;
  // Sets the clocks right at once, and takes the patch out of a daemon that is not traced.
  Result<void> restore() override;
  // The process has ended.
  void forget() override;

 private:
  struct Relative {
    ClockFault fault;
    Leftovers::Id intent = 0;
  };

  Result<void> intend(const ClockUndo& undo);
  void start_tracing();
  Result<void> patch();
  void patch_relatives();
  [[nodiscard]] Result<void> check_server_is_patched() const;
  void release_relatives();
  void pass_on_expiry();
  Result<void> set_everywhere(const ClockChange& change);

  Leftovers* leftovers_;
  std::string name_;
  bool may_trace_ = true;
  std::optional<ClockTracer> tracer_;
  std::string why_untraced_;
  std::optional<ClockFault> fault_;  // also after restore(), for the next change
  pid_t daemon_ = 0;                 // whose tracer_ or fault_ it is
  bool patched_ = false;
  std::vector<Relative> relatives_;  // of the server, while it is patched
  std::vector<std::string> unreached_;
  std::optional<Leftovers::Id> intent_;
  std::optional<Instant> expiry_;
};

}  // namespace faultline::live
