#include "priced_sweep.hpp"

#include <algorithm>
#include <bitset>
#include <map>
#include <queue>
#include <utility>

namespace faultline {

namespace priced_sweep {
namespace {

using Held = std::uint32_t;  // A value, by its number.

struct Access {
  EventIndex invoked = 0, returned = none;
  Held needs = none;    // A write needs no value.
  Held stores = none;   // A read and a failed cas store none.
  bool failed = false;  // It needs any value but that one.
  std::uint32_t price = 0;

  [[nodiscard]] bool accepts(Held value) const { return needs == none || (needs == value) != failed; }
  [[nodiscard]] std::pair<Held, Held> change() const { return {needs, stores}; }
};

class Translation {
 public:
  explicit Translation(bool nil_is_empty_text) : nil_is_empty_text_(nil_is_empty_text) {}

  Held number(const Value& value) {
    const Value same = nil_is_empty_text_ && value.is_null() ? Value("") : value;
    return numbers_.try_emplace(same, static_cast<Held>(numbers_.size())).first->second;
  }

  std::optional<Access> access(const Call& call) {
    if (call.f == "read" || call.f == "get") return Access{.needs = call.result_known ? number(call.output) : none};
    if (call.f == "write" || call.f == "put") return Access{.stores = number(call.input)};
    if (call.f != "cas" || !call.input.is_pair()) return std::nullopt;
    Access cas{.needs = number(call.input.as_list()[0]), .failed = call.failed};
    if (const Held stores = number(call.input.as_list()[1]); !call.failed && stores != cas.needs) cas.stores = stores;
    return cas;
  }

 private:
  const bool nil_is_empty_text_;
  std::map<Value, Held> numbers_;
};

// Drops the open operations that change nothing, or whose value no later operation looks at.
void drop_idle(std::vector<Access>& accesses) {
  std::map<Held, EventIndex> looked_at_until;
  EventIndex all_looked_at_until = 0;
  std::erase_if(accesses, [](const Access& access) { return access.returned == none && access.stores == none; });
  for (const Access& access : accesses) {
    EventIndex& until = access.failed ? all_looked_at_until : looked_at_until[access.needs];
    until = std::max(until, access.returned);
  }
  std::erase_if(accesses, [&](const Access& access) {
    return access.returned == none && std::max(all_looked_at_until, looked_at_until[access.stores]) <= access.invoked;
  });
}

// `Slots` has a bit for each operation in flight.
template <class Slots>
class Sweep {
 public:
  Sweep(Held initial, std::uint64_t max_steps, const Stop& stop)
      : configurations_{{.value = initial}}, max_steps_(max_steps), stop_(stop) {}

  // `events` are the times of invocations and returns, in order.
  BruteForceResult run(const std::vector<std::pair<EventIndex, const Access*>>& events) {
    for (const auto& [time, access] : events) {
      if (access->returned == none) {
        add_open(*access);
      } else if (time == access->invoked) {
        invoke(*access);
      } else if (!complete(*access)) {
        return {.kind = VerdictKind::unknown, .order = {}, .steps = steps_};
      }
      if (configurations_.empty()) return {.kind = VerdictKind::invalid, .order = {}, .steps = steps_};
    }
    return {.kind = VerdictKind::valid, .order = {}, .steps = steps_};
  }

 private:
  struct Configuration {
    Held value = 0;
    std::uint64_t paid = 0;
    Slots used = {};       // The changes that have taken effect.
    Slots satisfied = {};  // The operations that may return.
  };
  struct PaidMore {
    bool operator()(const Configuration& a, const Configuration& b) const { return a.paid > b.paid; }
  };
  using ByValue = std::map<Held, std::vector<Configuration>>;

  static Slots bit(std::size_t slot) { return Slots{1} << slot; }
  static bool any(const Slots& slots) { return slots != Slots{}; }

  void add_open(const Access& change) {
    funds_ += change.price;
    open_[change.needs][change.stores] = change.price;
  }

