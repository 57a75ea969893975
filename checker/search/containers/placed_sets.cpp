#include "placed_sets.hpp"

#include <algorithm>

#include <faultline/rng.hpp>

namespace faultline {

std::size_t PlacedSets::KeyHash::operator()(const Key& key) const {
  std::uint64_t hash = 0;
  for (const std::uint32_t part : key) hash = mix64(hash + part + 1);
  return hash;
}

PlacedSets::PlacedSets(const Items& items, std::vector<std::uint32_t> members)
    : items_(items), members_(std::move(members)) {
  intern({0});
}

PlacedSets::Id PlacedSets::with(Id id, std::uint32_t item) {
  Key key = by_id_[id]->first;
  std::uint32_t end = key.back();
  key.pop_back();
  for (; end < members_.size() && members_[end] <= item; ++end) key.push_back(members_[end]);
  std::erase(key, item);
  key.push_back(end);
  return intern(std::move(key));
}

PlacedSets::Id PlacedSets::intern(Key key) {
  const auto [entry, is_new] = sets_by_key_.try_emplace(std::move(key), Entry{.id = static_cast<Id>(by_id_.size())});
  if (is_new) {
    constexpr std::size_t overhead = 160;  // of the table's node and two allocations
    by_id_.push_back(&*entry);
    entry->second.set = describe(entry->first);
    bytes_ += overhead + sizeof(std::uint32_t) * (entry->first.capacity() + entry->second.set.next.capacity());
  }
  return entry->second.id;
}

PlacedSets::Set PlacedSets::describe(const Key& key) {
  const std::uint32_t end = key.back();
  Set set{.latest_invocation = end == 0 ? 0 : items_[members_[end - 1]].invoked};
  // Items come in order of invocation, so one that lowers the deadline excludes none that was listed before it.
  const auto offer = [&](std::uint32_t i) {
    const Item& item = items_[i];
    const auto is_same_open_call = [&](std::uint32_t other) {
      return items_[other].completed == none && items_[other].call.f == item.call.f &&
             items_[other].call.input == item.call.input;
    };
    if (item.completed == none && std::ranges::any_of(set.next, is_same_open_call)) return;
    set.next.push_back(i);
    set.deadline = std::min(set.deadline, item.completed);
    if (item.completed != none) horizon_ = std::max(horizon_, item.completed);
  };
  std::for_each(key.begin(), key.end() - 1, offer);
  for (std::size_t at = end; at < members_.size() && items_[members_[at]].invoked < set.deadline; ++at)
    offer(members_[at]);
  std::ranges::sort(set.next, {}, [&](std::uint32_t i) { return std::pair(items_[i].completed, i); });
  return set;
}

std::vector<std::uint32_t> PlacedSets::missing_from(Id id) const {
  const Key& key = by_id_[id]->first;
  std::vector<std::uint32_t> missing(key.begin(), key.end() - 1);
  missing.insert(missing.end(), members_.begin() + key.back(), members_.end());
  std::erase_if(missing, [&](std::uint32_t i) { return items_[i].completed == none; });
  return missing;
}

SearchLimits::SearchLimits(const Items& items, const Budget& budget, std::string engine)
    : budget_(budget), engine_(std::move(engine)) {
  // An operation that is in flight at the end of a history costs no more than one that completes.
  constexpr std::ptrdiff_t harmless_open = 16;
  if (std::ranges::count(items, none, &Item::completed) > harmless_open) most_steps_ = 200'000 + 20 * items.size();
}

bool SearchLimits::allow_step(std::uint64_t bytes) {
  constexpr std::uint64_t polls_every = 512;
  bytes_ = bytes;
  is_stopped_ = ++steps_ % polls_every == 0 && budget_.stopped();
  // A table or a list that grows holds its old and its new array for a moment.
  return !is_stopped_ && steps_ <= most_steps_ && bytes <= budget_.memory_limit / 2;
}

SearchResult SearchLimits::result(VerdictKind kind) const {
  SearchResult made{.kind = kind, .engine = engine_};
  made.cost.configurations = steps_;
  made.cost.peak_bytes = bytes_;
  return made;
}

std::optional<SearchResult> SearchLimits::given_up() const {
  if (!is_stopped_) return std::nullopt;
  SearchResult unknown = result(VerdictKind::unknown);
  unknown.reason = budget_.why_stopped();
  return unknown;
}

SearchResult SearchLimits::valid(std::vector<std::uint32_t> order) const {
  SearchResult made = result(VerdictKind::valid);
  made.order = std::move(order);
  return made;
}

SearchResult SearchLimits::invalid(EventIndex died_at, std::size_t placed) const {
  SearchResult made = result(VerdictKind::invalid);
  made.died_at = died_at;
  made.prefix = placed;
  return made;
}

}  // namespace faultline
