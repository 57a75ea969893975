// The operations.json of etcd's robustness tests, as operations of a key-value store. Private to history/.
//
// Each key is judged by itself, so a transaction becomes one overlapping operation for each of its steps. Revisions,
// conditions, atomicity across keys and the absence of keys from a range are not judged.
#pragma once

#include "records.hpp"

namespace faultline {

// Whether the object is an operation of such a report.
bool is_etcd_operation(const Value& object);

// What it says about single keys; nothing for a compaction, a lease request, or a read of an old revision.
// REQUIRES: is_etcd_operation(object).
std::vector<Record> etcd_records(const Value& object, std::uint32_t line);

}  // namespace faultline
