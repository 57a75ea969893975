// Pairs the notes of the nemesis into FaultRecords.
#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <ranges>
#include <set>

#include <faultline/text.hpp>

#include "fault_doubts.hpp"
#include "fault_names.hpp"
#include "history/notes/fault_record.hpp"
#include "value_parts.hpp"

namespace faultline {
namespace {

std::int64_t note_number(const Value& value) {
  return value.is_integer() ? std::max<std::int64_t>(value.as_integer(), 0) : 0;
}

// The map that describes the fault, wherever the note carries it.
const Value& note_body(const Value& value) { return value.get("fault").is_map() ? value.get("fault") : value; }

Value without_report(const Value& body) { return without_entry(body, "done"); }

bool names_victims(const Value& fault) { return !fault.get("nodes").is_null() || !fault.get("grudge").is_null(); }

// The nodes that no longer reach a majority; if there are none, all that were cut from another.
std::set<std::string> partition_victims(const FaultRecord& fault) {
  const std::set<std::string> all = fault.nodes_of_grudge();
  std::set<std::string> minority;
  for (const std::string& node : all) {
    const auto reached =
        std::ranges::count_if(all, [&](const std::string& other) { return fault.connects(node, other); });
    if (2 * reached <= std::ssize(all)) minority.insert(node);
  }
  return minority.empty() ? all : minority;
}

std::set<std::string> victim_names(const FaultRecord& fault) {
  if (!fault.grudge.empty()) return partition_victims(fault);
  std::set<std::string> names;
  for (const Value& link : items_in(fault.parameter("links"))) {
    if (link.is_pair()) names.insert(bare_text(link.as_list()[1]));
  }
  // An action goes to only one of the nodes that it names.
  for (const std::string& counter : {bare_text(fault.parameter("name")), std::string("performed")}) {
    for (const Value& node : items_in(fault.start.done.get(counter))) names.insert(bare_text(node));
  }
  if (!names.empty()) return names;
  for (const Value& node : items_in(fault.resolved.get("nodes"))) {
    if (fault.start.done.get("skipped").get(bare_text(node)).is_null()) names.insert(bare_text(node));
  }
  return names;
}

// The changes of role that the status probe saw.
class SampledRoles {
 public:
  // Reads only three fields, since a long run has very many samples.
  explicit SampledRoles(const History& history) {
    const std::string status = to_note({.kind = SystemEvent::Kind::status}).f;
    for (const EventIndex note : history.notes()) {
      if (history.functions()[history.function(note)] != status) continue;
      const Value& sample = history.value(note);
      const std::string role = sample.get("role").is_null() ? "" : bare_text(sample.get("role"));
      for (const Value& node : items_in(sample.get("nodes"))) {
        auto& changes = changes_[bare_text(node)];
        if (changes.empty() || changes.rbegin()->second != role)
          changes[Instant(Duration(note_number(sample.get("time"))))] = role;
      }
    }
  }

  [[nodiscard]] std::string at(const std::string& node, Instant time) const {
    const auto changes = changes_.find(node);
    if (changes == changes_.end()) return {};
    const auto next = changes->second.upper_bound(time);
    return next == changes->second.begin() ? "" : std::prev(next)->second;
  }

  [[nodiscard]] std::set<std::string> nodes_at(Instant time) const {
    std::set<std::string> nodes;
    for (const auto& [node, changes] : changes_) {
      if (!at(node, time).empty()) nodes.insert(node);
    }
    return nodes;
  }

 private:
  std::map<std::string, std::map<Instant, std::string>> changes_;
};

std::set<std::string> cluster_of(const History& history, const SampledRoles& roles, const FaultRecord& partition) {
  constexpr std::size_t nearby = 100;  // operations
  std::set<std::string> nodes = partition.nodes_of_grudge();
  nodes.merge(roles.nodes_at(partition.start.invoked_at));
  const auto operations = std::views::iota(OperationIndex{0}, static_cast<OperationIndex>(history.operation_count()));
  const auto is_earlier = [&](OperationIndex o) { return history.invoked(o) < partition.start.invoked; };
  const auto next = static_cast<std::size_t>(std::ranges::partition_point(operations, is_earlier) - operations.begin());
  for (const OperationIndex o :
       operations | std::views::take(next + nearby) | std::views::drop(next - std::min(next, nearby))) {
    const Value& node = history.operation_extra(o, "node");
    if (history.outcome(o) != Outcome::fail && !node.is_null()) nodes.insert(bare_text(node));
  }
  return nodes;
}

class FaultNoteReader {
 public:
  explicit FaultNoteReader(const History& history) : history_(history) {}

  std::vector<FaultRecord> read() {
    const std::map<std::string, FaultEventName> names = fault_event_names(history_);
    for (const EventIndex note : history_.notes()) {
      const std::string& f = history_.functions()[history_.function(note)];
      if (const auto name = names.find(f); name != names.end()) {
        follow(note, name->second);
        if (name->second.is_guessed) guessed_notes_.push_back(note);
      } else if (f == "heal-all") {
        heal_all(note);
      } else if (f == "mark") {
        mark(note);
      } else if (may_concern_fault(history_, note)) {
        unknown_notes_.push_back(note);
      }
    }
    return {std::make_move_iterator(records_.begin()), std::make_move_iterator(records_.end())};
  }

