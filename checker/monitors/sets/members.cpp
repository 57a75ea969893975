#include "members.hpp"

#include <algorithm>
#include <bit>
#include <span>

#include <faultline/rng.hpp>

#include "models/set_answers.hpp"
#include "models/words.hpp"
#include "monitors/pulse.hpp"
#include "monitors/ranks.hpp"
#include "monitors/value_index.hpp"

namespace faultline {

namespace {

using Slots = std::uint64_t;  // of one element, or of the reads of the whole set
constexpr std::uint32_t slots = 64;

using models::elements_of;

enum class Does : std::uint8_t { change, look, look_at_all };

// An operation as this search sees it. The reads of the whole set come twice: as they are, and as one look at each element.
struct Act {
  Does does = Does::change;
  bool inside = false;  // what it makes, or has seen
  std::uint32_t element = none;
};

struct Problem {
  const Items& items;
  const Ranks& ranks;
  std::vector<Act> acts;                          // by item
  std::vector<std::vector<std::uint32_t>> shown;  // by item; reads of the whole set only
  std::vector<bool> initial;                      // by element
};

// Something that was seen to happen, after everything with a smaller `when`.
struct Step {
  std::uint32_t item;
  std::uint32_t before;  // in the same life; none: nothing
  std::uint64_t when;
};

// One way in which an element can have come here. Slots are those of its operations under way.
struct Life {
  bool inside = false;
  Slots placed = 0;
  Slots owed = 0;
  std::uint32_t used[2] = {0, 0};  // open removals, open additions
  std::uint32_t last = none;       // step

  [[nodiscard]] std::uint32_t cost() const { return used[0] + used[1]; }
  // Whatever can follow the other can follow this one.
  [[nodiscard]] bool imitates(const Life& other, Slots looks) const {
    return inside == other.inside && (other.placed & looks & ~placed) == 0 && (placed & ~looks & ~other.placed) == 0 &&
           (owed & ~other.owed) == 0 && used[0] <= other.used[0] && used[1] <= other.used[1];
  }
  [[nodiscard]] bool same(const Life& other) const {
    return inside == other.inside && placed == other.placed && owed == other.owed && used[0] == other.used[0] &&
           used[1] == other.used[1];
  }
  [[nodiscard]] std::uint64_t hash() const {
    return mix64(mix64(placed * 2 + (inside ? 1 : 0)) + mix64(owed + 7) + (std::uint64_t{used[0]} << 32 | used[1]));
  }
};
using Lives = std::vector<Life>;

struct Element {
  std::uint32_t items[slots] = {};  // by slot
  Slots busy = 0;
  Slots does[2] = {0, 0};              // removals, additions
  Slots sees[2] = {0, 0};              // looks that saw it away, there
  std::vector<std::uint32_t> open[2];  // removals, additions; by invocation
};

struct World {
  std::vector<std::uint32_t> lives;  // by element, of the pool
  Slots placed = 0;                  // reads of the whole set
  std::uint32_t last = none;         // step: the last of these
  std::uint64_t hash = 0;            // over all lives
  std::int64_t cost = 0;             // open changes used
};

// A world after some reads of the whole set that come before the operation that returns. `may_end`: it may come next.
struct MemberWay {
  World world;
  bool may_end;
};

enum class MemberEnd : std::uint8_t { survived, died, unknown };

class MemberSearch {
 public:
  // `apart`: each element for itself.
  MemberSearch(const Problem& problem, std::size_t most_worlds, bool apart, Pulse& pulse)
      : problem_(problem),
        most_worlds_(most_worlds),
        apart_(apart),
        pulse_(pulse),
        elements_(problem.initial.size()),
        slot_of_(problem.items.size(), none),
        begun_(problem.items.size(), 0),
        marks_(problem.initial.size(), none) {
    World world;
    for (const bool inside : problem.initial) {
      Life life;
      life.inside = inside;
      world.lives.push_back(keep({life}));
      world.hash += share(static_cast<std::uint32_t>(world.lives.size() - 1), world.lives.back());
    }
    worlds_.push_back(std::move(world));
  }

