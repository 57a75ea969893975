// The ten workloads of Jepsen's Maelstrom, under its names. Only the target `maelstrom` performs them, so workloads()
// does not list them; find_workload() knows them. Pure; not installed.
#pragma once

#include <faultline/workload.hpp>

namespace faultline {

// The shape of transactions and logs.
struct KeyLimits {
  std::int64_t transaction_length = 4;
  std::optional<std::int64_t> writes_per_key = {};  // then the key retires; the default depends on the workload
};

std::span<const WorkloadInfo> maelstrom_workloads();
bool is_of_maelstrom(const WorkloadInfo& workload);
// Whether replicas only have to agree in the end.
bool only_converges(const WorkloadInfo& workload);

// REQUIRES: is_of_maelstrom(workload), and the options have at least one key and a positive rate.
Workload make_maelstrom_workload(const WorkloadInfo& workload, const WorkloadOptions& options, const KeyLimits& limits);

}  // namespace faultline
