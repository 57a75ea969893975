#include "fault_names.hpp"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "history/notes/fault_record.hpp"
#include "value_parts.hpp"
#include "words.hpp"

namespace faultline {
namespace {

// A name such as kill-store, as its verb and its object.
struct NoteName {
  std::string f, verb, object;
  EventIndex first = 0, last = 0;
  bool describes_fault = false;  // One of its notes has a value as Faultline writes it.
  bool reports_healing =
      false;  // One has the value with which Jepsen's partitioner says that it has healed the network.
};

// Whether a word of the object is a usual one for a fault, as in partition-half.
bool names_fault(std::string_view object) {
  if (fault_kind_named(object) != FaultKind::other) return true;
  for (std::size_t at = 0; at < object.size();) {
    const std::string_view word = object.substr(at, object.find_first_of("-_", at) - at);
    if (fault_kind_named(word) != FaultKind::other ||
        is_listed(" partitions split isolate net netem network slow flaky delay loss skew disk fault nemesis ", word))
      return true;
    at += word.size() + 1;
  }
  return false;
}

bool names_process(std::string_view object) {
  return is_listed(" node nodes db server tserver master process service ", object);
}

NoteName split_name(const std::string& f, EventIndex note) {
  const std::size_t last_mark = f.find_last_of("-_");
  if (last_mark == std::string::npos) return {f, f, "", note, note};
  const std::size_t mark = f.find_first_of("-_");
  const std::string head = f.substr(0, mark), tail = f.substr(last_mark + 1);
  const auto is_verb = [](const std::string& word) {
    return is_listed(" start stop kill crash restart pause resume heal ", word);
  };
  if (!is_verb(head) && is_verb(tail)) return {f, tail, f.substr(0, last_mark), note, note};
  return {f, head, f.substr(mark + 1), note, note};
}

class NamePairing {
 public:
  explicit NamePairing(const History& history) {
    for (const EventIndex note : history.notes()) {
      const std::string& f = history.functions()[history.function(note)];
      auto known = note_names_.find(f);
      if (known == note_names_.end()) known = note_names_.emplace(f, split_name(f, note)).first;
      known->second.last = note;
      const Value& value = history.value(note);
      known->second.describes_fault |= !value.get("kind").is_null() || value.get("fault").is_map();
      known->second.reports_healing |=
          is_word(value) && is_listed(" networkhealed fullyconnected ", squeezed(value.as_text()));
    }
    for (const auto& [f, name] : note_names_) {
      by_parts_[{name.verb, name.object}] = &name;
      if (is_listed(" stop heal resume ", name.verb)) first_repair_ = std::min(first_repair_, name.first);
    }
  }

  std::map<std::string, FaultEventName> run() && {
    for (const auto& [f, name] : note_names_) {
      if (name.verb == "kill" || name.verb == "crash") pair(name, {"restart", "start", "recover", "revive"});
      if (name.verb == "pause" || name.verb == "suspend") pair(name, {"resume", "unpause"});
      if (is_listed(" partition isolate split ", name.verb)) pair(name, {"heal", "stop"});
      if (is_listed(" bump strobe skew ", name.verb)) pair(name, {"reset"});
    }
    for (const auto& [f, name] : note_names_) {
      if (name.verb != "stop" || !stops_a_process(name)) continue;
      const bool is_known = names_process(name.object) || meanings_.contains(find("start", name.object)->f);
      pair(name, {"start"});
      meanings_[f].is_guessed = !is_known || name.object.empty();
    }
    for (const auto& [f, name] : note_names_) {
      if (name.verb == "stop" && !begins_fault(name)) meanings_[f].ends.push_back(kind_of(name));
    }
    for (const auto& [f, name] : note_names_) {
      if (name.verb == "start") read_start(name);
    }
    return std::move(meanings_);
  }

 private:
  static std::string kind_of(const NoteName& name) { return name.object.empty() ? "fault" : name.object; }

  [[nodiscard]] const NoteName* find(const std::string& verb, const std::string& object) const {
    const auto found = by_parts_.find({verb, object});
    return found == by_parts_.end() ? nullptr : found->second;
  }