  MemberEnd run() {
    for (const RankedEvent& event : problem_.ranks.events()) {
      ++now_;
      died_at_ = problem_.items[event.item].completed;
      if (!pulse_.beat()) return MemberEnd::unknown;
      if (!event.completes) {
        if (!begin(event.item)) return MemberEnd::unknown;
        continue;
      }
      complete(event.item);
      if (pulse_.spent()) return MemberEnd::unknown;
      if (worlds_.empty()) return complete_ ? MemberEnd::died : MemberEnd::unknown;
      if (free_.empty() && pool_.size() >= sweep_at_) sweep();
    }
    return MemberEnd::survived;
  }

  [[nodiscard]] EventIndex died_at() const { return died_at_; }

  // REQUIRES: survived, not apart.
  [[nodiscard]] std::vector<std::uint32_t> order() const {
    struct Placed {
      std::uint64_t when;
      std::uint32_t item;
      auto operator<=>(const Placed&) const = default;
    };
    std::vector<Placed> all;
    std::vector<bool> placed(problem_.items.size(), false);
    const World& world = worlds_.front();
    for (std::uint32_t s = world.last; s != none; s = steps_[s].before) all.push_back({steps_[s].when, steps_[s].item});
    std::vector<std::vector<std::uint64_t>> changes(elements_.size());  // by element, when it changed
    for (std::uint32_t e = 0; e < elements_.size(); ++e) {
      for (std::uint32_t s = pool_[world.lives[e]].front().last; s != none; s = steps_[s].before) {
        all.push_back({steps_[s].when, steps_[s].item});
        if (problem_.acts[steps_[s].item].does == Does::change) changes[e].push_back(steps_[s].when);
      }
      std::reverse(changes[e].begin(), changes[e].end());
    }
    for (const Placed& one : all) placed[one.item] = true;
    // The hidden ones: just before the next change, or where they were invoked if none came before they returned.
    for (std::uint32_t i = 0; i < problem_.items.size(); ++i) {
      if (placed[i] || problem_.items[i].completed == none || problem_.acts[i].does != Does::change) continue;
      const auto& after = changes[problem_.acts[i].element];
      const auto next = std::lower_bound(after.begin(), after.end(), begun_[i]);
      const bool in_time = next != after.end() && *next / moments < returned(i);
      all.push_back({in_time ? *next - 1 : begun_[i], i});
    }
    std::sort(all.begin(), all.end());
    std::vector<std::uint32_t> order;
    order.reserve(all.size());
    for (const Placed& one : all) order.push_back(one.item);
    return order;
  }

 private:
  // Within one event steps are counted, by four: what is hidden comes directly before a change.
  static constexpr std::uint64_t moments = std::uint64_t{1} << 24;
  // The event of its return, as `now_` counts them.
  [[nodiscard]] std::uint64_t returned(std::uint32_t item) const {
    return std::uint64_t{problem_.ranks.completed[item]} + 2;
  }
  std::uint64_t moment() {
    if (now_ != step_event_) {
      step_event_ = now_;
      step_count_ = 0;
    }
    step_count_ = std::min(step_count_ + 4, moments - 4);
    return now_ * moments + step_count_;
  }

