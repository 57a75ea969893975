#include "element_trace.hpp"

#include <algorithm>

namespace faultline::read_analysis {

bool ElementTrace::add(const Item& item) {
  const bool is_new = index_.emplace(item.call.input, static_cast<std::uint32_t>(elements_.size())).second;
  if (is_new) elements_.push_back({.addition = &item});
  return is_new;
}

void ElementTrace::acknowledge(const Item& item) {
  const std::uint32_t index = index_.at(item.call.input);
  if (elements_[index].known_by == nullptr) elements_[index].known_by = &item;
  expected_.insert(index);
}

bool ElementTrace::show(const Item& read, std::span<const Value> elements) {
  using Effect = WrongRead::Effect;
  std::optional<Effect> effect;
  shown_.clear();
  for (const Value& value : elements) {
    const auto found = index_.find(value);
    if (found == index_.end()) {
      effect = effect.value_or(failed_.contains(value) ? Effect::failed_write : Effect::never_written);
      continue;
    }
    Element& element = elements_[found->second];
    if (element.shown_by == &read) effect = effect.value_or(Effect::applied_twice);
    if (element.addition->invoked > read.completed) effect = effect.value_or(Effect::future_read);
    element.shown_by = &read;
    element.last_shown = std::max<Position>(element.last_shown, read.invoked);
    shown_.push_back(found->second);
  }
  if (effect) {
    wrong_.emplace_back(WrongRead{.read = read.operation, .effect = *effect}, none);
    return false;
  }
  for (const std::uint32_t index : shown_) {
    if (elements_[index].known_by == nullptr) elements_[index].known_by = &read;
    expected_.insert(index);
  }
  return true;
}

Position ElementTrace::first_known() const {
  EventIndex first = none;
  for (const std::uint32_t index : shown_) first = std::min(first, elements_[index].known_by->completed);
  return first;
}

void ElementTrace::note_miss(const Item& read, std::uint32_t index, const Item& witness, std::uint32_t version,
                             const RegisterTrace::Write& base) {
  const Item& addition = *elements_[index].addition;
  WrongRead wrong{.read = read.operation,
                  .evidence = {base.known_by, witness.operation},
                  .missed = addition.operation,
                  .known = elements_[index].known_by->completed,
                  .newest_missed = addition.operation,
                  .version = version};
  if (base.acknowledged < addition.invoked && addition.completed < read.invoked) {
    wrong.acknowledged = addition.operation;
    wrong.evidence = {base.operation, addition.operation};
  }
  wrong_.emplace_back(std::move(wrong), index);
}

OperationIndex ElementTrace::check(const Item& read, const RegisterTrace::Reading& reading,
                                   const RegisterTrace::Write& base) {
  std::map<std::uint32_t, const Item*> missed;
  const auto expect = [&](std::uint32_t index, const Item* witness) {
    if (elements_[index].shown_by != &read && witness->completed < read.invoked) missed.emplace(index, witness);
  };
  const auto may_precede_base = [&](const Element& element) { return element.addition->invoked < base.known; };
  const auto first_after_base =
      static_cast<std::uint32_t>(std::ranges::partition_point(elements_, may_precede_base) - elements_.begin());
  for (auto index = expected_.lower_bound(first_after_base); index != expected_.end(); ++index)
    expect(*index, elements_[*index].known_by);
  auto& on_base = on_base_[reading.version];
  if (reading.is_certain) {
    for (const auto& [index, witness] : on_base) expect(index, witness);
    for (const std::uint32_t index : shown_) {
      if (index < first_after_base) on_base.emplace(index, &read);
    }
  }
  for (const auto& [index, witness] : missed) {
    note_miss(read, index, *witness, reading.version, base);
    expected_.erase(index);
    on_base.erase(index);
  }
  if (!missed.empty() || shown_.empty()) return none;
  return elements_[std::ranges::max(shown_)].addition->operation;
}

void ElementTrace::check_absent(const Item& read, const Value& element) {
  const auto found = index_.find(element);
  if (found == index_.end()) return;
  const Item* witness = elements_[found->second].known_by;
  if (witness != nullptr && witness->completed < read.invoked) note_miss(read, found->second, *witness, 0, {});
}

std::vector<WrongRead> ElementTrace::finish() const {
  std::vector<WrongRead> all;
  for (const auto& [wrong, index] : wrong_) {
    all.push_back(wrong);
    if (index != none && elements_[index].last_shown != at_start)
      all.back().last_shown = static_cast<EventIndex>(elements_[index].last_shown);
  }
  return all;
}

}  // namespace faultline::read_analysis
