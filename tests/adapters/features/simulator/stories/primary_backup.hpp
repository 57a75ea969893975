// A simulated register store with planted bugs, which keeps the truth about each request beside its answer.
//
// n1 orders all writes and copies them to the backups without waiting. Backups pass requests on to it, so the store is
// linearizable unless a bug is planted. All nodes ping each other, which shows the links that are cut.
#pragma once

#include <faultline/sim/target.hpp>

#include <map>
#include <vector>

namespace faultline::sim::stories {

enum class Bug : std::uint8_t {
  none,
  local_reads,  // backups answer reads from their own copy
  local_cas,    // backups compare with their own copy, and pass on a plain write
  rollback,     // the primary loses its last write now and then, and uses its version again
};

// Completions name their request in this field. Requests count from 1, and 0 stands for the initial value.
inline constexpr const char* request_field = "request";
using RequestId = std::int64_t;

struct Truth {
  struct Request {
    RequestId source = 0;    // the write that it saw
    bool is_behind = false;  // what it saw lacked a write that the primary had applied
    std::int64_t place = 0;  // of a write, in the order in which the primary applied them; 0 if it did not
  };
  struct Ping {
    NodeIndex from = 0, to = 0;
    Instant sent, arrived;
  };

  std::map<RequestId, Request> requests{{0, {}}};
  std::vector<Ping> pings;
};

// `truth` outlives the run.
Target primary_backup(Bug bug, bool reports_versions, Truth& truth);

}  // namespace faultline::sim::stories
