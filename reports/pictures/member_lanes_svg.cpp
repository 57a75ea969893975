#include "member_lanes_svg.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "run/experience.hpp"
#include "run/faults.hpp"
#include "run/member_notes.hpp"
#include "run/run_account.hpp"
#include "time_axis.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct LaneSpan {
  enum class Look : std::uint8_t { command, leader, serving, away, removed, outage };

  Instant from, to;
  Look look = Look::serving;
  std::string text;
};

// A later span is drawn over an earlier one.
struct MemberLane {
  std::string name;
  std::vector<LaneSpan> spans = {};
};

// From the first request that a member failed to its next success. That is more exact than the member notes.
std::map<std::string, std::vector<LaneSpan>> absences_by_member(const History& history, Instant end) {
  std::map<std::string, std::vector<LaneSpan>> absences;
  std::map<std::string, Instant> last_success;
  for (EventIndex event = 0; event < history.size(); ++event) {
    const bool is_completion = history.process(event) >= 0 && history.type(event) != EventType::invoke;
    if (!is_completion || history.functions()[history.function(event)] == "watch") continue;
    const OperationIndex operation = history.operation_of(event);
    if (operation == none) continue;
    const std::string node = node_text(history, operation);
    std::vector<LaneSpan>& spans = absences[node];
    const bool is_away = !spans.empty() && spans.back().to == end;
    const Instant asked = history.time(history.invoked(operation));
    const NodeTrouble trouble = trouble_in(history.type(event), history.extra(event).get("error"));
    if (history.type(event) == EventType::ok) {
      if (is_away) spans.back().to = history.time(event);
      last_success[node] = history.time(event);
    } else if (trouble != NodeTrouble::no_sign && asked >= last_success[node]) {
      if (!is_away) spans.push_back({asked, end, LaneSpan::Look::away, "not serving"});
      if (trouble == NodeTrouble::broken_connection) spans.back().text = "away";
    }
  }
  return absences;
}

// The times of a member with clients come from those, and only its roles from the notes.
std::vector<LaneSpan> member_spans(const std::vector<MemberNote>& notes, const std::vector<LaneSpan>& absences,
                                   Instant end) {
  using Look = LaneSpan::Look;
  std::vector<LaneSpan> spans;
  for (const MemberNote& note : notes) {
    if (note.role == "away" && !absences.empty()) continue;
    LaneSpan span{note.time, end, Look::serving, note.role + (note.release.empty() ? "" : " " + note.release)};
    if (note.role == "leader") span.look = Look::leader;
    if (note.role == "away") span = {note.time, end, Look::away, "not serving"};
    if (note.role == "removed") span = {note.time, end, Look::removed, "removed"};
    if (note.role.empty()) span = {note.time, end, Look::removed, "not contacted"};
    for (const LaneSpan& absence : absences) {
      const bool has_just_ended = absence.to <= note.time && note.time - absence.to < std::chrono::seconds(2);
      if (has_just_ended && !spans.empty() && spans.back().from < absence.to) span.from = absence.to;
    }
    if (!spans.empty()) spans.back().to = span.from;
    spans.push_back(std::move(span));
  }
  for (LaneSpan absence : absences) {
    for (const MemberNote& note : notes) {
      if (note.role == "removed" && note.time > absence.from) absence.to = std::min(absence.to, note.time);
    }
    spans.push_back(std::move(absence));
  }
  return spans;
}

std::vector<MemberLane> member_lanes(const History& history, Instant end) {
  constexpr std::size_t most_members = 24;
  MemberLane commands{"command"}, writes{"writes"};
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.kind == FaultKind::mark)
      commands.spans.push_back(
          {fault.start.invoked_at, fault.stop.invoked_at, LaneSpan::Look::command, show_key(fault.asked)});
  }
  for (const Outage& outage : run_account(history).outages) {
    if (!outage.of_reads)
      writes.spans.push_back({outage.from, outage.from + outage.lasted, LaneSpan::Look::outage, "outage"});
  }
  std::map<std::string, std::vector<MemberNote>> notes;
  for (const MemberNote& note : member_notes(history)) {
    if (notes.size() < most_members || notes.contains(note.name)) notes[note.name].push_back(note);
  }
  std::vector<MemberLane> lanes;
  if (!commands.spans.empty()) lanes.push_back(std::move(commands));
  auto absences = absences_by_member(history, end);
  for (const auto& [name, own] : notes) lanes.push_back({name, member_spans(own, absences[name], end)});
  if (!writes.spans.empty()) lanes.push_back(std::move(writes));
  return lanes;
}

