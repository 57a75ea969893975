#include "balances.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdlib>
#include <tuple>

#include "steps.hpp"

namespace faultline {

namespace {

constexpr std::size_t most_signed_amounts = 32;  // that changes without return may have
constexpr std::size_t most_of_the_lost = 2;      // that are used at once

struct Effort {
  std::size_t ways;     // that are followed
  std::size_t between;  // reads, at most, before what completed
  std::size_t choices;  // of changes that lead to a read
  bool thrifty;         // no change that never returned is used where others suffice
};

// A way to come here.
struct BalanceWay {
  std::int64_t sum = 0;
  Slots placed = 0;        // of what is under way
  std::uint32_t used = 0;  // changes that never returned
  std::uint32_t last = none;
  std::array<std::uint16_t, most_signed_amounts> used_of{};

  [[nodiscard]] auto place() const { return std::tuple(sum, placed, used); }
};
using BalanceWays = std::vector<BalanceWay>;

class BalanceSearch {
 public:
  BalanceSearch(const SumProblem& problem, Effort effort, Pulse& pulse)
      : problem_(problem), effort_(effort), pulse_(pulse), slot_of_(problem.items.size(), none), ways_(1) {}

  std::optional<std::vector<std::uint32_t>> run() {
    for (const RankedEvent& event : problem_.ranks.events()) {
      const std::uint32_t item = event.item;
      const bool never_returned = problem_.items[item].completed == none;
      if (problem_.reads[item] ? never_returned : number(item) == 0) continue;
      if (event.completes) {
        complete(item);
      } else if (!never_returned) {
        if (!begin(item)) return std::nullopt;
      } else if (!add_lost(item)) {
        return std::nullopt;
      }
      steps_.tidy(ways_);
      if (ways_.empty() || !pulse_.beat(ways_.size())) return std::nullopt;
    }
    return steps_.until(ways_.front().last);
  }

 private:
  // Changes that never returned, of one amount; by invocation, used in this order.
  struct Lost {
    std::int64_t amount;
    std::vector<std::uint32_t> items;
  };
  // Changes under way of one amount that are not placed, by return.
  struct Group {
    std::int64_t amount;
    std::vector<std::uint32_t> slots;
    std::size_t taken = 0;
  };

  [[nodiscard]] std::int64_t number(std::uint32_t item) const { return problem_.numbers[item]; }
  [[nodiscard]] Slots bit(std::uint32_t item) const { return Slots{1} << slot_of_[item]; }

  bool add_lost(std::uint32_t item) {
    const auto same = std::find_if(lost_.begin(), lost_.end(), [&](const Lost& l) { return l.amount == number(item); });
    if (same != lost_.end()) {
      same->items.push_back(item);
      return same->items.size() < UINT16_MAX;
    }
    lost_.push_back({number(item), {item}});
    return lost_.size() <= most_signed_amounts;
  }

  // False: too many at once.
  bool begin(std::uint32_t item) {
    const auto slot = static_cast<std::uint32_t>(std::countr_one(busy_));
    if (slot == slots) return false;
    busy_ |= Slots{1} << slot;
    slot_of_[item] = slot;
    (problem_.reads[item] ? reads_ : changes_).push_back(item);
    if (problem_.reads[item]) {
      for (BalanceWay& way : ways_) meet_reads(way);
    }
    return true;
  }

  void complete(std::uint32_t item) {
    BalanceWays after;
    for (BalanceWay& way : ways_) {
      if ((way.placed & bit(item)) != 0) {
        after.push_back(way);
      } else {
        place(way, item, after);
      }
      if (pulse_.spent()) return;
    }
    for (BalanceWay& way : after) way.placed &= ~bit(item);
    busy_ &= ~bit(item);
    std::erase(problem_.reads[item] ? reads_ : changes_, item);
    keep_the_likely(after);
    ways_ = std::move(after);
  }

  // At once, or after some of the reads under way.
  void place(const BalanceWay& from, std::uint32_t item, BalanceWays& after) {
    BalanceWays here{from};
    for (std::size_t between = 0; !here.empty(); ++between) {
      BalanceWays there;
      for (const BalanceWay& way : here) {
        if (problem_.reads[item]) {
          reach(way, number(item), none, after);
        } else {
          after.push_back(way);
          add(after.back(), item);
          meet_reads(after.back());
        }
        if (between == effort_.between) continue;
        for (const std::uint32_t read : reads_) {
          if (read != item && (way.placed & bit(read)) == 0) reach(way, number(read), item, there);
        }
      }
      keep_the_likely(there);
      here = std::move(there);
    }
  }

  void add(BalanceWay& way, std::uint32_t change) {
    way.sum += number(change);
    way.placed |= bit(change);
    way.last = steps_.add(way.last, change);
  }
  // A read that can be met is: it changes nothing.
  void meet_reads(BalanceWay& way) {
    for (const std::uint32_t read : reads_) {
      if (number(read) != way.sum || (way.placed & bit(read)) != 0) continue;
      way.placed |= bit(read);
      way.last = steps_.add(way.last, read);
    }
  }