  void invoke(const Access& access) {
    const auto slot = static_cast<std::size_t>(std::ranges::find(in_flight_, nullptr) - in_flight_.begin());
    if (slot == in_flight_.size()) in_flight_.emplace_back();
    in_flight_[slot] = &access;
    if (access.stores != none) (access.needs == none ? writes_ : swaps_) |= bit(slot);
    for (Configuration& c : configurations_) {
      if (access.stores == none && access.accepts(c.value)) c.satisfied |= bit(slot);
    }
  }

  // False if it ran out of steps.
  bool complete(const Access& access) {
    const Slots due = bit(static_cast<std::size_t>(std::ranges::find(in_flight_, &access) - in_flight_.begin()));
    const auto is_placed = [&](const Configuration& c) {
      return any((access.stores == none ? c.satisfied : c.used) & due);
    };
    survey();
    std::vector<Configuration> survivors;
    for (const Configuration& c : configurations_) {
      if (any(c.satisfied & due)) survivors.push_back(c);
      if (!is_placed(c)) pending_.push(c);
    }
    ByValue extended;
    for (const std::uint64_t before = steps_; !pending_.empty();) {
      if (is_spent(steps_ - before)) return false;
      const Configuration c = pending_.top();
      pending_.pop();
      if (is_placed(c)) {
        survivors.push_back(c);
      } else if (admit(extended, c)) {
        extend(c);
      }
    }
    *std::ranges::find(in_flight_, &access) = nullptr;
    return carry_on(std::move(survivors), ~due);
  }

  // Keeps the survivors that no other dominates, with only the slots that remain in flight.
  bool carry_on(std::vector<Configuration> survivors, const Slots& remaining) {
    writes_ &= remaining;
    swaps_ &= remaining;
    std::ranges::stable_sort(survivors, {}, &Configuration::paid);
    ByValue best;
    for (Configuration& c : survivors) {
      if (is_spent(0)) return false;
      c.used &= remaining;
      c.satisfied &= remaining;
      admit(best, c);
    }
    configurations_.clear();
    for (const auto& [value, alike] : best) configurations_.insert(configurations_.end(), alike.begin(), alike.end());
    return true;
  }

  bool is_spent(std::uint64_t steps_at_this_return) {
    constexpr std::uint64_t polls_every = 1024, returns = 50;
    if (steps_at_this_return > max_steps_ || steps_ / returns > max_steps_) return true;
    return ++polls_ % polls_every == 0 && stop_ && stop_();
  }

  [[nodiscard]] bool dominates(const Configuration& a, const Configuration& b) const {
    return a.paid <= b.paid && !any((a.used & ~b.used) | (b.used & ~a.used & swaps_) | (b.satisfied & ~a.satisfied));
  }

  bool admit(ByValue& all, const Configuration& c) {
    constexpr std::size_t comparisons_in_a_step = 32;
    std::vector<Configuration>& alike = all[c.value];
    steps_ += alike.size() / comparisons_in_a_step;
    if (std::ranges::any_of(alike, [&](const Configuration& other) { return dominates(other, c); })) return false;
    std::erase_if(alike, [&](const Configuration& other) { return dominates(c, other); });
    alike.push_back(c);
    return true;
  }

  // Notes what the operations in flight look at, and which changes have a twin that returns earlier.
  void survey() {
    readers_.clear();
    failed_ = {};
    twins_.clear();
    for (std::size_t slot = 0; slot < in_flight_.size(); ++slot) {
      const Access* access = in_flight_[slot];
      if (access == nullptr) continue;
      if (access->failed) failed_ |= bit(slot);
      if (access->needs != none) readers_[access->needs] |= bit(slot);
      if (access->stores != none) twins_[access->change()].emplace(access->returned, slot);
    }
  }

