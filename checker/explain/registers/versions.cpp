#include "versions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "explain/classes/premises.hpp"

namespace faultline {
namespace {

bool has_version(const Item& item) { return item.version != unversioned; }
bool returns_value(const Item& item) { return item.call.f == "read" || item.call.f == "get"; }
bool swaps_value(const Item& item) { return item.call.f == "cas" && item.call.input.is_pair(); }
bool stores_value(const Item& item) {
  return item.call.f == "write" || item.call.f == "put" || (swaps_value(item) && !item.call.failed);
}
const Value& value_stored_by(const Item& item) {
  return swaps_value(item) ? item.call.input.as_list()[1] : item.call.input;
}

// A key that does not exist yet has no version, and comes before all that have one.
std::int64_t version_read_by(const Item& read) {
  constexpr std::int64_t lowest = INT64_MIN, unknown = INT64_MAX;
  if (!returns_value(read) || read.completed == none) return unknown;
  if (read.version != unversioned) return read.version;
  return read.call.output.is_null() ? lowest : unknown;
}

const Item* last_completed_before(const std::vector<const Item*>& by_completion, EventIndex event) {
  const auto next = std::ranges::lower_bound(by_completion, event, {}, &Item::completed);
  return next == by_completion.begin() ? nullptr : *std::prev(next);
}

}  // namespace

RecordedVersions::RecordedVersions(const Items& items) {
  const auto is_of_register = [](const Item& item) {
    return returns_value(item) || stores_value(item) || swaps_value(item);
  };
  if (!has_versions(items) || !std::ranges::all_of(items, is_of_register)) return;
  are_ordered_ = true;
  std::vector<const Item*> answers;
  for (const Item& item : items) {
    if (item.completed != none && has_version(item) && !item.call.failed) answers.push_back(&item);
    if (!stores_value(item)) continue;
    if (value_stored_by(item).is_null() || value_stored_by(item) == Value("")) are_ordered_ = false;
    if (item.completed == none || !has_version(item)) open_writes_.emplace(value_stored_by(item), &item);
    if (item.completed == none) continue;
    are_ordered_ = are_ordered_ && has_version(item) && !writes_.contains(item.version);
    if (has_version(item)) writes_.emplace(item.version, &item);
  }
  std::ranges::sort(answers, {}, &Item::completed);
  for (const Item* answer : answers) {
    if (newest_answers_.empty() || answer->version > newest_answers_.back()->version) newest_answers_.push_back(answer);
    if (!stores_value(*answer)) continue;
    if (newest_writes_.empty() || answer->version > newest_writes_.back()->version) newest_writes_.push_back(answer);
  }
  for (const Item* answer : answers) {
    const Item* earlier = last_completed_before(newest_answers_, answer->invoked);
    if (stores_value(*answer) && earlier != nullptr && earlier->version >= answer->version) are_ordered_ = false;
    // A read that has the version of a write with another value shows that versions mean something else here.
    const auto made = writes_.find(answer->version);
    if (returns_value(*answer) && made != writes_.end() && value_stored_by(*made->second) != answer->call.output)
      are_ordered_ = false;
  }
}

const Item* RecordedVersions::source_of(const Item& observer) const {
  if (observer.version == unversioned || observer.completed == none || observer.call.failed) return nullptr;
  const Value& seen = swaps_value(observer) ? observer.call.input.as_list()[0] : observer.call.output;
  const auto may_be_source = [&](const Item* write) {
    return value_stored_by(*write) == seen && write->invoked < observer.completed;
  };
  std::vector<const Item*> acknowledged, open;
  for (auto [at, end] = open_writes_.equal_range(seen); at != end && open.size() < 2; ++at) {
    if (may_be_source(at->second)) open.push_back(at->second);
  }
  if (swaps_value(observer)) {
    // A write without an answer may have come in between.
    const auto own = writes_.find(observer.version);
    const bool has_predecessor = are_ordered_ && own != writes_.begin() && open.empty();
    return has_predecessor && may_be_source(std::prev(own)->second) ? std::prev(own)->second : nullptr;
  }
  for (auto [at, end] = writes_.equal_range(observer.version); at != end; ++at) {
    if (may_be_source(at->second)) acknowledged.push_back(at->second);
  }
  // Where a version may have been used twice, a write without an answer may have had it too.
  if (are_ordered_ && !acknowledged.empty()) return acknowledged.front();
  if (acknowledged.size() + open.size() != 1) return nullptr;
  return acknowledged.empty() ? open.front() : acknowledged.front();
}

bool RecordedVersions::is_missed_by(const Item& other, const Item& read) const {
  return are_ordered_ && other.completed < read.invoked && has_version(other) && !other.call.failed &&
         other.version > version_read_by(read);
}

const Item* RecordedVersions::missed_by(const Item& read) const {
  for (const auto* newest : {&newest_writes_, &newest_answers_}) {
    const Item* last = last_completed_before(*newest, read.invoked);
    if (last != nullptr && is_missed_by(*last, read)) return last;
  }
  return nullptr;
}

bool has_versions(const Items& items) { return std::ranges::any_of(items, has_version); }

namespace {

// For each read its source, and for a cas in front of the core's start the writes that led to it.
std::vector<OperationIndex> sources_for(const RecordedVersions& versions, const std::vector<const Item*>& operations,
                                        EventIndex start) {
  constexpr int longest_chain = 4;
  std::set<OperationIndex> sources;
  for (const Item* read : operations) {
    const Item* source = returns_value(*read) ? versions.source_of(*read) : nullptr;
    for (int length = 0; source != nullptr && length < longest_chain; ++length) {
      sources.insert(source->operation);
      source = swaps_value(*source) && source->completed < start ? versions.source_of(*source) : nullptr;
    }
  }
  return {sources.begin(), sources.end()};
}

// What the stale read has missed: if possible what the anomaly names already, or else one of the core, and a write.
const Item& missed_in(const RecordedVersions& versions, const std::vector<const Item*>& recorded, const Item& read,
                      const Anomaly& anomaly) {
  std::vector<const Item*> shown = recorded;
  std::erase_if(shown, [&](const Item* item) { return !versions.is_missed_by(*item, read); });
  const auto rank = [&](const Item* item) {
    const bool is_named = anomaly.culprit == read.operation && anomaly.contradicted == item->operation;
    return std::tuple(is_named, stores_value(*item), item->completed);
  };
  return shown.empty() ? *versions.missed_by(read) : *std::ranges::max(shown, {}, rank);
}

// "The read has version 10, that of write 3 by client 0 (line 2); the write has version 13."
std::string versions_sentence(const Facts& facts, const Item& read, const Item* source, const Item& missed) {
  if (!has_version(read)) return "";
  const std::string of_source = source == nullptr ? "" : ", that of " + facts.act(facts.of(source->operation));
  return fmt::format(" The stale read has version {}{}; the {} has version {}.", read.version, of_source,
                     stores_value(missed) ? "write that it missed" : "earlier read", missed.version);
}

}  // namespace

Anomaly with_versions_applied(const History& history, const Items& items, const Core& core, Anomaly anomaly) {
  if (!has_versions(items)) return anomaly;
  const RecordedVersions versions(items);
  std::vector<const Item*> recorded;  // the core's operations with the results that relaxing has taken from some
  recorded.reserve(core.items.size());
  for (const Item& item : core.items)
    recorded.push_back(&*std::ranges::lower_bound(items, item.invoked, {}, &Item::invoked));
  anomaly.sources = sources_for(versions, recorded, core.since == none ? 0 : history.invoked(core.since));

  const Item* stale = nullptr;
  for (const Item* read : recorded) {
    if (versions.missed_by(*read) && (stale == nullptr || read->operation == anomaly.culprit)) stale = read;
  }
  const bool is_about_a_miss = anomaly.name == "stale-read" || anomaly.name == "inversion";
  if (stale == nullptr || (anomaly.is_culprit_certain && !is_about_a_miss) || anomaly.name == "lost-update")
    return anomaly;
  const Item& missed = missed_in(versions, recorded, *stale, anomaly);
  const auto stores_same_value = [&](const Item& item) {
    return stores_value(item) && value_stored_by(item) == stale->call.output;
  };
  const bool is_told =
      anomaly.is_culprit_certain && anomaly.culprit == stale->operation && anomaly.contradicted == missed.operation;
  if (is_told && std::ranges::count_if(items, stores_same_value) <= 1) return anomaly;

  const Facts facts(history, items, {.operations = anomaly.core});
  const Fact &read = facts.of(stale->operation), &other = facts.of(missed.operation);
  const Naming naming = stores_value(missed)
                            ? premises::name(facts, "stale-read", read, &other, stale_read_sentence(facts, read, other))
                            : premises::name(facts, "inversion", read, &other, inversion_sentence(facts, other, read));
  anomaly.name = naming.name;
  anomaly.sentence = naming.sentence + versions_sentence(facts, *stale, versions.source_of(*stale), missed);
  anomaly.culprit = naming.culprit;
  anomaly.contradicted = naming.contradicted;
  anomaly.gap = naming.gap;
  anomaly.is_culprit_certain = true;
  return anomaly;
}

}  // namespace faultline
