#include "store.hpp"

#include <algorithm>

namespace faultline::mvcc::verifier {

Revision Store::next_unowned() {
  const std::vector<Happening>& happenings = script_.happenings;
  while (true) {
    while (next_ < happenings.size() && happenings[next_].revision <= revision_) observe(happenings[next_++]);
    if (revision_ >= evidence_.newest) return 0;
    const bool is_owned = next_ < happenings.size() && happenings[next_].revision == revision_ + 1 &&
                          happenings[next_].kind == Happening::Kind::write;
    if (!is_owned) return revision_ + 1;
    run_acknowledged(all_.requests[happenings[next_++].operation]);
  }
}

void Store::begin_revision() {
  ++revision_;
  may_have_changed_ = false;
  for (const Happening& happening : std::span(script_.happenings).subspan(next_)) {
    if (happening.revision != revision_ || happening.kind != Happening::Kind::event) break;
    const KeyValue& shown = all_.events[happening.index].now;
    ++delivered_[{shown.key, shown.write == none}];
  }
}

void Store::end_revision() {
  expect(may_have_changed_, "nothing changed", revision_);
  expect(delivered_.empty(), "a watch shows a change that the revision does not have", revision_);
}

void Store::skip_quiet(Revision limit) {
  Revision last = std::min(limit, evidence_.newest);
  if (next_ < script_.happenings.size()) last = std::min(last, script_.happenings[next_].revision - 1);
  revision_ = std::max(revision_, last - 1);
}

void Store::pass_foreign(Revision limit) {
  expect(all_.scope.others_write, "the certificate names no cause, and there is no other client", revision_ + 1);
  skip_quiet(limit);
  begin_revision();
  may_have_changed_ = true;
  end_revision();
}

void Store::pass_unknown(Revision limit) {
  skip_quiet(limit);
  begin_revision();
  const auto is_witness = [&](WatchId id) { return evidence_.watches_everything(all_.watches[id]); };
  if (std::ranges::none_of(watching_, is_witness)) last_unknown_ = revision_;
  for (const auto& [shown, watches] : std::map(delivered_)) {
    if (shown.second) erase({shown.first, shown.first + 1});
  }
  may_have_changed_ = true;
  end_revision();
}

void Store::run_acknowledged(const Request& request) {
  begin_revision();
  compare_conditions(request, request.took_else);
  for (const RequestStep& step : all_.answered(request)) {
    if (step.kind == RequestStep::Kind::put) put(step.write);
    if (step.kind != RequestStep::Kind::put && step.revision == 0) compare(step);
    if (step.kind == RequestStep::Kind::remove) erase(step.keys);
  }
  end_revision();
}

void Store::run(const MvccProof::Cause& cause) {
  begin_revision();
  if (cause.operation == none) {
    end_lease(cause.lease);
  } else {
    run_request(cause);
  }
  end_revision();
}

void Store::run_request(const MvccProof::Cause& cause) {
  const OperationIndex o = cause.operation;
  expect(o < all_.requests.size() && all_.requests[o].is_indeterminate() && evidence_.floors[o] < revision_,
         "the cause cannot have happened then", revision_);
  const Revision shown_at = evidence_.positions[o].revision;
  expect(shown_at == 0 ? used_.insert(o).second : shown_at == revision_, "a cause is used again", revision_);
  const Request& request = all_.requests[o];
  expect(!evidence_.is_out_of_bounds(request, {revision_, cause.took_else}, script_.compacted_before[o]),
         "a transaction should have been refused", revision_);
  compare_conditions(request, cause.took_else);
  for (const RequestStep& step : all_.branch(request, cause.took_else)) {
    if (step.kind == RequestStep::Kind::put) put(step.write);
    if (step.kind == RequestStep::Kind::remove) erase(step.keys);
  }
}

void Store::end_lease(LeaseId lease) {
  const LeaseFacts& facts = evidence_.lease(lease);
  // The reply to a revoke has the revision that it made.
  const Revision answered_at = facts.revoke == none ? 0 : all_.requests[facts.revoke].header;
  const bool is_in_time = facts.floor < revision_ && (answered_at == 0 || answered_at == revision_);
  expect(is_in_time && facts.last_put < revision_ && ended_.insert(lease).second, "the lease cannot have ended then",
         revision_);
  for (const KeyId key : keys_of(lease)) {
    const bool holds_it = is_loose(key) ? delivered_.contains({key, true}) : slots_[key].value.lease == lease;
    may_have_changed_ |= is_loose(key);
    if (holds_it) erase({key, key + 1});
  }
}

const std::set<KeyId>& Store::keys_of(LeaseId lease) const {
  static const std::set<KeyId> no_keys;
  const auto found = script_.lease_keys.find(lease);
  return found == script_.lease_keys.end() ? no_keys : found->second;
}

void Store::put(WriteId id) {
  const Write& write = all_.writes[id];
  if (write.lease != 0) {
    expect(evidence_.may_be_granted_by(write.lease, revision_ - 1) && !ended_.contains(write.lease),
           "a lease that does not exist is used", revision_);
  }
  const KeyValue& before = slots_[write.key].value;
  KeyValue now{.key = write.key, .write = id, .mod = revision_, .lease = write.lease};
  if (!is_loose(write.key)) {
    const bool creates = before.write == none;
    now.create = creates ? revision_ : before.create;
    if (creates || before.version > 0) now.version = before.version + 1;
  }
  change(now);
}

std::vector<KeyId> Store::possibly_live(KeyRange keys) const {
  if (last_unknown_ == first_revision) return {live_.lower_bound(keys.begin), live_.lower_bound(keys.end)};
  std::vector<KeyId> found;
  for (KeyId key = keys.begin; key < keys.end; ++key) {
    if (script_.is_written[key] && (is_loose(key) || slots_[key].value.write != none)) found.push_back(key);
  }
  return found;
}

void Store::erase(KeyRange keys) {
  for (const KeyId key : possibly_live(keys)) {
    if (is_loose(key) && !delivered_.contains({key, true})) {
      may_have_changed_ = true;
      forget(key);
    } else {
      change({.key = key, .mod = revision_});
    }
  }
}

// The script has checked that a watch gets no event twice and only those that it asks for, so counting is enough.
void Store::change(const KeyValue& now) {
  const bool is_delete = now.write == none;
  const auto is_owed = [&](WatchId id) { return is_watched(all_.watches[id], now.key, is_delete); };
  const auto received = delivered_.extract({now.key, is_delete});
  expect(std::ranges::count_if(watching_, is_owed) == (received ? received.mapped() : 0), "a watch lacks an event",
         revision_);
  may_have_changed_ = true;
  if (journal_ != nullptr) (*journal_)[now.key].push_back(now);
  if (is_delete) return forget(now.key);
  slots_[now.key] = {now, revision_};
  live_.insert(now.key);
}

void Store::forget(KeyId key) {
  slots_[key] = {{}, revision_};
  live_.erase(key);
}

void Store::expect_absent(KeyId key, std::string_view what) {
  expect(!live_.contains(key) || is_loose(key), what, revision_);
  forget(key);
}

void Store::observe(const Happening& happening) {
  using enum Happening::Kind;
  switch (happening.kind) {
    case write: throw Mismatch{"there are two owners", revision_};
    case event:
      if (const KeyValue& shown = all_.events[happening.index].now; shown.write != none) compare(shown);
      return;
    case read: return compare(all_.steps[happening.index]);
    case comparison: {
      const Request& request = all_.requests[happening.operation];
      return compare_conditions(request, request.took_else);
    }
    case revoke: {
      const LeaseId lease = all_.requests[happening.operation].lease;
      ended_.insert(lease);
      for (const KeyId key : keys_of(lease))
        expect(is_loose(key) || slots_[key].value.lease != lease, "a key outlives its lease", revision_);
      return;
    }
    case previous: {
      const WatchEvent& shown = all_.events[happening.index];
      if (shown.previous.write == none) return expect_absent(shown.now.key, "a previous value is missing");
      expect(shown.previous.key == shown.now.key, "a previous value has another key", revision_);
      return compare(shown.previous);
    }
    case update: {
      const KeyId key = all_.events[happening.index].now.key;
      return expect(live_.contains(key) || is_loose(key), "an absent key is updated", revision_);
    }
    case watch_ends: watching_.erase(happening.index); return;
    case watch_begins: watching_.insert(happening.index); return;
  }
}

// A revision of unknown content puts no value that a reply shows, so this holds for a loose key too.
void Store::compare(const KeyValue& shown) {
  Slot& slot = slots_[shown.key];
  expect(slot.value.write == shown.write && slot.value.mod == shown.mod && slot.value.lease == shown.lease,
         "a reply shows another value than the store has", revision_);
  for (const auto field : {&KeyValue::create, &KeyValue::version}) {
    if (slot.value.*field == 0) slot.value.*field = shown.*field;
    expect(shown.*field == 0 || shown.*field == slot.value.*field, "a version or create revision is wrong", revision_);
  }
  slot.known_at = revision_;
}

void Store::compare(const RequestStep& step) {
  expect(lists_its_keys(all_, step), "a reply does not fit its range and limit", revision_);
  const auto found = all_.found(step);
  for (const KeyValue& shown : found) compare(shown);
  const bool is_listed_in_full = step.count == std::ssize(found);
  std::int64_t least = 0, most = 0;
  for (const KeyId key : possibly_live(step.keys)) {
    const bool would_be_listed = is_listed_in_full || (!found.empty() && key < found.back().key);
    if (would_be_listed && !std::ranges::binary_search(found, key, {}, &KeyValue::key)) {
      expect_absent(key, "a reply lacks a key");
    } else {
      least += !is_loose(key);
      ++most;
    }
  }
  expect(least <= step.count && step.count <= most, "a count is wrong", revision_);
}

void Store::compare_conditions(const Request& request, bool took_else) const {
  bool may_hold = true, may_fail = false;
  for (const Condition& condition : all_.conditions_of(request)) {
    const KeyValue& value = slots_[condition.key].value;
    const std::int64_t actual = condition.is_on_version ? value.version : value.mod;
    const bool is_open = is_loose(condition.key) || (value.write != none && actual == 0);
    may_hold &= is_open || actual == condition.number;
    may_fail |= is_open || actual != condition.number;
  }
  expect(took_else ? may_fail : may_hold, "a transaction took the wrong branch", revision_);
}

}  // namespace faultline::mvcc::verifier
