// The analyses that apply to the history of a workload. Pure.
#pragma once

#include <faultline/analysis.hpp>
#include <faultline/workload.hpp>
#include <map>

#include "checker/durability.hpp"

namespace faultline {

// `consistency`: the level that is checked; empty: the strictest.
std::vector<Analysis> analyses_of(const WorkloadInfo& workload, std::string_view consistency);

// The analysis `durability`: lost_appends() for transactions, and the same for the additions of `set` and the appends of
// `kv-append`. An append that a put may have replaced is not counted. Other workloads overwrite what they write, and lose
// nothing. Linear in the history, but for a logarithm.
LostAppends lost_writes(const WorkloadInfo& workload, const History& history);

// By node, for each acknowledged addition or append to a key that was finally read through it, in order: whether the last
// of those reads lacks it. Keys with any other kind of write are left out.
std::map<std::string, std::vector<bool>> losses_by_node(const History& history);

}  // namespace faultline
