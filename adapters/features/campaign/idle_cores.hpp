// IdleCores measures how much of the cores that this process may use was idle, and so whether one more run would have to
// wait for a core. The runs' own CPU time cannot tell, because a starved run uses little of it. One thread.
#pragma once

#include <cstdint>

namespace faultline::campaign {

class IdleCores {
 public:
  // Since the last call, in cores. It is 0 at the first call, and where the kernel does not say.
  double take();

 private:
  std::uint64_t idle_ticks_ = 0, all_ticks_ = 0;
};

}  // namespace faultline::campaign
