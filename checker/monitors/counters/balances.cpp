#include "balances.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <deque>
#include <span>
#include <tuple>

#include "steps.hpp"

namespace faultline {

namespace {

constexpr std::size_t most_signed_amounts = 32;  // that changes without return may have
constexpr std::size_t few_amounts = 12;          // of which every choice of three is tried, and not only of two
constexpr std::size_t stretch_events = 32;       // between two places to go back to

struct Effort {
  std::size_t ways;     // that are followed
  std::size_t reads;    // under way, the nearest first, that a way may go to next
  std::size_t choices;  // of changes that lead to a read
  std::size_t back;     // stretches that are searched again with it, where less has failed
  bool thrifty;         // no change that never returned is used where others suffice
};
constexpr std::array<Effort, 4> all_efforts{
    {{2, 1, 1, 0, true}, {8, 2, 2, 3, true}, {32, 3, 3, 8, true}, {256, 4, 8, 24, false}}};

// A way to come here.
struct BalanceWay {
  std::int64_t sum = 0;
  Slots placed = 0;        // of what is under way
  std::int64_t cost = 0;   // see cost_of()
  std::uint32_t used = 0;  // changes that never returned
  std::uint32_t last = none;
  std::array<std::uint16_t, most_signed_amounts> used_of{};
};
using BalanceWays = std::vector<BalanceWay>;

// All that the search knows before an event.
struct Standpoint {
  std::size_t event = 0;
  Slots busy = 0;
  std::vector<std::uint32_t> changes, reads;  // under way, by return
  BalanceWays ways = BalanceWays(1);
};

class BalanceSearch {
 public:
  BalanceSearch(const SumProblem& problem, Pulse& pulse)
      : problem_(problem), events_(problem.ranks.events()), pulse_(pulse), slot_of_(problem.items.size(), none) {
    for (std::uint32_t item = 0; item < problem.items.size(); ++item)
      falls_ = falls_ || (!problem.reads[item] && number(item) < 0);
  }

  // With the first of the efforts, and with the next ones where it is stuck.
  std::optional<std::vector<std::uint32_t>> run(std::span<const Effort> efforts) {
    if (!collect_lost()) return std::nullopt;
    if (!falls_) find_ceilings();
    std::size_t level = 0, stuck_at = 0;
    while (now_.event < events_.size()) {
      if (now_.event > stuck_at) level = 0;
      effort_ = efforts[level];
      remember();
      if (follow_stretch()) continue;
      if (pulse_.spent() || ++level == efforts.size()) return std::nullopt;
      stuck_at = std::max(stuck_at, now_.event);
      go_back(stuck_at - std::min(stuck_at, efforts[level].back * stretch_events));
    }
    return steps_.until(now_.ways.front().last);
  }

 private:
  // Changes that never returned, of one amount; by invocation, used in this order.
  struct Lost {
    std::int64_t amount;
    std::vector<std::uint32_t> items;
  };
  // A change under way that a way has not placed, and what it and those that return before it can add.
  struct Free {
    std::uint32_t item;
    std::int64_t least, most;
    Slots twins;  // It and those of the same amount that return before it, which are placed first.
  };

  [[nodiscard]] std::int64_t number(std::uint32_t item) const { return problem_.numbers[item]; }
  [[nodiscard]] Slots bit(std::uint32_t item) const { return Slots{1} << slot_of_[item]; }
  [[nodiscard]] Rank returns(std::uint32_t item) const { return problem_.ranks.completed[item]; }
  [[nodiscard]] bool is_open(std::uint32_t item) const { return problem_.items[item].completed == none; }
  [[nodiscard]] std::vector<std::uint32_t>& under_way(std::uint32_t item) {
    return problem_.reads[item] ? now_.reads : now_.changes;
  }

  // False: too many.
  bool collect_lost() {
    for (const RankedEvent& event : events_) {
      const std::uint32_t item = event.item;
      if (!is_open(item) || problem_.reads[item] || number(item) == 0) continue;
      auto same = std::find_if(lost_.begin(), lost_.end(), [&](const Lost& l) { return l.amount == number(item); });
      if (same == lost_.end()) same = lost_.insert(same, {number(item), {}});
      same->items.push_back(item);
      if (lost_.size() > most_signed_amounts || same->items.size() == UINT16_MAX) return false;
    }
    std::stable_sort(lost_.begin(), lost_.end(),
                     [](const Lost& a, const Lost& b) { return std::abs(a.amount) > std::abs(b.amount); });
    return true;
  }

