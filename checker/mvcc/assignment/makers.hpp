// Makers: everything that can have made an open revision. Pure.
//
// An indeterminate request may take effect at any time after its invocation. Requests that differ only in values that
// no reply shows are therefore interchangeable once they are invoked. They form one maker and are used oldest first,
// which spares the search their permutations.
#pragma once

#include "mvcc/log.hpp"

namespace faultline::mvcc {

using MakerId = std::uint32_t;  // an index into Makers::all

struct Maker {
  std::vector<OperationIndex> operations;  // ascending; empty for the end of a lease
  LeaseId lease = 0;
};

struct Makers {
  explicit Makers(const Log& log);

  std::vector<Maker> all;
  std::vector<OperationIndex> operations;  // of all makers, ascending
  std::vector<MakerId> of_operation;
  std::map<LeaseId, MakerId> of_lease;
  std::vector<bool> may_touch;  // by key
};

// The highest old revision that a branch reads; it can only make a later one. no_revision if it has to be refused.
Revision branch_floor(const Log& log, OperationIndex operation, bool is_else);

}  // namespace faultline::mvcc
