#include "idle_cores.hpp"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

#include "adapters/platform/system.hpp"

namespace faultline::campaign {

double IdleCores::take() {
  // See proc_stat(5). The columns behind these repeat parts of the first two.
  constexpr int columns = 8, idle_column = 3, io_wait_column = 4;
  cpu_set_t allowed;
  if (::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return 0;
  std::uint64_t idle = 0, all = 0;
  std::ifstream file("/proc/stat");
  for (std::string line; std::getline(file, line) && line.starts_with("cpu");) {
    std::istringstream fields(line.substr(3));
    std::size_t core = 0;
    if (line.starts_with("cpu ") || !(fields >> core) || !CPU_ISSET(core, &allowed)) continue;
    std::uint64_t ticks = 0;
    for (int column = 0; column < columns && fields >> ticks; ++column) {
      all += ticks;
      if (column == idle_column || column == io_wait_column) idle += ticks;
    }
  }
  const std::uint64_t idle_before = std::exchange(idle_ticks_, idle), all_before = std::exchange(all_ticks_, all);
  if (all_before == 0 || all <= all_before || idle < idle_before) return 0;
  const double busy_share = 1 - static_cast<double>(idle - idle_before) / static_cast<double>(all - all_before);
  // A quota may allow fewer cores than the process can run on.
  return std::max(0.0, core_count() - busy_share * CPU_COUNT(&allowed));
}

}  // namespace faultline::campaign
