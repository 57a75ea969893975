#include "makers.hpp"

namespace faultline::mvcc {
namespace {

// Equal for interchangeable requests, and empty for one that cannot write.
std::vector<std::int64_t> signature_of(const Log& log, OperationIndex o) {
  constexpr std::int64_t start_of_branch = -1;
  const Request& request = log.all.requests[o];
  std::vector<std::int64_t> signature;
  for (const Condition& condition : log.all.conditions_of(request))
    signature.insert(signature.end(), {condition.key, condition.is_on_version, condition.number});
  bool writes = false;
  for (const bool is_else : {false, true}) {
    signature.insert(signature.end(), {start_of_branch, branch_floor(log, o, is_else)});
    for (const RequestStep& step : log.all.branch(request, is_else)) {
      if (step.kind == RequestStep::Kind::range) continue;
      writes = true;
      const bool is_put = step.kind == RequestStep::Kind::put;
      const LeaseId lease = is_put ? log.all.writes[step.write].lease : 0;
      signature.insert(signature.end(), {is_put, step.keys.begin, step.keys.end, lease});
    }
  }
  if (!writes) signature.clear();
  return signature;
}

}  // namespace

Makers::Makers(const Log& log) : of_operation(log.all.requests.size(), none), may_touch(log.is_threatened) {
  std::map<std::vector<std::int64_t>, MakerId> by_signature;
  for (const OperationIndex o : log.operations) {
    if (!log.all.requests[o].is_indeterminate() || log.placed[o] != 0) continue;
    std::vector<std::int64_t> signature = signature_of(log, o);
    if (signature.empty()) continue;
    const auto [found, is_new] = by_signature.try_emplace(std::move(signature), static_cast<MakerId>(all.size()));
    if (is_new) all.emplace_back();
    all[found->second].operations.push_back(o);
    of_operation[o] = found->second;
    operations.push_back(o);
  }
  for (const auto& [id, lease] : log.leases) {
    of_lease[id] = static_cast<MakerId>(all.size());
    all.push_back({.lease = id});
    for (const KeyId key : lease.keys) may_touch[key] = true;
  }
}

Revision branch_floor(const Log& log, OperationIndex operation, bool is_else) {
  const OperationIndex compaction = log.compacted_by[operation];
  const Revision compacted = compaction == none ? 0 : log.all.requests[compaction].compact_at;
  Revision floor = 0;
  for (const RequestStep& step : log.all.branch(log.all.requests[operation], is_else)) {
    if (step.revision > 0 && step.revision < compacted) return no_revision;
    floor = std::max(floor, step.revision);
  }
  return floor;
}

}  // namespace faultline::mvcc
