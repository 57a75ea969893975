#include "timeline.hpp"

#include <algorithm>

namespace faultline::mvcc::verifier {
namespace {

const KeyTimeline::State absent_key{.is_present = false};

std::optional<std::int64_t> if_recorded(std::int64_t number) {
  return number == 0 ? std::nullopt : std::optional(number);
}

}  // namespace

KeyTimeline::KeyTimeline(const Evidence& evidence, KeyId key, Extra extra)
    : evidence_(evidence), all_(evidence.all), key_(key), extra_(extra), may_change_unseen_(!evidence.is_whole) {
  pin(first_revision, absent_key);
  WatchPositions watches(all_);
  for (const OperationIndex o : evidence.operations) {
    add_transaction(o);
    add_results(all_.requests[o]);
    for (const WatchResponse& response : all_.responses_of(all_.requests[o]))
      add_response(response, o, watches.at(response));
  }
  solve();
}

void KeyTimeline::merge(State& into, const State& from) {
  const auto field = [&](auto State::* name) {
    is_contradictory_ |= into.*name && from.*name && into.*name != from.*name;
    if (from.*name) into.*name = from.*name;
  };
  field(&State::is_present);
  for (const auto name : {&State::write, &State::mod, &State::create, &State::version, &State::lease}) field(name);
}

void KeyTimeline::pin(Revision revision, const State& state) {
  merge(points_[revision].state, state);
  points_[revision + 1];
}

void KeyTimeline::ban(Revision first, Revision last, bool puts, bool deletes) {
  if (first > last) return;
  points_[first].bans_on_puts += puts;
  points_[first].bans_on_deletes += deletes;
  points_[last + 1].bans_on_puts -= puts;
  points_[last + 1].bans_on_deletes -= deletes;
}

void KeyTimeline::add_shown(const KeyValue& shown, Revision at) {
  is_contradictory_ |= shown.mod > at;
  pin(shown.mod, {true, shown.write, shown.mod, if_recorded(shown.create), if_recorded(shown.version), shown.lease});
  points_[shown.mod].is_put = true;
  ban(shown.mod + 1, at, true, true);
}

void KeyTimeline::add_delete(Revision revision) {
  pin(revision, absent_key);
  points_[revision].is_delete = true;
}

void KeyTimeline::add_transaction(OperationIndex o) {
  const Request& request = all_.requests[o];
  const auto [revision, took_else] = evidence_.positions[o];
  for (const bool is_else : {false, true}) {
    for (const RequestStep& step : all_.branch(request, is_else)) {
      const bool is_unseen =
          step.kind == RequestStep::Kind::remove || (step.kind == RequestStep::Kind::put && revision == 0);
      may_change_unseen_ |= request.is_indeterminate() && is_unseen && step.keys.contains(key_);
    }
  }
  if (revision == 0) return;
  bool may_change_it = false;
  for (const RequestStep& step : all_.branch(request, took_else)) {
    if (step.kind == RequestStep::Kind::put && step.keys.contains(key_)) {
      add_shown({.key = key_, .write = step.write, .mod = revision, .lease = all_.writes[step.write].lease}, revision);
    } else if (request.is_ok() && std::ranges::count(all_.deleted_by(step), key_) > 0) {
      add_delete(revision);
    } else if (!request.is_ok() && step.kind == RequestStep::Kind::remove && step.keys.contains(key_)) {
      pin(revision, absent_key);
    } else {
      continue;
    }
    may_change_it = true;
  }
  if (!may_change_it) ban(revision, revision, true, true);
}

void KeyTimeline::add_results(const Request& request) {
  Revision current = request.header - (request.made_revision ? 1 : 0);
  for (const RequestStep& step : all_.answered(request)) {
    const auto found = all_.found(step);
    const Revision at = step.revision > 0 ? step.revision : current;
    const auto shown = std::ranges::find(found, key_, &KeyValue::key);
    const bool is_listed_in_full = step.count == std::ssize(found);
    if (shown != found.end()) {
      add_shown(*shown, at);
    } else if (step.kind != RequestStep::Kind::put && step.keys.contains(key_) &&
               (is_listed_in_full || (!found.empty() && key_ < found.back().key))) {
      pin(at, absent_key);
    }
    if (step.kind == RequestStep::Kind::put ? step.keys.contains(key_)
                                            : std::ranges::count(all_.deleted_by(step), key_) > 0)
      current = request.header;
  }
}

void KeyTimeline::add_response(const WatchResponse& response, OperationIndex poll, WatchPositions::Place& place) {
  const Watch& watch = all_.watches[response.watch];
  const bool is_known = watch.creator != none && evidence_.includes[watch.creator];
  const auto silence = [&](Revision first, Revision last) {
    if (is_known && first > 0 && watch.keys.contains(key_)) ban(first, last, watch.sees_puts, watch.sees_deletes);
  };
  if ((response.kind == WatchResponse::Kind::progress && extra_ == Extra::bookmarks) ||
      (response.kind == WatchResponse::Kind::due && extra_ == Extra::deadlines))
    silence(place.owed, response.revision);
  const auto events = all_.events_of(response);
  bool is_in_revision = false;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const KeyValue& now = events[i].now;
    const KeyValue& previous = events[i].previous;
    if (now.key == key_) {
      is_in_revision = true;
      now.write == none ? add_delete(now.mod) : add_shown(now, now.mod);
      if (previous.write == none && extra_ == Extra::missing_previous && is_known && watch.wants_previous &&
          !evidence_.was_compaction_requested(now.mod, no_revision, poll))
        pin(now.mod - 1, absent_key);
    }
    if (previous.write != none && previous.key == key_) add_shown(previous, now.mod - 1);
    is_contradictory_ |= previous.write != none && now.key == key_ && previous.key != key_;
    if (i + 1 < events.size() && events[i + 1].now.mod == now.mod) continue;
    silence(place.owed, now.mod - 1);
    if (!std::exchange(is_in_revision, false)) silence(now.mod, now.mod);
    place.owed = now.mod + 1;
  }
}