  [[nodiscard]] bool begins_fault(const NoteName& name) const {
    return meanings_.contains(name.f) && !meanings_.at(name.f).begins.empty();
  }

  // The event with the same object ends the fault, or else one without an object.
  void pair(const NoteName& begin, std::initializer_list<const char*> verbs) {
    for (const std::string& object : {begin.object, std::string()}) {
      for (const char* verb : verbs) {
        const NoteName* end = find(verb, object);
        if (end == nullptr) continue;
        meanings_[begin.f].begins = begin.f;
        meanings_[end->f].ends.push_back(begin.f);
        return;
      }
    }
  }

  // In start-partition the object is a fault, and in stop-node it is a process, whose stop is the fault. A test begins
  // and ends without faults, so the order of the events decides where the words do not.
  [[nodiscard]] bool stops_a_process(const NoteName& stop) const {
    const NoteName* start = find("start", stop.object);
    if (start == nullptr || start->describes_fault || stop.reports_healing || names_fault(stop.object)) return false;
    if (stop.object.empty()) return !meanings_.contains(stop.f) && stop.first < start->first && stop.last < start->last;
    return meanings_.contains(start->f) || names_process(stop.object) || stop.first < start->first;
  }

  // The events that end what a start begins: stop-partition and heal-partition also end start-partition-half.
  [[nodiscard]] std::vector<const NoteName*> ends_of(const NoteName& start) const {
    std::vector<const NoteName*> ends;
    const auto add = [&](const char* verb, const std::string& object) {
      if (const NoteName* end = find(verb, object); end != nullptr && !begins_fault(*end)) ends.push_back(end);
    };
    add("stop", start.object);
    if (start.describes_fault) return ends;
    const std::string family = start.object.substr(0, start.object.find_first_of("-_"));
    add("heal", start.object);
    if (family != start.object) {
      add("stop", family);
      add("heal", family);
    }
    if (start.object.empty() || names_process(start.object)) return ends;
    if (ends.empty()) add("stop", "");
    if (ends.empty() || family == "partition") add("heal", "");
    return ends;
  }

  // A test often ends by starting every process, whether or not it was killed.
  [[nodiscard]] bool starts_a_process(const NoteName& start) const {
    if (start.describes_fault || names_fault(start.object) || note_names_.contains("heal-all")) return false;
    return names_process(start.object) || first_repair_ < start.first;
  }

  // A plain `start` beside a plain `stop` can have both meanings: it restarts what was killed, or else begins a fault.
  void read_start(const NoteName& start) {
    const bool restarts = meanings_.contains(start.f);
    const std::vector<const NoteName*> ends = ends_of(start);
    const bool has_own_stop = !ends.empty() && ends[0] == find("stop", start.object);
    if (restarts && !(start.object.empty() && has_own_stop)) return;
    FaultEventName& meaning = meanings_[start.f];
    if (ends.empty() && starts_a_process(start)) return;
    meaning.begins = kind_of(start);
    for (const NoteName* end : ends) {
      std::vector<std::string>& kinds = meanings_[end->f].ends;
      if (std::ranges::count(kinds, meaning.begins) == 0) kinds.push_back(meaning.begins);
    }
  }

  EventIndex first_repair_ = none;
  std::map<std::string, NoteName> note_names_;
  std::map<std::pair<std::string, std::string>, const NoteName*> by_parts_;
  std::map<std::string, FaultEventName> meanings_;
};

}  // namespace

std::map<std::string, FaultEventName> fault_event_names(const History& history) { return NamePairing(history).run(); }

std::optional<std::string> composed_nemesis_name(const Value& f) {
  if (!f.is_list() || f.as_list().empty()) return std::nullopt;
  std::string name;
  for (const Value& part : f.as_list()) {
    const auto word = is_word(part) ? std::string(part.as_text()) : composed_nemesis_name(part);
    if (!word) return std::nullopt;
    name = name.empty() ? *word : *word + "-" + name;
  }
  return name;
}

}  // namespace faultline
