// CpuWait: whether a daemon is starved of CPU time, by its own wait for a core. Private to adapters/live.
//
// A NodeWait notices when its own thread wakes late, but the scheduler can keep that one prompt while the daemons starve. The
// machine's load says nothing about them, since it counts other cores too. Used under the cluster's lock.
#pragma once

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

  // For how long a daemon has been starved since the last look. It looks once a second.
  [[nodiscard]] Duration take_starved_time();

 private:
  const Cluster& cluster_;
  Instant last_look_ = no_time;
  std::map<std::string, ThreadTimes> threads_;  // by directory in /proc
};

}  // namespace faultline::live
