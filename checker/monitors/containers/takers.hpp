// Takers: removals that never returned, and the elements they must have taken.
//
// An element that nobody was seen to remove may have gone to such a removal, which may have taken effect at any moment after its
// invocation. So of a removal only its invocation counts, and of an element the last gap by which it must be gone, its deadline.
//   Pairing. Put losses in the order of their deadlines and takers in that of their invocations, and pair the first with the first, the
//   second with the second, and so on. If any choice gives every loss a taker in time, this one does: where a choice crosses, so that the
//   earlier loss has the later taker, both may trade, for the later taker was in time even for the earlier deadline. Hence losses can be
//   met if and only if no gap ends more of them than removals were invoked by then.
// Taking an element out of a legal order, with whatever removed it, leaves the order legal. So takers that nobody needs may take what they
// like, and no element needs one that never returns.
#pragma once

#include <span>
#include <vector>

#include "monitors/ranks.hpp"

namespace faultline {

struct Loss {
  Rank by = never_returns;  // the last gap by which the element must be gone; never_returns: it may stay
  std::uint32_t element = none;

  friend auto operator<=>(const Loss&, const Loss&) = default;
};

class Takers {
 public:
  Takers() = default;
  // Items, by invocation.
  Takers(std::vector<std::uint32_t> removals, const Ranks& ranks);

  [[nodiscard]] std::size_t size() const { return removals_.size(); }
  [[nodiscard]] std::uint32_t operator[](std::size_t taker) const { return removals_[taker]; }
  // How many were invoked by that gap.
  [[nodiscard]] std::uint32_t by(Rank gap) const;
  // The first loss that has no taker in time; their number if there is none. REQUIRES: losses by deadline.
  [[nodiscard]] std::size_t unmet(std::span<const Loss> losses) const;

 private:
  std::vector<std::uint32_t> removals_;
  std::vector<Rank> invoked_;
};

// Whether a queue may have been empty at one moment, as far as the losses go.
//
// To be empty in gap g it must have lost by then whatever was surely enqueued by then and is not seen to leave. That is possible if and
// only if, for every number j of takers from those invoked by g on, no more than j losses end before the next taker is invoked: those
// whose deadline does, and those enqueued by g. Moments do not disturb each other: in any gap, the losses that have ended are those whose
// deadline has passed and those enqueued by the last empty moment before, which is what that moment has been asked about alone.
//
// Room for j takers is a running sum, so the least room from some j on is found in a tree of sums.
class EmptyMoments {
 public:
  struct Lost {
    Rank inserted = 0;  // the end of the enqueue: from this gap on the element is surely there, until it is taken
    Rank by = never_returns;
  };
  EmptyMoments(const Takers& takers, std::vector<Lost> lost);

  // REQUIRES: gaps in ascending order.
  bool possible(Rank gap);

 private:
  void add(std::size_t index, std::int32_t amount);
  [[nodiscard]] std::int32_t least_from(std::size_t index) const;

  const Takers& takers_;
  std::vector<Lost> lost_;  // by `inserted`
  std::size_t next_ = 0;
  std::uint32_t takers_by_ = none;
  bool possible_ = true;
  std::size_t width_;
  std::vector<std::int32_t> sums_, least_;  // by node: of the numbers below it, and the least of their running sums
};

}  // namespace faultline
