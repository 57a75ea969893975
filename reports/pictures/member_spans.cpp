#include "member_spans.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "run/member_notes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct MemberState {
  Instant from, to = Instant::max();
  RunChart::Span::Look look = RunChart::Span::Look::not_serving;
  std::string name = "not serving";
  std::string release = {}, error = {};
};

// From the first request that a member failed to its next success. That is more exact than the member notes.
std::map<std::string, std::vector<MemberState>> absences_by_member(const History& history) {
  std::map<std::string, std::vector<MemberState>> absences;
  std::map<std::string, Instant> last_success;
  for (EventIndex event = 0; event < history.size(); ++event) {
    const bool is_completion = history.process(event) >= 0 && history.type(event) != EventType::invoke;
    if (!is_completion || history.functions()[history.function(event)] == "watch") continue;
    const OperationIndex operation = history.operation_of(event);
    if (operation == none) continue;
    const std::string node = node_text(history, operation);
    std::vector<MemberState>& own = absences[node];
    const bool is_absent = !own.empty() && own.back().to == Instant::max();
    const Instant asked = history.time(history.invoked(operation));
    const Value& error = history.extra(event).get("error");
    if (history.type(event) == EventType::ok) {
      if (is_absent) own.back().to = history.time(event);
      last_success[node] = history.time(event);
    } else if (trouble_in(history.type(event), error) != NodeTrouble::no_sign && asked >= last_success[node]) {
      if (!is_absent) own.push_back({.from = asked});
      if (!error.is_null()) own.back().error = show_key(error);
    }
  }
  return absences;
}

MemberState state_in(const MemberNote& note) {
  using Look = RunChart::Span::Look;
  if (note.role == "away") return {.from = note.time};
  if (note.role == "removed") return {.from = note.time, .look = Look::removed, .name = "removed"};
  if (note.role.empty()) return {.from = note.time, .look = Look::removed, .name = "not contacted"};
  return {.from = note.time,
          .look = note.role == "leader" ? Look::leader : Look::member,
          .name = outside(note.role, 40),
          .release = outside(note.release, 40)};
}

// The times of a member with clients come from those, and only its roles from the notes.
std::vector<MemberState> states_of_member(const std::vector<MemberNote>& notes,
                                          const std::vector<MemberState>& absences) {
  std::vector<MemberState> states;
  for (const MemberNote& note : notes) {
    if (note.role == "away" && !absences.empty()) continue;
    MemberState state = state_in(note);
    for (const MemberState& absence : absences) {
      const bool has_just_ended = absence.to <= note.time && note.time - absence.to < std::chrono::seconds(2);
      if (has_just_ended && !states.empty() && states.back().from < absence.to) state.from = absence.to;
    }
    if (!states.empty()) states.back().to = state.from;
    states.push_back(std::move(state));
  }
  for (MemberState absence : absences) {
    for (const MemberNote& note : notes) {
      if (note.role == "removed" && note.time > absence.from) absence.to = std::min(absence.to, note.time);
    }
    states.push_back(std::move(absence));
  }
  return states;
}

RunChart::Span span_of_state(const MemberState& state, const ChartAxis& axis) {
  RunChart::Span span{axis.at(state.from), axis.at(state.to), state.look, {state.name}};
  if (!state.release.empty()) span.labels = {state.name + ", " + state.release, state.release};
  span.tooltip = fmt::format("{}: {} to {}", span.labels.front(), axis.text(state.from),
                             state.to == Instant::max() ? "the end" : axis.text(state.to));
  if (!state.error.empty()) span.tooltip += "; last error: " + state.error;
  return span;
}

}  // namespace

std::map<std::string, std::vector<RunChart::Span>> spans_by_member(const History& history, const ChartAxis& axis) {
  std::map<std::string, std::vector<MemberNote>> notes;
  for (const MemberNote& note : member_notes(history)) notes[note.name].push_back(note);
  if (notes.empty() || !axis.has_times()) return {};
  auto absences = absences_by_member(history);
  std::map<std::string, std::vector<RunChart::Span>> spans;
  for (const auto& [name, own] : notes) {
    for (const MemberState& state : states_of_member(own, absences[name]))
      spans[outside(name, 80)].push_back(span_of_state(state, axis));
  }
  return spans;
}

}  // namespace faultline::reports