class MemberLanesPicture {
 public:
  MemberLanesPicture(HtmlWriter& html, Instant end, double left, double right)
      : html_(html), left_(left), right_(right), axis_({{0, end.time_since_epoch().count()}}, left, right, 0, false) {}

  void draw(const std::vector<MemberLane>& lanes, const std::string& style) {
    constexpr double lane_height = 28, tick_spacing = 70;
    const double bottom = lane_height * static_cast<double>(lanes.size());
    html_.open("svg", {{"class", "timeline " + style},
                       {"viewBox", fmt::format("0 0 {} {}", right_ + 16, bottom + 18)},
                       {"role", "img"},
                       {"aria-label", "The members over time, below the command"}});
    for (const Tick& tick : axis_.ticks(tick_spacing, 0)) {
      html_.empty("path", {{"class", "rule"}, {"d", fmt::format("M{} 0V{}", coordinate(tick.x), bottom)}});
      write("tick", tick.x - 8, bottom, tick_spacing, tick.label + " " + axis_.unit(tick_spacing));
    }
    double top = 0;
    for (const MemberLane& lane : lanes) {
      html_.open("g", {{"data-lane", outside(lane.name)}});
      write("lane", 0, top, left_ - 4, lane.name);
      for (const LaneSpan& span : lane.spans) draw_span(span, lane, top);
      html_.close("g").line_break();
      top += lane_height;
    }
    html_.close("svg");
  }

 private:
  // The classes of the style sheet.
  struct Style {
    const char *group, *box, *text;
  };
  static Style style_of(LaneSpan::Look look) {
    switch (look) {
      case LaneSpan::Look::command: return {"ok", "stripe", "fault"};
      case LaneSpan::Look::leader: return {"ok", "mark", "number"};
      case LaneSpan::Look::serving: return {"ok", "shape", "lane"};
      case LaneSpan::Look::away: return {"open", "absence", "lane"};
      case LaneSpan::Look::removed: return {"ctx", "shape", "tick"};
      case LaneSpan::Look::outage: return {"bad", "shape", "lane"};
    }
    FL_ASSERT(false && "unknown look");
  }

  [[nodiscard]] double x_of(Instant time) const { return axis_.x(time.time_since_epoch().count()); }

  void write(const char* style, double x, double top, double room, const std::string& text) {
    constexpr double character = 7.2;
    constexpr std::size_t shortest_abbreviation = 9;
    const auto fitting = static_cast<std::size_t>(std::max(room, 0.0) / character);
    if (fitting < std::clamp<std::size_t>(columns(text), 3, shortest_abbreviation)) return;
    html_.element("text", {{"class", style}, {"x", coordinate(x)}, {"y", coordinate(top + 15)}},
                  fitted(outside(text), fitting));
  }

  void draw_span(const LaneSpan& span, const MemberLane& lane, double top) {
    const Style style = style_of(span.look);
    const double from = x_of(span.from), to = std::max(x_of(span.to), from + 2);
    // The text of a command may be longer than its box.
    double text_end = span.look == LaneSpan::Look::command ? right_ : to;
    for (const LaneSpan* later = &span + 1; later != lane.spans.data() + lane.spans.size(); ++later) {
      if (later->to > span.from) text_end = std::min(text_end, x_of(later->from));
    }
    html_.open("g", {{"class", style.group}});
    html_.element("title", {},
                  fmt::format("{}: {} to {}", outside(span.text), to_text(span.from.time_since_epoch()),
                              to_text(span.to.time_since_epoch())));
    html_.empty("rect", {{"class", style.box},
                         {"x", coordinate(from)},
                         {"y", coordinate(top + 1)},
                         {"width", coordinate(to - from)},
                         {"height", "20"}});
    write(style.text, from + 4, top, text_end - from - 6, span.text);
    html_.close("g");
  }

  HtmlWriter& html_;
  const double left_, right_;
  const TimeAxis axis_;
};

}  // namespace

void write_member_lanes(HtmlWriter& html, const History& history) {
  const Instant last = history.time(static_cast<EventIndex>(history.size() - 1));
  const Instant end = std::max(last, Instant(std::chrono::seconds(1)));
  const std::vector<MemberLane> lanes = member_lanes(history, end);
  html.open("section", {{"aria-label", "Members"}}).open("figure");
  MemberLanesPicture(html, end, 120, 1224).draw(lanes, "wide");
  MemberLanesPicture(html, end, 72, 344).draw(lanes, "narrow");
  html.element("figcaption", {{"class", "legend"}},
               "Time is to scale. A solid bar is the leader. In a dashed box, the member refused connections (away) or "
               "failed its requests (not serving). Roles and releases are sampled about once a second.");
  html.close("figure").close("section").line_break();
}

}  // namespace faultline::reports
