#include "register_trace.hpp"

#include <algorithm>
#include <bit>

namespace faultline::read_analysis {

PositionTree::PositionTree(std::size_t size) : leaves_(std::bit_ceil(size)), nodes_(2 * leaves_, at_start) {}

void PositionTree::raise(std::size_t index, Position position) {
  for (std::size_t node = leaves_ + index; node > 0 && nodes_[node] < position; node /= 2) nodes_[node] = position;
}

Position PositionTree::greatest(std::size_t from, std::size_t to) const {
  Position found = at_start;
  for (from += leaves_, to += leaves_; from < to; from /= 2, to /= 2) {
    if (from % 2 == 1) found = std::max(found, nodes_[from++]);
    if (to % 2 == 1) found = std::max(found, nodes_[--to]);
  }
  return found;
}

std::size_t PositionTree::first_above(std::size_t from, Position bound) const {
  if (from >= leaves_ || nodes_[1] <= bound) return none;
  // Move to the next subtree on the right until one holds such a position, then descend to its first.
  std::size_t node = leaves_ + from;
  while (nodes_[node] <= bound) {
    while (node % 2 == 1) node /= 2;
    if (node == 0) return none;
    ++node;
  }
  while (node < leaves_) node = nodes_[2 * node] > bound ? 2 * node : 2 * node + 1;
  return node - leaves_;
}

RegisterTrace::RegisterTrace(Value initial) : ranked_{0} {
  writes_.push_back({.value = std::move(initial), .known = at_start, .rank = 0});
}

void RegisterTrace::add_write(const Item& item, Value value) {
  versions_.try_emplace(value);
  writes_.push_back({.operation = item.operation,
                     .value = std::move(value),
                     .invoked = item.invoked,
                     .acknowledged = item.completed,
                     .current = item.invoked});
}

void RegisterTrace::start() { current_ = PositionTree(writes_.size()); }

void RegisterTrace::invoke_writes_before(Position position) {
  for (; invoked_ < writes_.size() && writes_[invoked_].invoked < position; ++invoked_)
    versions_[writes_[invoked_].value].emplace(writes_[invoked_].known, invoked_);
}

void RegisterTrace::make_known(std::uint32_t version, const Item& by) {
  Write& made = writes_[version];
  if (made.rank != none) return;
  ByKnown& same_value = versions_[made.value];
  same_value.erase({made.known, version});
  made.known = by.completed;
  made.known_by = by.operation;
  same_value.emplace(made.known, version);
  made.rank = static_cast<std::uint32_t>(ranked_.size());
  ranked_.push_back(version);
  current_.raise(made.rank, made.current);
}

std::size_t RegisterTrace::known_before(Position position) const {
  const auto is_before = [&](std::uint32_t version) { return writes_[version].known < position; };
  return static_cast<std::size_t>(std::ranges::partition_point(ranked_, is_before) - ranked_.begin());
}

std::size_t RegisterTrace::first_successor(std::uint32_t version, std::size_t known) const {
  const Write& replaced = writes_[version];
  std::size_t rank = current_.first_above(0, replaced.known);
  if (rank != none && rank == replaced.rank) rank = current_.first_above(rank + 1, replaced.known);
  return rank < known ? rank : none;
}

std::uint32_t RegisterTrace::last_current(std::size_t known) const {
  return ranked_[current_.first_above(0, current_.greatest(0, known) - 1)];
}

// Writes are replaced in the order in which they became known, except for the one that was current last. So it is
// enough to look at that one and at the two latest to learn whether none, one or several remain.
std::vector<std::uint32_t> RegisterTrace::possible_sources(const Value& value, std::size_t known,
                                                           Position begun_by) const {
  std::vector<std::uint32_t> sources;
  for (const auto& [position, version] : versions_.at(value)) {
    if (sources.size() == 2 || first_successor(version, known) != none) break;
    if (writes_[version].invoked < begun_by) sources.push_back(version);
  }
  const std::uint32_t last = last_current(known);
  const bool is_another = writes_[last].value == value && std::ranges::count(sources, last) == 0;
  if (is_another && writes_[last].invoked < begun_by && first_successor(last, known) == none) sources.push_back(last);
  return sources;
}

void RegisterTrace::note_miss(const Item& item, std::uint32_t version, std::size_t from, std::size_t to) {
  const Write& missed = writes_[ranked_[from]];
  WrongRead wrong{.read = item.operation,
                  .evidence = {missed.known_by, missed.current_by},
                  .missed = missed.operation,
                  .known = static_cast<EventIndex>(missed.known),
                  .newest_missed = writes_[ranked_[to - 1]].operation,
                  .version = version};
  if (version != none) wrong.evidence.push_back(writes_[version].known_by);
  misses_.push_back({.wrong = std::move(wrong), .invoked = item.invoked, .from = from, .to = to});
}

RegisterTrace::Reading RegisterTrace::read(const Item& item, const Value& value, Position begun_by) {
  invoke_writes_before(item.completed);
  const auto written = versions_.find(value);
  if (written == versions_.end() || written->second.empty()) {
    WrongRead wrong{.read = item.operation, .effect = WrongRead::Effect::never_written};
    if (failed_.contains(value)) wrong.effect = WrongRead::Effect::failed_write;
    if (written != versions_.end()) wrong.effect = WrongRead::Effect::future_read;
    misses_.push_back({.wrong = std::move(wrong)});
    return {};
  }
  const auto show = [&](Write& shown) { shown.last_shown = std::max<Position>(shown.last_shown, item.invoked); };
  const std::size_t known = known_before(item.invoked);
  const std::vector<std::uint32_t> sources = possible_sources(value, known, begun_by);
  if (sources.empty()) {
    const auto began_in_time = [&](const auto& entry) { return writes_[entry.second].invoked < begun_by; };
    const auto source = std::ranges::find_if(written->second, began_in_time);
    if (source == written->second.end()) return {};
    const std::uint32_t latest = source->second;
    show(writes_[latest]);
    note_miss(item, latest, first_successor(latest, known), known);
    return {.version = latest};
  }
  for (const std::uint32_t version : sources) show(writes_[version]);
  if (sources.size() > 1) return {.version = sources.front(), .is_right = true};
  make_known(sources.front(), item);
  if (Write& source = writes_[sources.front()]; source.current < item.invoked) {
    source.current = item.invoked;
    source.current_by = item.operation;
    current_.raise(source.rank, source.current);
  }
  return {.version = sources.front(), .is_right = true, .is_certain = true};
}

RegisterTrace::Reading RegisterTrace::read_stale(const Item& item, const Value& value) {
  invoke_writes_before(item.completed);
  const bool is_right = versions_.contains(value) && !possible_sources(value, known_before(item.invoked)).empty();
  return is_right ? Reading() : read(item, value);
}

void RegisterTrace::refuse(const Item& item, const Value& expected) {
  constexpr std::size_t most_values = 64;  // each refusal looks at all of them
  if (versions_.size() > most_values) return;
  invoke_writes_before(item.completed);
  const std::size_t known = known_before(item.invoked);
  const Write& held = writes_[last_current(known)];
  if (held.value != expected || held.operation == none) return;
  for (const auto& [value, versions] : versions_) {
    if (value != expected && !possible_sources(value, known).empty()) return;
  }
  note_miss(item, none, held.rank, held.rank + 1);
}

void RegisterTrace::acknowledge(const Item& item) {
  invoke_writes_before(item.completed);
  const auto found = std::ranges::lower_bound(writes_, Position{item.invoked}, {}, &Write::invoked);
  if (found != writes_.end() && found->operation == item.operation)
    make_known(static_cast<std::uint32_t>(found - writes_.begin()), item);
}

std::vector<WrongRead> RegisterTrace::finish() const {
  if (misses_.empty()) return {};
  PositionTree shown(ranked_.size());
  for (const std::uint32_t version : ranked_) shown.raise(writes_[version].rank, writes_[version].last_shown);
  // For each write, the first to be acknowledged among it and those that began later.
  std::vector<const Write*> first_acknowledged(writes_.size() + 1, nullptr);
  for (std::size_t i = writes_.size(); i-- > 0;) {
    const Write* later = first_acknowledged[i + 1];
    first_acknowledged[i] = later != nullptr && later->acknowledged < writes_[i].acknowledged ? later : &writes_[i];
  }
  std::vector<WrongRead> all;
  for (const Miss& miss : misses_) {
    WrongRead& wrong = all.emplace_back(miss.wrong);
    // The returned write may have become known between the missed ones, and is none of them.
    const std::size_t own = wrong.version == none ? miss.to : writes_[wrong.version].rank;
    const Position last_shown = std::max(shown.greatest(miss.from, std::min(own, miss.to)),
                                         shown.greatest(std::max(own + 1, miss.from), miss.to));
    if (last_shown != at_start) wrong.last_shown = static_cast<EventIndex>(last_shown);
    if (wrong.version == none) continue;
    const Write& source = writes_[wrong.version];
    wrong.may_be_reapplied = source.known < wrong.known && source.acknowledged > wrong.known;
    const auto next = std::ranges::upper_bound(writes_, source.acknowledged, {}, &Write::invoked);
    const Write* successor = first_acknowledged[static_cast<std::size_t>(next - writes_.begin())];
    if (successor == nullptr || successor->acknowledged > miss.invoked) continue;
    wrong.acknowledged = successor->operation;
    wrong.evidence = {source.operation, successor->operation};
  }
  return all;
}

}  // namespace faultline::read_analysis