  // --- the pool of lives -------------------------------------------------------------------------------------
  std::uint32_t keep(Lives lives) {
    if (free_.empty()) {
      pool_.push_back(std::move(lives));
      return static_cast<std::uint32_t>(pool_.size() - 1);
    }
    const std::uint32_t id = free_.back();
    free_.pop_back();
    pool_[id] = std::move(lives);
    return id;
  }
  // What the element adds to the hash of a world.
  [[nodiscard]] std::uint64_t share(std::uint32_t element, std::uint32_t id) const {
    std::uint64_t hash = 0;
    for (const Life& life : pool_[id]) hash += life.hash();
    return mix64(hash + element * 0x9e3779b97f4a7c15ULL);
  }
  [[nodiscard]] std::int64_t cost(std::uint32_t id) const {
    std::uint32_t least = none;
    for (const Life& life : pool_[id]) least = std::min(least, life.cost());
    return least;
  }
  void replace(World& world, std::uint32_t element, Lives lives) {
    const std::uint32_t old = world.lives[element], id = keep(std::move(lives));
    world.hash += share(element, id) - share(element, old);
    world.cost += cost(id) - cost(old);
    world.lives[element] = id;
  }
  void sweep() {
    std::vector<bool> live(pool_.size(), false);
    for (const World& world : worlds_) {
      for (const std::uint32_t id : world.lives) live[id] = true;
    }
    free_.clear();
    for (std::uint32_t id = 0; id < pool_.size(); ++id) {
      if (live[id]) continue;
      pool_[id] = {};
      free_.push_back(id);
    }
    sweep_at_ = std::max(pool_.size(), 4'096 + 2 * (pool_.size() - free_.size()));
  }

  // --- one life ----------------------------------------------------------------------------------------------
  void note(Life& life, std::uint32_t item, std::uint64_t when) {
    if (apart_) return;  // nobody asks for the order
    steps_.push_back({.item = item, .before = life.last, .when = when});
    life.last = static_cast<std::uint32_t>(steps_.size() - 1);
  }

  // The element becomes so, by a change that is seen: every other one under way might have come just before it.
  void change(Life& life, const Element& element, bool inside, std::uint32_t item) {
    note(life, item, moment());
    life.inside = inside;
    life.owed = 0;
    for (Slots looks = element.sees[inside] & ~life.placed; looks != 0; looks &= looks - 1) {
      const auto slot = static_cast<std::uint32_t>(std::countr_zero(looks));
      life.placed |= Slots{1} << slot;
      note(life, element.items[slot], moment());
    }
  }

  // Makes it so, if it can be.
  bool force(Life& life, const Element& element, bool inside) {
    if (life.inside == inside) return true;
    std::uint32_t first = none;
    for (Slots able = element.does[inside] & ~life.placed; able != 0; able &= able - 1) {
      const auto slot = static_cast<std::uint32_t>(std::countr_zero(able));
      const bool earlier = first == none || problem_.ranks.completed[element.items[slot]] <
                                                problem_.ranks.completed[element.items[first]];
      if (earlier) first = slot;
    }
    if (first != none) {
      life.placed |= Slots{1} << first;
      change(life, element, inside, element.items[first]);
      return true;
    }
    if (life.used[inside] == element.open[inside].size()) return false;
    change(life, element, inside, element.open[inside][life.used[inside]++]);
    return true;
  }

  static void add(Lives& lives, const Life& life, Slots looks) {
    if (std::any_of(lives.begin(), lives.end(), [&](const Life& other) { return other.imitates(life, looks); })) return;
    std::erase_if(lives, [&](const Life& other) { return life.imitates(other, looks); });
    lives.push_back(life);
  }

  // --- events ------------------------------------------------------------------------------------------------
  static std::uint32_t free_slot(Slots busy) { return static_cast<std::uint32_t>(std::countr_one(busy)); }

  // False: too many at once.
  bool begin(std::uint32_t item) {
    const Act& act = problem_.acts[item];
    begun_[item] = now_ * moments;
    if (act.does == Does::look_at_all) {
      if (!apart_) return begin_all(item);
      shown_in(item);
      for (std::uint32_t e = 0; e < elements_.size(); ++e) {
        if (!begin_one(item, e, Does::look, marks_[e] == item)) return false;
      }
      return pulse_.beat(elements_.size());
    }
    return begin_one(item, act.element, act.does, act.inside);
  }

  bool begin_all(std::uint32_t item) {
    const std::uint32_t slot = free_slot(reading_);
    if (slot == slots) return false;
    reading_ |= Slots{1} << slot;
    readers_[slot] = item;
    slot_of_[item] = slot;
    return true;
  }

  bool begin_one(std::uint32_t item, std::uint32_t e, Does does, bool inside) {
    Element& element = elements_[e];
    if (problem_.items[item].completed == none) {
      element.open[inside].push_back(item);
      return true;
    }
    const std::uint32_t slot = free_slot(element.busy);
    if (slot == slots) return false;
    const Slots bit = Slots{1} << slot;
    element.busy |= bit;
    element.items[slot] = item;
    (does == Does::change ? element.does : element.sees)[inside] |= bit;
    slot_of_[item] = slot;  // A read of the whole set has one in each element, which complete() looks up.
    for (World& world : worlds_) {
      const Lives& before = pool_[world.lives[e]];
      const bool changes = std::any_of(before.begin(), before.end(), [&](const Life& life) {
        return (life.inside == inside) == (does == Does::look);
      });
      if (!changes) continue;
      Lives lives = before;
      for (Life& life : lives) {
        if (does == Does::change && life.inside != inside) life.owed |= bit;
        if (does != Does::look || life.inside != inside) continue;
        life.placed |= bit;
        note(life, item, moment());
      }
      replace(world, e, std::move(lives));
    }
    return true;
  }

  void shown_in(std::uint32_t read) {
    for (const std::uint32_t e : problem_.shown[read]) marks_[e] = read;
  }

  void complete(std::uint32_t item) {
    const Act& act = problem_.acts[item];
    if (act.does == Does::look_at_all && !apart_) return complete_all(item);
    if (act.does != Does::look_at_all) return complete_one(item, act.element, act.does, act.inside);
    for (std::uint32_t e = 0; e < elements_.size() && !worlds_.empty(); ++e) {
      const Element& element = elements_[e];
      Slots of_item = element.busy;
      while (element.items[std::countr_zero(of_item)] != item) of_item &= of_item - 1;
      slot_of_[item] = static_cast<std::uint32_t>(std::countr_zero(of_item));
      complete_one(item, e, Does::look, (element.sees[1] & of_item & ~(of_item - 1)) != 0);
    }
    pulse_.beat(elements_.size());
  }

  void complete_one(std::uint32_t item, std::uint32_t e, Does does, bool inside) {
    Element& element = elements_[e];
    const Slots bit = Slots{1} << slot_of_[item];
    std::vector<MemberWay> ways;
    for (World& world : worlds_) ways.push_back({.world = std::move(world), .may_end = true});
    worlds_.clear();
    const auto end = [&](World world) { end_one(std::move(world), e, bit, does, inside, item); };
    for (std::size_t w = 0; w < ways.size(); ++w) {
      if (!pulse_.beat()) return;
      const bool done = is_done(pool_[ways[w].world.lives[e]], bit);
      const Slots reads = done ? 0 : reading_ & ~ways[w].world.placed;
      if (reads == 0) {
        if (ways[w].may_end) end(std::move(ways[w].world));
        continue;
      }
      if (ways[w].may_end) end(ways[w].world);
      for (Slots left = reads; left != 0; left &= left - 1) {
        if (ways.size() > 8 * most_worlds_) {
          complete_ = false;
          break;
        }
        const auto slot = static_cast<std::uint32_t>(std::countr_zero(left));
        World first = ways[w].world;
        if (!look_at_all(first, slot)) continue;
        // One that shows what the operation makes, or sees, can come after it as well.
        const bool may_end = (marks_[e] == readers_[slot]) != inside;
        const auto known =
            std::find_if(ways.begin(), ways.end(), [&](const MemberWay& way) { return same(way.world, first); });
        if (known == ways.end()) {
          ways.push_back({.world = std::move(first), .may_end = may_end});
        } else if (may_end && !known->may_end) {
          known->may_end = true;
          if (known - ways.begin() <= static_cast<std::ptrdiff_t>(w)) end(std::move(first));
        }
      }
    }
    element.busy &= ~bit;
    for (const bool there : {false, true}) {
      element.does[there] &= ~bit;
      element.sees[there] &= ~bit;
    }
    keep_the_likely();
  }

  static bool is_done(const Lives& lives, Slots bit) {
    return std::all_of(lives.begin(), lives.end(), [bit](const Life& life) { return (life.placed & bit) != 0; });
  }

  void end_one(World world, std::uint32_t e, Slots bit, Does does, bool inside, std::uint32_t item) {
    const Element& element = elements_[e];
    const Slots looks = element.sees[0] | element.sees[1];
    Lives lives;
    const auto end = [&](Life life) {
      life.placed &= ~bit;
      life.owed &= ~bit;
      add(lives, life, looks);
    };
    const Lives before = pool_[world.lives[e]];
    for (Life life : before) {
      if ((life.placed & bit) != 0) {
        end(life);
      } else if (does == Does::look) {
        if (force(life, element, inside)) end(life);
      } else {
        return_change(life, element, bit, inside, item, end);
      }
    }
    if (lives.empty()) return;
    replace(world, e, std::move(lives));
    add_world(std::move(world));
  }

  template <class Ended>
  void return_change(const Life& life, const Element& element, Slots bit, bool inside, std::uint32_t item, Ended end) {
    const auto seen = [&](Life now) {
      now.placed |= bit;
      change(now, element, inside, item);
      end(now);
    };
    if (life.inside != inside && (life.owed & bit) == 0) end(life);  // it was hidden
    seen(life);
    // Somebody may have seen the contrary just before.
    if (life.inside != inside || (element.sees[!inside] & ~life.placed) == 0) return;
    Life turned = life;
    if (force(turned, element, !inside)) seen(turned);
  }

  // --- reads of the whole set --------------------------------------------------------------------------------
  // Places the read now; false if the elements cannot be so.
  bool look_at_all(World& world, std::uint32_t slot) {
    const std::uint32_t read = readers_[slot];
    shown_in(read);
    if (!pulse_.beat(elements_.size() / 8)) return false;
    for (std::uint32_t e = 0; e < elements_.size(); ++e) {
      const bool inside = marks_[e] == read;
      const Lives& before = pool_[world.lives[e]];
      if (before.size() == 1 && before.front().inside == inside) continue;
      const Element& element = elements_[e];
      Lives lives;
      for (Life life : before) {
        if (force(life, element, inside)) add(lives, life, element.sees[0] | element.sees[1]);
      }
      if (lives.empty()) return false;
      replace(world, e, std::move(lives));
    }
    steps_.push_back({.item = read, .before = world.last, .when = moment()});
    world.last = static_cast<std::uint32_t>(steps_.size() - 1);
    world.placed |= Slots{1} << slot;
    return true;
  }

  void complete_all(std::uint32_t item) {
    const std::uint32_t completing = slot_of_[item];
    std::vector<World> ways = std::move(worlds_);
    worlds_.clear();
    for (std::size_t w = 0; w < ways.size(); ++w) {
      if (!pulse_.beat()) return;
      if ((ways[w].placed >> completing & 1) != 0) {
        World world = std::move(ways[w]);
        world.placed &= ~(Slots{1} << completing);
        add_world(std::move(world));
        continue;
      }
      for (Slots reads = reading_ & ~ways[w].placed; reads != 0; reads &= reads - 1) {
        if (ways.size() > 8 * most_worlds_) {
          complete_ = false;
          if ((reads >> completing & 1) == 0) continue;
          reads = Slots{1} << completing;
        }
        World next = ways[w];
        if (!look_at_all(next, static_cast<std::uint32_t>(std::countr_zero(reads)))) continue;
        if (std::none_of(ways.begin(), ways.end(), [&](const World& way) { return same(way, next); })) {
          ways.push_back(std::move(next));
        }
      }
    }
    reading_ &= ~(Slots{1} << completing);
    keep_the_likely();
  }

  // --- worlds ------------------------------------------------------------------------------------------------
  [[nodiscard]] bool same(const World& a, const World& b) const {
    if (a.hash != b.hash || a.placed != b.placed || a.lives.size() != b.lives.size()) return false;
    for (std::size_t e = 0; e < a.lives.size(); ++e) {
      if (a.lives[e] == b.lives[e]) continue;
      const Lives &one = pool_[a.lives[e]], &other = pool_[b.lives[e]];
      const bool equal = std::is_permutation(one.begin(), one.end(), other.begin(), other.end(),
                                             [](const Life& x, const Life& y) { return x.same(y); });
      if (!equal) return false;
    }
    return true;
  }
  void add_world(World world) {
    if (std::any_of(worlds_.begin(), worlds_.end(), [&](const World& other) { return same(other, world); })) return;
    worlds_.push_back(std::move(world));
  }
  // Those that needed the fewest open changes, then those that owe the fewest reads.
  void keep_the_likely() {
    if (worlds_.size() <= most_worlds_) return;
    complete_ = false;
    std::stable_sort(worlds_.begin(), worlds_.end(), [](const World& a, const World& b) {
      return a.cost != b.cost ? a.cost < b.cost : std::popcount(a.placed) > std::popcount(b.placed);
    });
    worlds_.resize(most_worlds_);
  }

  const Problem& problem_;
  const std::size_t most_worlds_;
  const bool apart_;
  Pulse& pulse_;
  bool complete_ = true;  // no choice was left out
  EventIndex died_at_ = none;

  std::vector<Element> elements_;
  std::vector<std::uint32_t> slot_of_;  // by item
  std::vector<std::uint64_t> begun_;    // by item: when
  std::vector<std::uint32_t> marks_;    // by element: the last read looked at that shows it
  Slots reading_ = 0;
  std::uint32_t readers_[slots] = {};
  std::uint64_t now_ = 0, step_event_ = 0, step_count_ = 0;

  std::vector<Step> steps_;
  std::vector<Lives> pool_;
  std::vector<std::uint32_t> free_;
  std::size_t sweep_at_ = 4'096;
  std::vector<World> worlds_;
};

// nullopt: something is neither of these, or a read shows what nobody can have added.
std::optional<Problem> make_problem(const Items& items, const Ranks& ranks, const std::vector<Value>& initial) {
  Problem problem{.items = items, .ranks = ranks, .acts = std::vector<Act>(items.size()), .shown = {}, .initial = {}};
  problem.shown.resize(items.size());
  ValueIndex index(items.size());
  for (const Value& value : initial) index.add(value);
  const std::uint32_t at_first = index.size();
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    const Call& call = items[i].call;
    Act& act = problem.acts[i];
    if (is_answered_change(call)) return std::nullopt;
    if (call.f == "add" || call.f == "remove") {
      act = {.does = Does::change, .inside = call.f == "add", .element = index.add(call.input)};
    } else if (call.f == "contains" && call.result_known && call.output.is_boolean()) {
      act = {.does = Does::look, .inside = call.output.as_boolean(), .element = index.add(call.input)};
    } else if (call.f == "read" && call.result_known && fits(Shape::elements, call.output)) {
      act.does = Does::look_at_all;
      for (const Value& value : elements_of(call.output)) problem.shown[i].push_back(index.add(value));
      auto sorted = problem.shown[i];
      std::sort(sorted.begin(), sorted.end());
      if (std::adjacent_find(sorted.begin(), sorted.end()) != sorted.end()) return std::nullopt;
    } else {
      return std::nullopt;
    }
  }
  problem.initial.assign(index.size(), false);
  std::fill_n(problem.initial.begin(), at_first, true);
  return problem;
}

}  // namespace

std::optional<SearchResult> monitor_members(const Items& items, const std::vector<Value>& initial,
                                            const Budget& budget) {
  constexpr std::uint64_t bytes_per_item = 200;
  Pulse pulse(budget, items.size() * bytes_per_item);
  if (!pulse.poll()) return pulse.result("set");
  const Ranks ranks = Ranks::of(items);
  const auto problem = make_problem(items, ranks, initial);
  if (!problem) return std::nullopt;
  struct Effort {
    std::size_t worlds;
    bool apart;
  };
  for (const auto& [worlds, apart] : {Effort{16, false}, Effort{1, true}, Effort{256, false}}) {
    MemberSearch search(*problem, worlds, apart, pulse);
    const MemberEnd end = search.run();
    SearchResult result = pulse.result("set");
    if (pulse.spent()) return result;
    if (end == MemberEnd::died) {
      result.kind = VerdictKind::invalid;
      result.died_at = search.died_at();
      return result;
    }
    if (end != MemberEnd::survived || apart) continue;
    Layout layout(items.size());
    Rank gap = 0;
    for (const std::uint32_t item : search.order()) layout.put(item, gap = std::max(gap, ranks.invoked[item]));
    if (!layout.fits(ranks)) return std::nullopt;
    result.kind = VerdictKind::valid;
    result.order = layout.order(ranks.count);
    return result;
  }
  return std::nullopt;
}

}  // namespace faultline