  // After read(): the notes that ended nothing, and those whose names mean nothing here.
  [[nodiscard]] const std::vector<EventIndex>& idle_notes() const { return idle_notes_; }
  [[nodiscard]] const std::vector<EventIndex>& unknown_notes() const { return unknown_notes_; }
  // The stops that were taken for faults only because they come before the starts.
  [[nodiscard]] const std::vector<EventIndex>& guessed_notes() const { return guessed_notes_; }

 private:
  // The steps that await their completion, by decision: those of a schedule may overlap.
  using Pending = std::map<std::uint64_t, FaultRecord*>;
  struct OfKind {
    std::deque<FaultRecord*> in_force;  // the oldest first
    Pending starting, stopping;
  };

  [[nodiscard]] bool is_invocation(EventIndex note) const { return history_.type(note) == EventType::invoke; }
  [[nodiscard]] Value fault_in(EventIndex note) const { return without_report(note_body(history_.value(note))); }
  [[nodiscard]] std::uint64_t decision_of(EventIndex note) const {
    return static_cast<std::uint64_t>(note_number(history_.extra(note).get("decision")));
  }

  // A world that performs one step at a time need not repeat the decision in a completion.
  FaultRecord* take_pending(Pending& pending, EventIndex note) const {
    const auto found = decision_of(note) == 0 ? pending.begin() : pending.find(decision_of(note));
    return is_invocation(note) || found == pending.end() ? nullptr : pending.extract(found).mapped();
  }

  void complete(FaultStep& step, EventIndex note) const {
    step.completed = note;
    step.completed_at = history_.time(note);
    step.done = note_body(history_.value(note)).get("done");
    if (const Value& error = history_.extra(note).get("error"); !error.is_null()) step.error = bare_text(error);
  }

  // A note that is no invocation may be the only one of its step.
  [[nodiscard]] FaultStep step_at(EventIndex note) const {
    FaultStep step{.invoked = note, .invoked_at = history_.time(note)};
    if (!is_invocation(note)) complete(step, note);
    return step;
  }

  void follow(EventIndex note, const FaultEventName& name) {
    const bool repeats = previous_ != none && history_.function(previous_) == history_.function(note);
    previous_ = note;
    bool has_ended = false;
    for (const std::string& kind : name.ends) {
      // An event with two meanings completes a stop only if it follows it at once.
      if (!name.begins.empty() && !repeats) kinds_[kind].stopping.clear();
      has_ended |= stop(note, kind);
    }
    if (has_ended) return;
    if (!name.begins.empty()) return start(note, name.begins);
    // Faultline also stops a fault that heal-all has ended already.
    if (!repeats && fault_in(note).get("kind").is_null()) idle_notes_.push_back(note);
  }

  void start(EventIndex note, const std::string& kind) {
    OfKind& those = kinds_[kind];
    const Value fault = fault_in(note);
    FaultRecord* record = take_pending(those.starting, note);
    // Jepsen writes two notes of type info. Where neither is an invocation, a note about other nodes is another fault.
    const bool is_another = record != nullptr && !is_invocation(record->start.invoked) &&
                            !fault.get("kind").is_null() && fault != record->asked && names_victims(record->asked);
    if (record == nullptr || is_another) {
      record = &records_.emplace_back(FaultRecord{.kind = fault_kind_named(kind),
                                                  .kind_name = kind,
                                                  .decision = decision_of(note),
                                                  .asked = fault,
                                                  .resolved = fault,
                                                  .start = step_at(note)});
      those.in_force.push_back(record);
      those.starting[record->decision] = record;
      those.stopping.erase(0);
    } else {
      complete(record->start, note);
      if (names_victims(fault) || (!fault.get("kind").is_null() && !names_victims(record->asked)))
        record->resolved = fault;
    }
    const Value& extra = history_.extra(note);
    if (!extra.get("on").is_null()) record->trigger = extra.get("on");
    record->late = Duration(note_number(extra.get("late")));
    record->missed_by = Duration(note_number(extra.get("missed_by")));
  }

  // A stop names its fault by the decision, or repeats what the start asked for or hit. One that names none, or all
  // nodes, ends every fault of its kind. Returns whether the note belongs to the end of a fault.
  bool stop(EventIndex note, const std::string& kind) {
    OfKind& those = kinds_[kind];
    those.starting.erase(0);
    const std::uint64_t decision = decision_of(note);
    const auto named = std::ranges::find_if(those.in_force, [&, fault = fault_in(note)](const FaultRecord* one) {
      if (decision != 0 && one->decision != 0) return one->decision == decision;
      return !fault.is_null() && bare_text(fault) != "all" && (fault == one->asked || fault == one->resolved);
    });
    const bool names_one = named != those.in_force.end();
    // The completion of a stop must not end a second fault of the same kind.
    FaultRecord* const stopping = take_pending(those.stopping, note);
    if (stopping != nullptr && (!names_one || is_invocation(stopping->stop.invoked))) {
      complete(stopping->stop, note);
      return true;
    }
    const bool ends_any = names_one || (decision == 0 && !those.in_force.empty());
    if (names_one) {
      those.stopping[decision] = *named;
      (*named)->stop = step_at(note);
      those.in_force.erase(named);
    } else if (decision == 0) {
      for (FaultRecord* const one : std::exchange(those.in_force, {})) {
        those.stopping[decision] = one;
        one->stop = step_at(note);
      }
    }
    return ends_any;
  }

