// Generators of the workloads whose operations span several keys. Private to workloads/; see workload.hpp. All are endless.
#pragma once

#include <faultline/workload.hpp>

namespace faultline {

enum class TransactionShape : std::uint8_t { append, read_then_write, long_fork, write_skew };

Generator transactions_of(TransactionShape shape, Rng rng, const WorkloadOptions& options);
// Read-only transactions that read these keys, several in each.
std::vector<Invocation> transactions_that_read(std::span<const Value> keys);
// Of every key that was used, and by every worker of the last ones.
Generator final_transactions(const History& history);
Generator transfers(Rng rng, const WorkloadOptions& options);

}  // namespace faultline
