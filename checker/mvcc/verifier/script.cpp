#include "script.hpp"

#include <algorithm>
#include <tuple>

namespace faultline::mvcc::verifier {
namespace {

class ScriptWriter {
  using enum Happening::Kind;

 public:
  explicit ScriptWriter(Script& script)
      : script_(script), evidence_(script.evidence), all_(evidence_.all), passed_(all_.watches.size()) {}

  void run() {
    check_real_time();
    WatchPositions watches(all_);
    for (const OperationIndex o : evidence_.operations) {
      add_request(o);
      for (const WatchResponse& response : all_.responses_of(all_.requests[o]))
        add_response(response, o, watches.at(response));
    }
    for (WatchId id = 0; id < passed_.size(); ++id) end_span(id);
    const auto order = [](const Happening& one) { return std::tuple(one.revision, one.kind, one.index); };
    std::ranges::sort(script_.happenings, {}, order);
    for (const Write& put : all_.writes) {
      script_.is_written[put.key] = true;
      if (put.lease != 0) script_.lease_keys[put.lease].insert(put.key);
    }
  }

 private:
  struct Passed {
    Revision first = 0, last = 0;
  };

  void add(Happening happening) { script_.happenings.push_back(happening); }

  void check_real_time() {
    const History& history = *all_.history;
    Revision compacted = 0;
    for (EventIndex at = 0; at < history.size(); ++at) {
      const OperationIndex o = history.operation_of(at);
      if (o == none) continue;
      const Request& request = all_.requests[o];
      const Revision floor = evidence_.floors[o];
      const Revision header = request.header;
      if (history.type(at) == EventType::invoke) {
        script_.compacted_before[o] = compacted;
      } else if (request.is_ok()) {
        expect(!request.made_revision || header > floor, "a write is ordered before a reply that preceded it", header);
        expect(header == 0 || header >= floor || request.is_serializable, "a reply is stale", header);
        expect(!evidence_.is_out_of_bounds(request, script_.compacted_before[o]), "a request should have been refused",
               header);
        expect(!evidence_.uses_phantom_lease(o), "a lease that does not exist is used", header);
        compacted = std::max(compacted, request.compact_at);
      } else {
        expect(evidence_.is_refusal_justified(o), "a refusal has no reason", floor);
      }
    }
  }

  void add_request(OperationIndex o) {
    const Request& request = all_.requests[o];
    const bool compares = request.conditions.size() > 0 || request.took_else;
    if (request.made_revision) add({request.header, write, o});
    if (request.is_ok() && !request.made_revision && compares) add({request.header, comparison, o});
    if (request.kind == Request::Kind::revoke && request.header > 0) add({request.header, revoke, o});
    for (const RequestStep& step : all_.answered(request)) {
      if (step.revision == 0 && request.made_revision) continue;
      const auto index = static_cast<std::uint32_t>(&step - all_.steps.data());
      add({step.revision > 0 ? step.revision : request.header, read, o, index});
    }
  }

  void add_response(const WatchResponse& response, OperationIndex poll, WatchPositions::Place& place) {
    const Revision revision = response.revision;
    const bool is_progress = response.kind == WatchResponse::Kind::progress;
    if (response.kind == WatchResponse::Kind::compacted)
      expect(evidence_.is_cancellation_justified(response, poll), "a watch is cancelled for no compaction", revision);
    if (is_progress) {
      expect(revision + 1 >= all_.watches[response.watch].start, "a watch has not started", revision);
      expect(revision >= std::max(place.last_event, place.last_progress), "progress goes back", revision);
      place.last_progress = revision;
    }
    if ((is_progress || response.kind == WatchResponse::Kind::due) && place.owed > 0)
      pass(response.watch, place.owed, revision);
    add_events(response, poll, place);
  }

  void add_events(const WatchResponse& response, OperationIndex poll, WatchPositions::Place& place) {
    const Watch& watch = all_.watches[response.watch];
    std::set<KeyId> keys;  // of one revision
    for (std::uint32_t i = response.events.begin; i < response.events.end; ++i) {
      const WatchEvent& shown = all_.events[i];
      const Revision revision = shown.now.mod;
      expect(is_watched(watch, shown.now.key, shown.now.write == none), "a watch gets an event that it did not ask for",
             revision);
      const Revision told = std::max({place.last_event, place.last_progress, watch.start - 1, first_revision});
      const Passed& passed = passed_[response.watch];
      const bool is_overdue = passed.first <= revision && revision <= passed.last;
      expect(revision > told && !is_overdue && keys.insert(shown.now.key).second, "an event is out of order", revision);
      add({revision, event, poll, i});
      if (shown.is_update) add({revision - 1, update, poll, i});
      const bool is_owed_previous =
          watch.wants_previous && !evidence_.was_compaction_requested(revision, no_revision, poll);
      if (shown.previous.write != none || is_owed_previous) add({revision - 1, previous, poll, i});
      if (i + 1 < response.events.end && all_.events[i + 1].now.mod == revision) continue;
      pass(response.watch, place.owed == 0 ? revision : std::min(place.owed, revision), revision);
      keys.clear();
      place.last_event = revision;
      place.owed = revision + 1;
    }
  }

  void pass(WatchId id, Revision first, Revision last) {
    if (first > last) return;
    Passed& passed = passed_[id];
    if (passed.first == 0 || first > passed.last + 1) {
      end_span(id);
      passed = {first, last};
    }
    passed = {std::min(passed.first, first), std::max(passed.last, last)};
  }

  void end_span(WatchId id) {
    if (passed_[id].first == 0) return;
    add({passed_[id].first - 1, watch_begins, none, id});
    add({passed_[id].last, watch_ends, none, id});
  }

  Script& script_;
  const Evidence& evidence_;
  const Operations& all_;
  std::vector<Passed> passed_;  // by watch: its last span of revisions without a missing response
};

}  // namespace

Script::Script(const Evidence& whole)
    : evidence(whole), compacted_before(whole.all.requests.size()), is_written(whole.all.keys.size()) {
  ScriptWriter(*this).run();
}

}  // namespace faultline::mvcc::verifier
