#include "job_capacity.hpp"

#include <algorithm>
#include <cmath>

#include "adapters/platform/memory_left.hpp"

namespace faultline::campaign {

// A starved cluster shows little, and its elections are not those of its faults. So a part of the cores stays idle.
// The number falls slowly and not far, since one stuck node that spins takes all idle time and starves nobody.
void JobCapacity::measure_cores(std::size_t busy) {
  constexpr double least_idle = 0.06, lasting_jobs_per_core = 3, most_jobs_per_core = 8;
  if (watch_.elapsed() < next_measurement_) return;
  next_measurement_ = watch_.elapsed() + std::chrono::seconds(2);
  const double idle = idle_cores_.take();
  const auto cores = static_cast<double>(core_count());
  if (idle > spare_cores_) jobs_that_fit_ = std::max(jobs_that_fit_, static_cast<double>(busy) + std::ceil(idle) + 0.5);
  if (idle < least_idle && static_cast<double>(busy) <= jobs_that_fit_)
    jobs_that_fit_ = std::max(0.9 * jobs_that_fit_, std::min(jobs_that_fit_, lasting_jobs_per_core * cores));
  const double jobs_for_half_a_core = job_cpu_seconds_ > 0 ? 0.5 * job_seconds_ / job_cpu_seconds_ : 0;
  jobs_that_fit_ = std::max(jobs_that_fit_, std::min(jobs_for_half_a_core, lasting_jobs_per_core) * cores);
  jobs_that_fit_ = std::clamp(jobs_that_fit_, cores, std::clamp(most_per_core_, 1.0, most_jobs_per_core) * cores);
}

bool JobCapacity::has_room(std::size_t busy) {
  constexpr std::uint64_t memory_for_a_job = 1ULL << 30;
  measure_cores(busy);
  return busy == 0 || (busy < jobs() && watch_.elapsed() >= next_start_ && memory_left() >= memory_for_a_job);
}

void JobCapacity::note_end(double seconds, double cpu_seconds) {
  job_seconds_ += seconds;
  job_cpu_seconds_ += cpu_seconds;
}

// Clusters that start together have their peaks together.
void JobCapacity::note_start() { next_start_ = watch_.elapsed() + Duration(std::chrono::seconds(1)) / core_count(); }

}  // namespace faultline::campaign
