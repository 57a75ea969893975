// Maelstrom's four services, which nodes call like peers. Pure.
//
//   lin-kv   a linearizable map, with read, write and cas
//   seq-kv   the same, but a request that changes nothing may see an older state. No caller ever goes back
//   lww-kv   two replicas that now and then merge, where the later write wins, so acknowledged writes can vanish
//   lin-tso  timestamps 0, 1, 2, …
#pragma once

#include <faultline/rng.hpp>
#include <faultline/value.hpp>

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <set>

namespace faultline::maelstrom {

bool is_service(std::string_view name);

class Services {
 public:
  explicit Services(Rng rng) : rng_(std::move(rng)) {}

  // Returns the body of the reply, without in_reply_to. REQUIRES: is_service(service).
  Value answer(std::string_view service, const std::string& caller, const Value& request);

 private:
  using Cell = std::optional<Value>;  // empty if the key does not exist
  struct Stamped {
    Cell cell;
    std::int64_t stamp = 0;
  };
  struct Replica {
    std::map<Value, Stamped> cells;
    std::set<Value> unmerged;  // the keys that it has written since the other replica last heard from it
    std::int64_t clock = 0;
  };

  Value answer_sequentially(const std::string& caller, const Value& request);
  Value answer_from_a_replica(const Value& request);

  Rng rng_;
  std::int64_t next_timestamp_ = 0;
  std::map<Value, Cell> linear_, sequential_;
  std::deque<std::pair<Value, Cell>>
      replaced_;  // the key and the earlier value of seq-kv's last changes, the latest first
  std::int64_t changes_ = 0;
  std::map<std::string, std::int64_t> seen_;  // by caller: how many of these changes it has seen
  std::array<Replica, 2> replicas_;
};

}  // namespace faultline::maelstrom
