#include "sums.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <tuple>

#include "steps.hpp"

namespace faultline {

namespace {

constexpr std::size_t most_amounts = 16;  // that changes without return may have, where each is counted

enum class Open : std::uint8_t { counted, melted };
enum class End : std::uint8_t { survived, died, unknown };

// A way to come here.
struct Way {
  std::int64_t sum = 0;
  Slots placed = 0;         // of the changes under way
  std::int64_t melted = 0;  // what changes that never returned have added
  std::array<std::uint16_t, most_amounts> used{};
  std::uint32_t last = none;  // step

  [[nodiscard]] auto place() const { return std::tuple(sum, placed); }
};
using Ways = std::vector<Way>;

class SumSearch {
 public:
  // `most_ways`: more are followed only through one event.
  SumSearch(const SumProblem& problem, Open open, std::size_t most_ways, Pulse& pulse)
      : problem_(problem),
        open_(open),
        most_ways_(most_ways),
        pulse_(pulse),
        slot_of_(problem.items.size(), none),
        ways_(1) {}

  End run() {
    for (const RankedEvent& event : problem_.ranks.events()) {
      const std::uint32_t item = event.item;
      const bool never_returned = problem_.items[item].completed == none;
      if (problem_.reads[item] ? never_returned : number(item) == 0) continue;
      if (!pulse_.beat(ways_.size())) return End::unknown;
      if (event.completes) {
        complete(item);
      } else if (never_returned) {
        add_open(item);
      } else if (problem_.reads[item]) {
        begin_read(item);
      } else if (!begin_change(item)) {
        return End::unknown;
      }
      if (pulse_.spent()) return End::unknown;
      steps_.tidy(ways_);
      if (ways_.empty()) return complete_ ? End::died : End::unknown;
    }
    return End::survived;
  }

  [[nodiscard]] EventIndex died_at() const { return horizon_; }
  // REQUIRES: survived, counted.
  [[nodiscard]] std::vector<std::uint32_t> order() const { return steps_.until(ways_.front().last); }

 private:
  static constexpr std::size_t many = 2'000;  // tries, for one leg
  struct Amount {
    std::int64_t amount;
    std::vector<std::uint32_t> items;  // by invocation, used in this order
  };
  // Changes under way of one amount that are not placed.
  struct Group {
    std::int64_t amount;
    std::vector<std::uint32_t> slots;
    std::size_t taken = 0;
  };

  [[nodiscard]] std::int64_t number(std::uint32_t item) const { return problem_.numbers[item]; }
  void note(Way& way, std::uint32_t item) {
    if (open_ == Open::melted) return;  // nobody asks for the order
    way.last = steps_.add(way.last, item);
  }

  // --- invocations -------------------------------------------------------------------------------------------
  void add_open(std::uint32_t item) {
    melted_ += number(item);
    if (open_ == Open::melted) return;
    const auto same =
        std::find_if(amounts_.begin(), amounts_.end(), [&](const Amount& a) { return a.amount == number(item); });
    if (same != amounts_.end()) {
      same->items.push_back(item);
    } else if (amounts_.size() < most_amounts) {
      amounts_.push_back({number(item), {item}});
    } else {
      complete_ = false;
    }
  }

  // What is less than the sum comes too late.
  void begin_read(std::uint32_t item) {
    const auto place = std::upper_bound(reads_.begin(), reads_.end(), item,
                                        [this](std::uint32_t a, std::uint32_t b) { return number(a) < number(b); });
    reads_.insert(place, item);
    const std::size_t before = ways_.size();
    std::erase_if(ways_, [&](const Way& way) { return way.sum > number(item); });
    if (ways_.size() < before) see_until(item);
    for (Way& way : ways_) {
      if (way.sum == number(item)) note(way, item);
    }
  }

  // False: too many at once.
  bool begin_change(std::uint32_t item) {
    const auto slot = static_cast<std::uint32_t>(std::countr_one(busy_));
    if (slot == slots) return false;
    busy_ |= Slots{1} << slot;
    slot_of_[item] = slot;
    items_[slot] = item;
    const auto before = [this](std::uint32_t a, std::uint32_t b) {
      const std::int64_t one = number(items_[a]), other = number(items_[b]);
      return one != other ? one > other : problem_.ranks.completed[items_[a]] < problem_.ranks.completed[items_[b]];
    };
    changes_.insert(std::upper_bound(changes_.begin(), changes_.end(), slot, before), slot);
    return true;
  }