  void find_ceilings() {
    ceiling_.resize(events_.size());
    std::int64_t least = INT64_MAX;
    for (std::size_t e = events_.size(); e-- > 0;) {
      ceiling_[e] = least;
      const std::uint32_t item = events_[e].item;
      if (!events_[e].completes && problem_.reads[item] && !is_open(item)) least = std::min(least, number(item));
    }
  }

  // --- forth and back ----------------------------------------------------------------------------------------------

  void remember() {
    earlier_.push_back(now_);
    if (earlier_.size() > all_efforts.back().back + 1) earlier_.pop_front();
    if (!steps_.is_untidy()) return;
    BalanceWays all;
    for (const Standpoint& point : earlier_) all.insert(all.end(), point.ways.begin(), point.ways.end());
    steps_.tidy(all);
    auto tidied = all.begin();
    for (Standpoint& point : earlier_) {
      for (BalanceWay& way : point.ways) way = *tidied++;
    }
    now_ = earlier_.back();
  }

  void go_back(std::size_t event) {
    do {
      now_ = std::move(earlier_.back());
      earlier_.pop_back();
    } while (now_.event > event && !earlier_.empty());
  }

  // False: no way is left.
  bool follow_stretch() {
    for (const std::size_t end = std::min(now_.event + stretch_events, events_.size()); now_.event < end;
         ++now_.event) {
      const RankedEvent& event = events_[now_.event];
      if (is_open(event.item) || (!problem_.reads[event.item] && number(event.item) == 0)) continue;
      event.completes ? complete(event.item) : begin(event.item);
      if (now_.ways.empty() || !pulse_.beat(now_.ways.size()) || pulse_.spent()) return false;
    }
    return true;
  }

  // --- one event ---------------------------------------------------------------------------------------------------

  void begin(std::uint32_t item) {
    const auto slot = static_cast<std::uint32_t>(std::countr_one(now_.busy));
    if (slot == slots) return now_.ways.clear();  // too many at once
    slot_of_[item] = slot;
    now_.busy |= bit(item);
    std::vector<std::uint32_t>& others = under_way(item);
    const auto returns_later = [&](std::uint32_t other) { return returns(other) > returns(item); };
    others.insert(std::find_if(others.begin(), others.end(), returns_later), item);
    if (!problem_.reads[item]) return;
    for (BalanceWay& way : now_.ways) meet_reads(way);
  }

  // At once, or after some of the reads under way.
  void complete(std::uint32_t item) {
    rank_ = returns(item);
    after_.clear();
    BalanceWays& here = now_.ways;
    while (!here.empty() && !pulse_.spent()) {
      there_.clear();
      for (const BalanceWay& way : here) {
        if ((way.placed & bit(item)) != 0) {
          after_.push_back(way);
          continue;
        }
        if (problem_.reads[item]) {
          reach(way, item, none, after_);
        } else {
          add(after_.emplace_back(way), item);
        }
        for (const std::uint32_t read : nearest_reads(way, item)) reach(way, read, item, there_);
      }
      keep_the_likely(there_);
      here.swap(there_);
    }
    for (BalanceWay& way : after_) way.placed &= ~bit(item);
    now_.busy &= ~bit(item);
    std::erase(under_way(item), item);
    keep_the_likely(after_);
    here.swap(after_);
  }

  // A counter that only grows can pass none by.
  const std::vector<std::uint32_t>& nearest_reads(const BalanceWay& way, std::uint32_t without) {
    nearest_.clear();
    for (const std::uint32_t read : now_.reads) {
      if (read != without && (way.placed & bit(read)) == 0) nearest_.push_back(read);
    }
    const auto distance = [&](std::uint32_t read) { return std::pair(std::abs(number(read) - way.sum), read); };
    std::sort(nearest_.begin(), nearest_.end(), [&](auto a, auto b) { return distance(a) < distance(b); });
    nearest_.resize(std::min(nearest_.size(), falls_ ? effort_.reads : 1));
    return nearest_;
  }

