// JobCapacity decides when a hunt or suite may start another job. A live run mostly waits, so their number follows the
// idle time of the cores. One thread.
#pragma once

#include <limits>

#include "adapters/platform/system.hpp"
#include "idle_cores.hpp"

namespace faultline::campaign {

inline constexpr std::uint64_t disk_for_a_job = 200ULL << 20;

class JobCapacity {
 public:
  // `fixed` is the number of jobs, or 0 to measure it. That number grows while more than `spare_cores` are idle.
  explicit JobCapacity(std::size_t fixed, double spare_cores = 0.3) : fixed_(fixed), spare_cores_(spare_cores) {}

  // Whether a job may start now beside so many. It also measures the cores, so call it often.
  bool has_room(std::size_t busy);
  void note_start();
  // Other work may leave no idle time. A few jobs that mostly wait still fit beside it.
  void note_end(double seconds, double cpu_seconds);
  // Bounds the measured number from now on.
  void limit_to(double jobs_per_core) { most_per_core_ = jobs_per_core; }
  [[nodiscard]] std::size_t jobs() const { return fixed_ > 0 ? fixed_ : static_cast<std::size_t>(jobs_that_fit_); }

 private:
  void measure_cores(std::size_t busy);

  const std::size_t fixed_;
  const double spare_cores_;
  Stopwatch watch_;
  Duration next_start_{}, next_measurement_{};
  double job_seconds_ = 0, job_cpu_seconds_ = 0;
  IdleCores idle_cores_;
  double jobs_that_fit_ = 1, most_per_core_ = std::numeric_limits<double>::infinity();
};

}  // namespace faultline::campaign