  // --- completions -------------------------------------------------------------------------------------------
  void see_until(std::uint32_t item) { horizon_ = std::max(horizon_, problem_.items[item].completed); }

  void complete(std::uint32_t item) {
    see_until(item);
    const bool reads = problem_.reads[item];
    const Slots bit = reads ? 0 : Slots{1} << slot_of_[item];
    Ways after;
    for (Way& way : ways_) {
      if (reads ? way.sum >= number(item) : (way.placed & bit) != 0) {
        way.placed &= ~bit;
        after.push_back(way);
      } else {
        reads ? reach(way, item, after) : place(way, item, after);
      }
      if (pulse_.spent()) return;
    }
    if (reads) {
      reads_.erase(std::find(reads_.begin(), reads_.end(), item));
    } else {
      std::erase(changes_, slot_of_[item]);
      busy_ &= ~bit;
    }
    ways_ = std::move(after);
    keep_one_of_each(ways_);
    keep_the_likely();
  }

  // The least sum above this one that a read under way shows.
  [[nodiscard]] std::int64_t next_stop(const Way& way) const {
    const auto next = std::upper_bound(reads_.begin(), reads_.end(), way.sum,
                                       [this](std::int64_t sum, std::uint32_t read) { return sum < number(read); });
    return next == reads_.end() ? INT64_MAX : number(*next);
  }

  void arrive(Way& way) {
    for (const std::uint32_t read : reads_) {
      if (number(read) == way.sum) note(way, read);
    }
  }

  // The read, after all that show less.
  void reach(const Way& from, std::uint32_t read, Ways& after) {
    Ways here{from};
    while (!here.empty() && here.front().sum < number(read)) here = go_on(here, 0);
    after.insert(after.end(), here.begin(), here.end());
  }

  // The change at once, or after some of the reads under way.
  void place(const Way& from, std::uint32_t change, Ways& after) {
    for (Ways here{from}; !here.empty(); here = go_on(here, number(change))) {
      const std::int64_t stop = next_stop(here.front());
      if (here.front().sum + number(change) <= stop) {
        for (Way way : here) {
          way.sum += number(change);
          note(way, change);
          arrive(way);
          after.push_back(way);
        }
      } else {
        for (const std::uint32_t read : reads_) see_until(read);
      }
      if (stop == INT64_MAX) return;
    }
  }

  // To the next sum that is read; without changes of this amount. REQUIRES: all have the same sum.
  Ways go_on(const Ways& here, std::int64_t without) {
    Ways there;
    const std::int64_t stop = next_stop(here.front());
    for (const Way& way : here) {
      collect(way, without);
      tries_ = 0;
      choose(way, stop, 0, stop - way.sum, there);
    }
    keep_one_of_each(there);
    for (Way& way : there) arrive(way);
    for (const std::uint32_t read : reads_) {
      if (number(read) == stop) see_until(read);
    }
    return there;
  }

  void collect(const Way& way, std::int64_t without) {
    groups_.clear();
    for (const std::uint32_t slot : changes_) {
      const std::int64_t amount = number(items_[slot]);
      if (amount == without || (way.placed >> slot & 1) != 0) continue;
      if (groups_.empty() || groups_.back().amount != amount) groups_.push_back({.amount = amount, .slots = {}});
      groups_.back().slots.push_back(slot);
    }
  }

  // Of each group from `g` on some, the most first; `rest` is left to go.
  void choose(const Way& from, std::int64_t stop, std::size_t g, std::int64_t rest, Ways& there) {
    if (open_ == Open::counted && ++tries_ > many) {
      complete_ = false;
      return;
    }
    if (!pulse_.beat()) return;
    if (g < groups_.size()) {
      Group& group = groups_[g];
      const auto most = std::min<std::int64_t>(static_cast<std::int64_t>(group.slots.size()), rest / group.amount);
      for (std::int64_t taken = most; taken >= 0; --taken) {
        group.taken = static_cast<std::size_t>(taken);
        choose(from, stop, g + 1, rest - taken * group.amount, there);
      }
      return;
    }
    take(from, stop, rest, there);
  }