  // All ways from one to this sum, up to a limit, that do not use the change `without`.
  void reach(const BalanceWay& from, std::int64_t sum, std::uint32_t without, BalanceWays& there) {
    groups_.clear();
    for (const std::uint32_t change : changes_) {
      if (change == without || (from.placed & bit(change)) != 0) continue;
      auto group = std::find_if(groups_.begin(), groups_.end(),
                                [&](const Group& other) { return other.amount == number(change); });
      if (group == groups_.end()) group = groups_.insert(group, {.amount = number(change), .slots = {}});
      group->slots.push_back(change);
    }
    for (Group& group : groups_) {
      std::sort(group.slots.begin(), group.slots.end(), [this](std::uint32_t a, std::uint32_t b) {
        return problem_.ranks.completed[a] < problem_.ranks.completed[b];
      });
    }
    least_.assign(groups_.size() + 1, 0);
    most_.assign(groups_.size() + 1, 0);
    for (std::size_t g = groups_.size(); g-- > 0;) {
      const std::int64_t all = static_cast<std::int64_t>(groups_[g].slots.size()) * groups_[g].amount;
      least_[g] = least_[g + 1] + std::min<std::int64_t>(all, 0);
      most_[g] = most_[g + 1] + std::max<std::int64_t>(all, 0);
    }
    const std::size_t before = there.size();
    for (const bool exact : {true, false}) {
      if (!exact && (lost_.empty() || (effort_.thrifty && there.size() > before))) return;
      choices_ = 0;
      choose(from, 0, sum - from.sum, exact, there);
    }
  }

  // Of each group from `g` on none, then more and more; `rest` is left to go, by them alone if `exact`.
  void choose(const BalanceWay& from, std::size_t g, std::int64_t rest, bool exact, BalanceWays& there) {
    if (choices_ > effort_.choices || !pulse_.beat()) return;
    if (exact && (rest < least_[g] || rest > most_[g])) return;
    if (g == groups_.size()) return take(from, rest, exact, there);
    Group& group = groups_[g];
    for (group.taken = 0; group.taken <= group.slots.size(); ++group.taken) {
      choose(from, g + 1, rest - static_cast<std::int64_t>(group.taken) * group.amount, exact, there);
    }
    group.taken = 0;
  }

  void take(const BalanceWay& from, std::int64_t rest, bool exact, BalanceWays& there) {
    ++choices_;
    BalanceWay way = from;
    if (!exact && (rest == 0 || !use_lost(way, rest, most_of_the_lost))) return;
    for (const Group& group : groups_) {
      for (std::size_t i = 0; i < group.taken; ++i) add(way, group.slots[i]);
    }
    meet_reads(way);
    there.push_back(way);
  }

  // The first choice that makes up all of `rest`, the fewest first.
  bool use_lost(BalanceWay& way, std::int64_t rest, std::size_t most) {
    for (std::size_t count = 1; count <= most; ++count) {
      if (use_exactly(way, rest, count, 0)) return true;
    }
    return false;
  }
  bool use_exactly(BalanceWay& way, std::int64_t rest, std::size_t count, std::size_t from) {
    if (count == 0) return rest == 0;
    for (std::size_t a = from; a < lost_.size(); ++a) {
      const Lost& lost = lost_[a];
      if (way.used_of[a] >= lost.items.size() || (count == 1 && lost.amount != rest)) continue;
      ++way.used_of[a];
      const std::uint32_t before = way.last;
      way.last = steps_.add(way.last, lost.items[way.used_of[a] - 1U]);
      if (use_exactly(way, rest - lost.amount, count - 1, a)) {
        way.sum += lost.amount;
        ++way.used;
        return true;
      }
      way.last = before;
      --way.used_of[a];
    }
    return false;
  }

  // Of those that came to the same place the one that used fewest changes without return, and of all the ones that did.
  void keep_the_likely(BalanceWays& ways) const {
    std::stable_sort(ways.begin(), ways.end(),
                     [](const BalanceWay& a, const BalanceWay& b) { return a.place() < b.place(); });
    const auto same = [](const BalanceWay& a, const BalanceWay& b) { return a.sum == b.sum && a.placed == b.placed; };
    ways.erase(std::unique(ways.begin(), ways.end(), same), ways.end());
    if (ways.size() <= effort_.ways) return;
    std::stable_sort(ways.begin(), ways.end(),
                     [](const BalanceWay& a, const BalanceWay& b) { return a.used < b.used; });
    ways.resize(effort_.ways);
  }

  const SumProblem& problem_;
  const Effort effort_;
  Pulse& pulse_;
  std::vector<std::uint32_t> slot_of_;  // by item
  Slots busy_ = 0;
  std::vector<std::uint32_t> changes_, reads_;  // under way
  std::vector<Lost> lost_;
  BalanceWays ways_;
  Steps steps_;
  std::vector<Group> groups_;
  std::vector<std::int64_t> least_, most_;  // what the groups from this one on can add
  std::size_t choices_ = 0;
};

}  // namespace

std::optional<std::vector<std::uint32_t>> search_balances(const SumProblem& problem, Pulse& pulse) {
  for (const Effort effort : {Effort{8, 1, 256, true}, Effort{16, 1, 256, false}, Effort{64, 2, 1024, false}}) {
    if (auto order = BalanceSearch(problem, effort, pulse).run()) return order;
    if (pulse.spent()) return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace faultline