  // Its completion lists the faults that were still in force, each with its own report.
  void heal_all(EventIndex note) {
    for (auto& [kind, those] : kinds_) {
      for (FaultRecord* const one : std::exchange(those.in_force, {})) {
        one->stop = {.invoked = note, .invoked_at = history_.time(note)};
        one->lasted_until_healing = true;
        healing_.emplace(one->resolved, one);
      }
      those.starting.erase(0);
      those.stopping.erase(0);
    }
    if (is_invocation(note)) return;
    for (const auto& [fault, one] : healing_) {
      one->stop.completed = note;
      one->stop.completed_at = history_.time(note);
    }
    for (const Value& stopped : items_in(history_.value(note).get("stopped"))) {
      const auto [oldest, end] = healing_.equal_range(without_report(stopped));
      if (oldest != end) healing_.extract(oldest).mapped()->stop.done = stopped.get("done");
    }
    healing_.clear();
  }

  void mark(EventIndex note) {
    if (history_.value(note) != Value("end")) {
      open_marks_.push_back(&records_.emplace_back(FaultRecord{.kind = FaultKind::mark,
                                                               .kind_name = "mark",
                                                               .asked = history_.value(note),
                                                               .start = step_at(note),
                                                               .stop = step_at(note)}));
    } else if (!open_marks_.empty()) {
      open_marks_.back()->stop = step_at(note);
      open_marks_.pop_back();
    }
  }

  const History& history_;
  std::deque<FaultRecord> records_;  // the members below point into it
  std::map<std::string, OfKind> kinds_;
  std::multimap<Value, FaultRecord*> healing_;  // ended by a heal-all that has not completed
  std::vector<FaultRecord*> open_marks_;
  EventIndex previous_ = none;  // the last note that follow() saw
  std::vector<EventIndex> idle_notes_, unknown_notes_, guessed_notes_;
};

// The first few names among the notes, each with its first place.
std::string note_names_text(const History& history, const std::vector<EventIndex>& notes) {
  constexpr std::size_t most_named = 3;
  std::set<FunctionId> seen;
  std::string text;
  for (const EventIndex note : notes) {
    if (!seen.insert(history.function(note)).second || seen.size() > most_named) continue;
    const std::uint32_t line = history.line(note);
    text += fmt::format("{}{} ({} {})", text.empty() ? "" : ", ",
                        escape_controls(clip(history.functions()[history.function(note)], 40)),
                        line != 0 ? "line" : "event", line != 0 ? line : note);
  }
  return seen.size() > most_named ? fmt::format("{} and {} more", text, seen.size() - most_named) : text;
}

}  // namespace

std::vector<std::string> fault_doubts(const History& history) {
  FaultNoteReader reader(history);
  std::vector<EventIndex> endless;
  for (const FaultRecord& fault : reader.read()) {
    if (fault.stop.invoked == none) endless.push_back(fault.start.invoked);
  }
  std::vector<std::string> doubts;
  const auto add = [&](std::string_view doubt, const std::vector<EventIndex>& notes) {
    if (!notes.empty()) doubts.push_back(fmt::format("{}: {}", doubt, note_names_text(history, notes)));
  };
  add("when these faults ended; the program is told that they last to the end", endless);
  add("whether these nemesis events, which ended no fault, began one", reader.idle_notes());
  add("whether these nemesis events began a fault, as their order suggests, or ended one", reader.guessed_notes());
  // Faultline names each of its faults start-KIND, and its other notes only tell what a test did or saw.
  const auto is_own = [](const std::string& f) { return f == "heal-all" || f == "episode"; };
  if (std::ranges::any_of(history.functions(), is_own)) return doubts;
  add("whether these nemesis events, which are not understood, began or ended a fault", reader.unknown_notes());
  return doubts;
}

std::vector<FaultRecord> fault_records(const History& history) {
  std::vector<FaultRecord> records = FaultNoteReader(history).read();
  if (records.empty()) return records;
  const SampledRoles roles(history);
  for (FaultRecord& fault : records) {
    for (const auto& [node, dropped] : entries_in(fault.resolved.get("grudge"))) {
      for (const Value& other : items_in(dropped)) fault.grudge[bare_text(node)].insert(bare_text(other));
    }
    if (!fault.grudge.empty()) fault.cluster = cluster_of(history, roles, fault);
    for (const std::string& node : victim_names(fault)) fault.victims[node] = roles.at(node, fault.start.invoked_at);
  }
  return records;
}

}  // namespace faultline
