// CpuWait: whether a daemon is starved of CPU time, by its own wait for a core. Private to adapters/live.
//
// Patience notices when its own thread wakes late, but the scheduler can keep that one prompt while the daemons starve. The
// machine's load says nothing about them, since it counts other cores too. Used under the cluster's lock.
#pragma once

#include <faultline/recovery.hpp>

#include "cluster/cluster.hpp"

namespace faultline::live {

// The times of one thread since its start.
struct ThreadTimes {
  Duration running{}, waiting{};
};

// Whether a thread with these times was starved during `elapsed`. One that spins beside a few others waits much too, but
// it also runs.
[[nodiscard]] bool was_starved(const ThreadTimes& gained, Duration elapsed);

class CpuWait {
 public:
  explicit CpuWait(const Cluster& cluster) : cluster_(cluster) {}

  // Counts the time since the last look as lost if a daemon was starved during it. It looks once a second.
  void allow_for_starvation(Patience& patience);

 private:
  const Cluster& cluster_;
  Instant last_look_ = no_time;
  std::map<std::string, ThreadTimes> threads_;  // by directory in /proc
};

}  // namespace faultline::live