  // What was chosen, and `rest` from changes that never returned.
  void take(const Way& from, std::int64_t stop, std::int64_t rest, Ways& there) {
    Way way = from;
    way.melted += rest;
    if (way.melted > melted_) return;
    if (open_ == Open::melted) {
      const bool could_take_more = std::any_of(groups_.begin(), groups_.end(), [&](const Group& group) {
        return group.taken < group.slots.size() && group.amount <= rest;
      });
      if (could_take_more) return;
    }
    if (open_ == Open::counted && rest > 0) {
      if (amounts_.size() > 1) complete_ = false;  // there may be other choices
      if (!take_open(way, rest, 0)) return;
    }
    way.sum = stop;
    for (const Group& group : groups_) {
      for (std::size_t i = 0; i < group.taken; ++i) {
        way.placed |= Slots{1} << group.slots[i];
        note(way, items_[group.slots[i]]);
      }
    }
    there.push_back(way);
  }

  // Changes that never returned, of these amounts or later ones, for all of `rest`; the first choice that does.
  bool take_open(Way& way, std::int64_t rest, std::size_t from) {
    if (rest == 0) return true;
    for (std::size_t a = from; a < amounts_.size(); ++a) {
      const Amount& amount = amounts_[a];
      if (amount.amount > rest || way.used[a] >= amount.items.size() || way.used[a] == UINT16_MAX) continue;
      if (++tries_ > many) return false;
      Way with = way;
      note(with, amount.items[with.used[a]++]);
      if (!take_open(with, rest - amount.amount, a)) continue;
      way = with;
      return true;
    }
    return false;
  }

  // --- what is kept ------------------------------------------------------------------------------------------
  void keep_one_of_each(Ways& ways) {
    if (ways.size() < 2) return;
    std::stable_sort(ways.begin(), ways.end(), [](const Way& a, const Way& b) { return a.place() < b.place(); });
    const auto end =
        std::unique(ways.begin(), ways.end(), [](const Way& a, const Way& b) { return a.place() == b.place(); });
    if (end == ways.end()) return;
    ways.erase(end, ways.end());
    complete_ = complete_ && open_ == Open::melted;
  }

  // Those that used least of what never returned: they owe least.
  void keep_the_likely() {
    if (ways_.size() <= most_ways_) return;
    std::nth_element(ways_.begin(), ways_.begin() + static_cast<std::ptrdiff_t>(most_ways_), ways_.end(),
                     [](const Way& a, const Way& b) { return a.melted < b.melted; });
    ways_.resize(most_ways_);
    complete_ = false;
  }

  const SumProblem& problem_;
  const Open open_;
  const std::size_t most_ways_;
  Pulse& pulse_;
  bool complete_ = true;  // no choice was left out
  EventIndex horizon_ = 0;

  std::vector<std::uint32_t> slot_of_;  // by item
  std::array<std::uint32_t, slots> items_{};
  Slots busy_ = 0;
  std::vector<std::uint32_t> changes_;  // slots: greater amounts first, then by return
  std::vector<std::uint32_t> reads_;    // under way, by what they show
  std::vector<Amount> amounts_;
  std::int64_t melted_ = 0;  // all that never returned

  Ways ways_;
  Steps steps_;
  std::vector<Group> groups_;
  std::size_t tries_ = 0;
};

}  // namespace

SumResult search_sums(const SumProblem& problem, Pulse& pulse) {
  for (const std::size_t ways : {40, 400}) {
    SumSearch counted(problem, Open::counted, ways, pulse);
    const End end = counted.run();
    if (end == End::survived) return {.order = counted.order()};
    if (end == End::died) return {.order = {}, .died_at = counted.died_at()};
    if (pulse.spent()) return {};
  }
  SumSearch melted(problem, Open::melted, 10'000, pulse);
  if (melted.run() == End::died) return {.order = {}, .died_at = melted.died_at()};
  return {};
}

}  // namespace faultline