  void extend(const Configuration& c) {
    for (const auto& [change, twins] : twins_) {
      const auto [needs, stores] = change;
      const auto first = std::ranges::find_if(twins, [&](const auto& twin) { return !any(c.used & bit(twin.second)); });
      if (first != twins.end() && (needs == none || needs == c.value)) step(c, needs, stores, bit(first->second), 0);
    }
    for (const Held needs : {Held{none}, c.value}) {
      const auto changes = open_.find(needs);
      if (changes == open_.end()) continue;
      for (const auto& [stores, price] : changes->second) {
        const bool is_looked_at = any(failed_) || readers_.contains(stores) || open_.contains(stores);
        if (is_looked_at && c.paid + price <= funds_) step(c, needs, stores, {}, price);
      }
    }
  }

  void step(Configuration c, Held needs, Held stores, const Slots& slot, std::uint32_t price) {
    ++steps_;
    c.value = stores;
    c.paid += price;
    c.used |= slot;
    c.satisfied |= slot;
    if (needs == none) c.satisfied |= writes_;
    const auto readers = readers_.find(stores);
    const Slots naming = readers == readers_.end() ? Slots{} : readers->second & ~swaps_;
    // These are the reads of this value, and the failed cas that expected another.
    c.satisfied |= naming ^ failed_;
    pending_.push(c);
  }

  std::vector<Configuration> configurations_;
  std::priority_queue<Configuration, std::vector<Configuration>, PaidMore> pending_;
  std::vector<const Access*> in_flight_;  // By slot.
  Slots writes_ = {}, swaps_ = {}, failed_ = {};
  std::map<Held, Slots> readers_;                                             // All that name a value as needed.
  std::map<std::pair<Held, Held>, std::map<EventIndex, std::size_t>> twins_;  // The slots of a change, by their return.
  std::map<Held, std::map<Held, std::uint32_t>> open_;                        // Prices, by the needed and stored value.
  std::uint64_t funds_ = 0;
  std::uint64_t steps_ = 0, polls_ = 0;
  const std::uint64_t max_steps_;
  const Stop& stop_;
};

BruteForceResult sweep_accesses(const std::vector<Access>& accesses, Held initial, std::uint64_t max_steps,
                                const Stop& stop) {
  std::vector<std::pair<EventIndex, const Access*>> events;
  for (const Access& access : accesses) {
    events.emplace_back(access.invoked, &access);
    if (access.returned != none) events.emplace_back(access.returned, &access);
  }
  std::ranges::sort(events);
  std::size_t in_flight = 0, most_in_flight = 0;
  for (const auto& [time, access] : events) {
    if (access->returned == none) continue;
    in_flight = time == access->invoked ? in_flight + 1 : in_flight - 1;
    most_in_flight = std::max(most_in_flight, in_flight);
  }
  constexpr std::size_t narrow = 64, wide = 1024;
  if (most_in_flight <= narrow) return Sweep<std::uint64_t>(initial, max_steps, stop).run(events);
  if (most_in_flight <= wide) return Sweep<std::bitset<wide>>(initial, max_steps, stop).run(events);
  return {};
}

}  // namespace
}  // namespace priced_sweep

std::optional<BruteForceResult> sweep_with_prices(const Items& items, std::string_view kind, const Value& initial,
                                                  const std::vector<PricedCall>& prices, std::uint64_t max_steps,
                                                  const Stop& stop) {
  if (kind != "register" && kind != "cas-register" && kind != "kv") return std::nullopt;
  priced_sweep::Translation translation(kind == "kv");
  std::map<std::pair<priced_sweep::Held, priced_sweep::Held>, std::uint32_t> price_of;
  for (const PricedCall& priced : prices) {
    const auto access = translation.access(priced.call);
    if (!access) return std::nullopt;
    price_of[access->change()] = priced.price;
  }
  std::vector<priced_sweep::Access> accesses;
  for (const Item& item : items) {
    auto access = translation.access(item.call);
    if (!access) return std::nullopt;
    access->invoked = item.invoked;
    access->returned = item.completed;
    access->price = price_of[access->change()];
    accesses.push_back(*access);
  }
  priced_sweep::drop_idle(accesses);
  return priced_sweep::sweep_accesses(accesses, translation.number(initial), max_steps, stop);
}

}  // namespace faultline
