// PlacedSets numbers the sets of operations with which an order that respects real time can begin.
//
// With k clients, a set differs from a prefix of the history in at most k operations, so there are at most 2^k for each
// position. A search that works on their numbers copies and compares nothing else.
#pragma once

#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "problem.hpp"

namespace faultline {

class PlacedSets {
 public:
  using Id = std::uint32_t;
  static constexpr Id empty = 0;

  struct Set {
    EventIndex latest_invocation = 0;  // of its operations
    EventIndex deadline = none;        // the first completion among the others; none if those are all open
    // The items that may come next, the most urgent first. Of open ones with the same call, only the earliest is listed.
    std::vector<std::uint32_t> next = {};
  };

  // `members`: the positions in `items` of the operations to place, ascending. The items outlive it.
  PlacedSets(const Items& items, std::vector<std::uint32_t> members);

  // The reference stays valid.
  [[nodiscard]] const Set& operator[](Id id) const { return by_id_[id]->second.set; }
  // REQUIRES: the item is among the set's `next`.
  Id with(Id id, std::uint32_t item);
  // The items that are not in the set and must happen, in order of invocation.
  [[nodiscard]] std::vector<std::uint32_t> missing_from(Id id) const;

  // No operation that completes after this event was ever listed as next.
  [[nodiscard]] EventIndex horizon() const { return horizon_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  // The items in front of the set's last one that it lacks, ascending, and then the position in `members_` behind that one.
  using Key = std::vector<std::uint32_t>;
  struct KeyHash {
    std::size_t operator()(const Key& key) const;
  };
  struct Entry {
    Id id = 0;
    Set set;
  };

  Id intern(Key key);
  Set describe(const Key& key);

  const Items& items_;
  const std::vector<std::uint32_t> members_;
  std::unordered_map<Key, Entry, KeyHash> sets_by_key_;  // never iterated
  std::vector<const std::pair<const Key, Entry>*> by_id_;
  EventIndex horizon_ = 0;
  std::uint64_t bytes_ = 0;
};

// Counts the steps of a search, and says when it has to end.
class SearchLimits {
 public:
  SearchLimits(const Items& items, const Budget& budget, std::string engine);

  // `bytes`: what the search holds now.
  bool allow_step(std::uint64_t bytes);
  // After allow_step() has refused: unknown if the time is over, and otherwise nothing.
  [[nodiscard]] std::optional<SearchResult> given_up() const;
  [[nodiscard]] SearchResult valid(std::vector<std::uint32_t> order) const;
  [[nodiscard]] SearchResult invalid(EventIndex died_at, std::size_t placed) const;

 private:
  [[nodiscard]] SearchResult result(VerdictKind kind) const;

  const Budget& budget_;
  const std::string engine_;
  std::uint64_t most_steps_ = UINT64_MAX, steps_ = 0, bytes_ = 0;
  bool is_stopped_ = false;
};

}  // namespace faultline
