#include "repeated_values.hpp"

#include <algorithm>
#include <set>

namespace faultline::mvcc {
namespace {

// By operation: the highest revision that a reply had shown before it began.
std::vector<Revision> revisions_shown_before(const Operations& all) {
  std::vector<Revision> floors(all.requests.size());
  Revision shown = first_revision;
  for (EventIndex event = 0; event < all.history->size(); ++event) {
    const OperationIndex o = all.history->operation_of(event);
    if (o == none) continue;
    if (all.history->type(event) == EventType::invoke) {
      floors[o] = shown;
    } else {
      shown = std::max(shown, all.requests[o].highest);
    }
  }
  return floors;
}

// A put that is guarded by the version of its own key can only make the next version.
bool can_make_version(const Operations& all, const Write& write, std::int64_t version) {
  if (version == 0 || write.is_in_else) return true;
  return std::ranges::all_of(all.conditions_of(all.requests[write.writer]), [&](const Condition& condition) {
    const bool names_version = condition.key == write.key && (condition.is_on_version || condition.number == 0);
    return !names_version || condition.number + 1 == version;
  });
}

bool is_same_request(const Operations& all, WriteId a, WriteId b) {
  const auto request_of = [&](WriteId id) {
    return all.history->copy_of_value(all.history->invoked(all.writes[id].writer));
  };
  return all.writes[a].is_in_else == all.writes[b].is_in_else && request_of(a) == request_of(b);
}

}  // namespace

WriteId resolve_repeated_values(Operations& all, const RepeatedPuts& repeated) {
  if (repeated.empty()) return none;
  using Sighting = std::pair<WriteId, Revision>;
  std::map<Sighting, std::vector<KeyValue*>> sightings;
  const auto note = [&](KeyValue& shown) {
    if (repeated.contains(shown.write)) sightings[{shown.write, shown.mod}].push_back(&shown);
  };
  for (KeyValue& shown : all.key_values) note(shown);
  for (WatchEvent& event : all.events) {
    note(event.now);
    note(event.previous);
  }
  std::map<Sighting, WriteId> acknowledged;
  std::map<WriteId, std::set<WriteId>> indeterminate;
  for (const auto& [first, puts] : repeated) {
    for (const WriteId id : puts) {
      const Request& request = all.requests[all.writes[id].writer];
      if (request.is_indeterminate()) indeterminate[first].insert(id);
      if (request.is_ok() && request.took_else == all.writes[id].is_in_else) acknowledged[{first, request.header}] = id;
    }
  }
  const std::vector<Revision> floors = revisions_shown_before(all);
  for (const auto& [sighting, replies] : sightings) {
    WriteId maker = acknowledged.contains(sighting) ? acknowledged.at(sighting) : none;
    if (maker == none) {
      std::int64_t version = 0;
      for (const KeyValue* shown : replies) version = std::max(version, shown->version);
      // The last request that began in time is the best choice: the earlier ones can make any revision that it can.
      for (const WriteId id : indeterminate[sighting.first]) {
        if (floors[all.writes[id].writer] >= sighting.second) break;
        if (!can_make_version(all, all.writes[id], version)) continue;
        if (maker != none && !is_same_request(all, maker, id)) return id;
        maker = id;
      }
      indeterminate[sighting.first].erase(maker);
    }
    // If no put fits, the first does not either, and the checker reports that.
    if (maker == none) continue;
    for (KeyValue* shown : replies) shown->write = maker;
  }
  return none;
}

}  // namespace faultline::mvcc