  void add(BalanceWay& way, std::uint32_t change) {
    way.sum += number(change);
    way.placed |= bit(change);
    way.last = steps_.add(way.last, change);
    meet_reads(way);
  }
  // A read that can be met is: it changes nothing.
  void meet_reads(BalanceWay& way) {
    for (const std::uint32_t read : now_.reads) {
      if (number(read) != way.sum || (way.placed & bit(read)) != 0) continue;
      way.placed |= bit(read);
      way.last = steps_.add(way.last, read);
    }
  }

  // --- to the sum that a read shows --------------------------------------------------------------------------------

  // `without` is due, so it goes before every other change of its amount.
  void collect_free(const BalanceWay& way, std::uint32_t without) {
    const std::int64_t due_amount = without == none || problem_.reads[without] ? 0 : number(without);
    free_.assign(1, {none, 0, 0, 0});
    for (const std::uint32_t change : now_.changes) {
      const std::int64_t amount = number(change);
      if (amount == due_amount || (way.placed & bit(change)) != 0) continue;
      const auto twin =
          std::find_if(free_.rbegin(), free_.rend() - 1, [&](const Free& one) { return number(one.item) == amount; });
      free_.push_back({change, free_.back().least + std::min<std::int64_t>(amount, 0),
                       free_.back().most + std::max<std::int64_t>(amount, 0), twin->twins | bit(change)});
    }
  }

  // Some ways there that do not place `without`.
  void reach(const BalanceWay& from, std::uint32_t read, std::uint32_t without, BalanceWays& there) {
    collect_free(from, without);
    const std::size_t before = there.size();
    // Where the read can wait, and a way can come back to its sum, it is not worth a change that never returned.
    if (without != none && falls_ && effort_.thrifty) return use_lost(from, number(read), 0, 0, there);
    BalanceWay near = from;
    while (come_nearer(near, number(read))) {
    }
    const std::size_t most = without != none && falls_ ? 1 : lost_.size() <= few_amounts ? 3 : 2;
    for (std::size_t count = 0; count <= most; ++count) {
      use_lost(near, number(read), count, 0, there);
      if (there.size() > before && (effort_.thrifty || count > 0)) return;
    }
  }

  [[nodiscard]] bool has_lost(const BalanceWay& way, std::size_t a) const {
    return way.used_of[a] < lost_[a].items.size() && problem_.ranks.invoked[lost_[a].items[way.used_of[a]]] < rank_;
  }
  void add_lost(BalanceWay& way, std::size_t a) {
    way.last = steps_.add(way.last, lost_[a].items[way.used_of[a]++]);
    way.sum += lost_[a].amount;
    ++way.used;
    meet_reads(way);
  }

  // By the largest change that never returned, if the sum is more than two of them beyond what the changes under way can reach.
  bool come_nearer(BalanceWay& way, std::int64_t sum) {
    const std::int64_t rest = sum - way.sum, beyond = rest - std::clamp(rest, free_.back().least, free_.back().most);
    for (std::size_t a = 0; a < lost_.size() && beyond != 0; ++a) {
      if ((lost_[a].amount < 0) != (beyond < 0) || !has_lost(way, a)) continue;
      if (beyond / lost_[a].amount < 2) return false;
      add_lost(way, a);
      return pulse_.beat();
    }
    return false;
  }

  // So many changes that never returned, of the amounts from `first` on; then those under way.
  void use_lost(const BalanceWay& from, std::int64_t sum, std::size_t count, std::size_t first, BalanceWays& there) {
    if (count == 0) {
      choices_left_ = effort_.choices;
      tries_left_ = 256 * effort_.choices;
      return choose(from, free_.size() - 1, sum - from.sum, 0, there);
    }
    for (std::size_t a = first; a < lost_.size(); ++a) {
      if (!has_lost(from, a)) continue;
      BalanceWay way = from;
      add_lost(way, a);
      use_lost(way, sum, count - 1, a, there);
    }
  }

