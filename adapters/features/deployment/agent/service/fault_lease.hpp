// FaultLease: how long the faults of a member in service may last, and when the agent has to renew them. Pure.
//
// A partition and a clock skew are injected for one term, after which the kernel or the patched process ends them. The
// agent renews them in short steps, up to the end that the harness has allowed. So nothing of ours has to survive to end them.
#pragma once

#include <algorithm>
#include <optional>

#include <faultline/time.hpp>

namespace faultline::live::agent {

class FaultLease {
 public:
  static constexpr Duration term = std::chrono::milliseconds(2500);

  void allow(Instant now, Duration time) {
    if (!end_) renewed_ = now;
    end_ = now + time;
  }
  // The faults have been lifted.
  void release() { end_.reset(); }

  // Whether the allowed time is over, or a term ran out while the agent was held up.
  [[nodiscard]] bool has_lapsed(Instant now) const { return end_ && now >= std::min(*end_, renewed_ + term); }
  [[nodiscard]] bool is_due(Instant now) const { return end_ && now >= renewed_ + term / 5; }
  // How long from now the faults last unless they are renewed again.
  Duration renew(Instant now) {
    renewed_ = now;
    return std::min(term, end_.value_or(now) - now);
  }

 private:
  std::optional<Instant> end_;
  Instant renewed_{};
};

}  // namespace faultline::live::agent