// The state that is still known after revisions with these bans, in which nothing is demanded.
KeyTimeline::State KeyTimeline::carried(const State& before, const Point& rules) const {
  const bool may_put = rules.bans_on_puts == 0 && may_change_unseen_;
  const bool may_delete = rules.bans_on_deletes == 0 && (may_change_unseen_ || before.lease != 0);
  if (!may_put && (!may_delete || before.is_present == false)) return before;
  return !may_delete && before.is_present == true ? State{.is_present = true} : State();
}

void KeyTimeline::solve() {
  Point before{.state = absent_key};
  for (auto& [revision, point] : points_) {
    point.bans_on_puts += before.bans_on_puts;
    point.bans_on_deletes += before.bans_on_deletes;
    const State& state = before.state;
    is_contradictory_ |= (point.is_put && point.bans_on_puts > 0) ||
                         (point.is_delete && (point.bans_on_deletes > 0 || state.is_present == false));
    if (point.is_put && state.is_present == false) {
      merge(point.state, {.create = revision, .version = 1});
    } else if (point.is_put && state.is_present == true) {
      is_contradictory_ |= point.state.version == 1 || point.state.create == revision;
      merge(point.state,
            {.create = state.create, .version = state.version ? if_recorded(*state.version + 1) : std::nullopt});
    } else if (!point.is_put && !point.is_delete) {
      merge(point.state, carried(state, point));
    }
    before = point;
  }
}

KeyTimeline::State KeyTimeline::at(Revision revision) const {
  const auto after = points_.upper_bound(revision);
  return after == points_.begin() ? absent_key : std::prev(after)->second.state;
}

bool KeyTimeline::may_be_put_at(Revision revision) const {
  const auto after = points_.upper_bound(revision);
  return after != points_.begin() && std::prev(after)->second.bans_on_puts == 0;
}

}  // namespace faultline::mvcc::verifier