  // Which of the first `count` free changes make up `rest`; those that return late are left out where they can be.
  void choose(const BalanceWay& from, std::size_t count, std::int64_t rest, Slots chosen, BalanceWays& there) {
    if (pulse_.spent() || choices_left_ == 0 || tries_left_ == 0 || rest < free_[count].least ||
        rest > free_[count].most)
      return;
    --tries_left_;
    pulse_.beat();
    if (rest != 0) {
      const Free latest = free_[count];
      choose(from, count - 1, rest, chosen, there);
      if ((chosen & latest.twins) != 0) return;
      const std::int64_t added = number(latest.item) * std::popcount(latest.twins);
      return choose(from, count - 1, rest - added, chosen | latest.twins, there);
    }
    --choices_left_;
    BalanceWay& way = there.emplace_back(from);
    for (const std::uint32_t change : now_.changes) {
      if ((chosen & bit(change)) != 0) add(way, change);
    }
  }

  // --- which ways are followed -------------------------------------------------------------------------------------

  // In events. A change that is placed early is not at hand for the rest of its time; a read that still waits may become hard to meet; and
  // there are only so many changes that never returned.
  [[nodiscard]] std::int64_t cost_of(const BalanceWay& way) const {
    const std::int64_t usual = std::int64_t{2} * std::popcount(now_.busy);  // of an operation, from call to return
    std::int64_t cost = 8 * usual * way.used;
    for (const std::uint32_t change : now_.changes) {
      if ((way.placed & bit(change)) != 0) cost += std::min<std::int64_t>(returns(change) - rank_, 2 * usual);
    }
    for (const std::uint32_t read : now_.reads) {
      if ((way.placed & bit(read)) == 0) cost += falls_ ? 2 * usual : usual;
    }
    return cost;
  }

  [[nodiscard]] bool has_passed_a_read(const BalanceWay& way) const {
    const auto is_passed = [&](std::uint32_t read) { return (way.placed & bit(read)) == 0 && number(read) < way.sum; };
    return way.sum > ceiling_[now_.event] || std::any_of(now_.reads.begin(), now_.reads.end(), is_passed);
  }

  // Of those that came to the same place the cheapest, and of all the cheapest.
  void keep_the_likely(BalanceWays& ways) const {
    if (!falls_) std::erase_if(ways, [this](const BalanceWay& way) { return has_passed_a_read(way); });
    if (ways.size() < 2) return;
    for (BalanceWay& way : ways) way.cost = cost_of(way);
    std::sort(ways.begin(), ways.end(), [](const BalanceWay& a, const BalanceWay& b) {
      return std::tie(a.cost, a.sum, a.placed, a.last) < std::tie(b.cost, b.sum, b.placed, b.last);
    });
    const auto same = [](const BalanceWay& a, const BalanceWay& b) { return a.sum == b.sum && a.placed == b.placed; };
    ways.erase(std::unique(ways.begin(), ways.end(), same), ways.end());
    if (ways.size() > effort_.ways) ways.resize(effort_.ways);
  }

  const SumProblem& problem_;
  const std::vector<RankedEvent> events_;
  Pulse& pulse_;
  std::vector<std::uint32_t> slot_of_;  // by item
  bool falls_ = false;
  std::vector<Lost> lost_;
  Effort effort_{};
  Standpoint now_;
  std::deque<Standpoint> earlier_;  // at the beginnings of the last stretches
  Steps steps_;
  Rank rank_ = 0;  // of the completion at hand
  std::vector<std::uint32_t> nearest_;
  std::vector<std::int64_t> ceiling_;  // by event, unless it falls: the least that a read invoked after it shows
  BalanceWays there_, after_;
  std::vector<Free> free_;  // by return, behind one that stands for none
  std::size_t choices_left_ = 0, tries_left_ = 0;
};

}  // namespace

std::optional<std::vector<std::uint32_t>> search_balances(const SumProblem& problem, Pulse& pulse) {
  // Little effort may waste changes that never returned, which shows only long after: then more is needed from the start.
  auto order = BalanceSearch(problem, pulse).run(std::span(all_efforts).first(3));
  return order || pulse.spent() ? order : BalanceSearch(problem, pulse).run(std::span(all_efforts).last(2));
}

}  // namespace faultline
