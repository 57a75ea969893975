#include "lanes_svg.hpp"

#include <faultline/fault_record.hpp>
#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <span>

#include "words.hpp"

namespace faultline::reports {
namespace {

class NodeLanes {
 public:
  NodeLanes(HtmlWriter& html, const History& history, const FindingAccount& account, std::size_t first, double width)
      : html_(html),
        steps_(std::span(account.steps).subspan(first)),
        messages_(account.messages),
        first_(first),
        faults_(fault_records(history)),
        lane_height_(messages_.empty() ? 62 : 92),
        right_(width) {
    for (const FindingAccount::Step& step : steps_) {
      for (const std::string& node : step.nodes) lanes_[node];
    }
    for (SystemEvent& event : system_events(history, SystemEvent::Kind::status)) add_state(std::move(event));
    for (SystemEvent& event : system_events(history, SystemEvent::Kind::exited)) add_state(std::move(event));
    for (const FaultRecord& fault : faults_) add_states(fault);
    lanes_.erase("");
    for (const FindingAccount::Message& message : messages_) lanes_.insert({{message.from, {}}, {message.to, {}}});
    drop_surplus_lanes();
    place_moments();
    for (auto& [node, states] : lanes_) std::ranges::stable_sort(states, {}, &SystemEvent::time);
  }

  void draw() {
    const double bottom = lane_height_ * static_cast<double>(lanes_.size());
    html_.open("svg", {{"class", "timeline"},
                       {"viewBox", fmt::format("0 0 {} {}", right_, bottom + 40)},
                       {"role", "img"},
                       {"aria-label", "The steps below, on a lane for each node"}});
    double top = 0;
    for (const auto& [node, states] : lanes_) {
      write("lane", 0, top + 38, left + character, node);
      draw_faults(node, top);
      draw_states(states, top);
      draw_steps([&name = node](const auto& step) { return std::ranges::count(step.nodes, name) > 0; }, top);
      top += lane_height_;
    }
    for (const FindingAccount::Message& message : messages_) draw_message(message);
    const auto has_lane = [this](const std::string& node) { return lanes_.contains(node); };
    draw_steps([&](const auto& step) { return std::ranges::none_of(step.nodes, has_lane); }, bottom);
    const auto steps_per_tick = static_cast<std::size_t>(std::ceil(9 * character / spacing()));
    for (std::size_t n = 0; n < steps_.size(); n += steps_per_tick)
      write("tick", x_of_step(n) - 9, bottom + 36, margin, to_text(steps_[n].time.time_since_epoch()));
    html_.close("svg");
  }

 private:
  static constexpr double left = 56, margin = 120, character = 7.2;
  static constexpr std::size_t most_lanes = 12;

  // Lanes without a step go first.
  void drop_surplus_lanes() {
    const auto has_no_step = [this](const auto& lane) {
      return std::ranges::none_of(steps_,
                                  [&](const auto& step) { return std::ranges::count(step.nodes, lane.first) > 0; });
    };
    while (lanes_.size() > most_lanes) {
      const auto idle = std::find_if(lanes_.rbegin(), lanes_.rend(), has_no_step);
      lanes_.erase(std::prev(idle == lanes_.rend() ? lanes_.end() : idle.base()));
    }
  }

  // The ends of the messages between two steps are evenly spaced too, since most take far less time than a step.
  void place_moments() {
    std::set<Instant> ends;
    for (const FindingAccount::Message& message : messages_) ends.insert({message.sent, message.ended});
    double x = left;
    for (std::size_t n = 0; n < steps_.size(); ++n) {
      const auto later = ends.lower_bound(steps_[n].time);
      const double gap = (x_of_step(n) - x) / static_cast<double>(std::distance(ends.begin(), later) + 1);
      for (auto end = ends.begin(); end != later; end = ends.erase(end)) moments_.emplace(*end, x += gap);
      x = x_of_step(n);
      moments_.emplace(steps_[n].time, x);
    }
  }

  void add_state(SystemEvent event) {
    if (event.nodes.size() != 1 || event.time > steps_.back().time) return;
    std::vector<SystemEvent>& states = lanes_[event.nodes.front()];
    states.push_back(std::move(event));
  }

  // A node is down from a kill to its restart, and nothing is known of it from then to its next sample.
  void add_states(const FaultRecord& fault) {
    using Kind = SystemEvent::Kind;
    if (const Value& gone = fault.stop.done.get("left"); gone.is_list()) {
      for (const Value& node : gone.as_list())
        add_state({.kind = Kind::exited, .nodes = {show_key(node)}, .time = fault.stop.completed_at});
    }
    for (const auto& [node, role] : fault.victims) {
      if (fault.kind == FaultKind::kill)
        add_state({.kind = Kind::exited, .nodes = {node}, .time = fault.start.invoked_at});
      if (fault.count("crashed") > 0) add_state({.kind = Kind::exited, .nodes = {node}, .time = fault.stop.invoked_at});
      if (fault.kind == FaultKind::kill && fault.stop.invoked != none)
        add_state({.kind = Kind::status, .nodes = {node}, .time = fault.stop.invoked_at});
    }
  }

  [[nodiscard]] double spacing() const {
    return (right_ - left - 2 * margin) / static_cast<double>(std::max<std::size_t>(steps_.size() - 1, 1));
  }
  [[nodiscard]] double x_of_step(std::size_t n) const {
    return right_ - margin - spacing() * static_cast<double>(steps_.size() - 1 - n);
  }

  [[nodiscard]] double x_of(Instant time) const {
    const auto next = moments_.lower_bound(time);
    if (next == moments_.end()) return right_;
    if (next->first == time) return next->second;
    if (next == moments_.begin()) return left;
    const auto until_next = [&](Instant from) {
      return static_cast<double>(
          elapsed(from.time_since_epoch().count(), next->first.time_since_epoch().count()).count());
    };
    const auto& [previous_time, previous_x] = *std::prev(next);
    return next->second - (next->second - previous_x) * until_next(time) / until_next(previous_time);
  }

  void draw_message(const FindingAccount::Message& message) {
    const auto from = lanes_.find(message.from), to = lanes_.find(message.to);
    if (from == lanes_.end() || to == lanes_.end() || from == to) return;
    const auto line_of = [this](auto lane) {
      return lane_height_ * static_cast<double>(std::distance(lanes_.begin(), lane)) + 44;
    };
    const double x = x_of(message.sent), y = line_of(from), dx = x_of(message.ended) - x, dy = line_of(to) - y;
    const double length = std::hypot(dx, dy), along_x = dx / length, along_y = dy / length;
    const double reach = message.is_lost ? length - lane_height_ / 2 : length;
    const std::string tip = fmt::format("M{:.1f} {:.1f}", x + along_x * reach, y + along_y * reach);
    const auto barb = [&](double side) {
      return fmt::format("{}l{:.1f} {:.1f}", tip, side * along_y - 7 * along_x, -side * along_x - 7 * along_y);
    };
    const char* style = message.was_kept ? "gap" : "axis";
    html_.open("g", {{"class", "message"}}).element("title", {}, message_line(message));
    html_.empty("path",
                {{"class", message.is_lost ? "tail" : style}, {"d", fmt::format("{}L{:.1f} {:.1f}", tip, x, y)}});
    html_.empty("path", {{"class", style}, {"d", message.is_lost ? tip + "m-4 -4l8 8m0 -8l-8 8" : barb(3) + barb(-3)}});
    // The free strip between two lanes has room for three rows of types.
    const double strip = y + 23 - (dy < 0 ? lane_height_ : 0);
    for (const double row : {strip, strip + 11, strip + 22}) {
      const double at = x + dx * (row - y) / dy + 4;
      if (message.type.empty() || at < type_rows_[row]) continue;
      const std::string type = fitted(outside(message.type), 20);
      write("label tick", at, row, right_ - at, type);
      type_rows_[row] = at + character * static_cast<double>(columns(type));
      break;
    }
    html_.close("g");
  }

  void write(const char* style, double x, double y, double room, std::string_view text) {
    const auto fitting = static_cast<std::size_t>(std::max(room, 0.0) / character);
    if (fitting < 3) return;
    html_.element("text", {{"class", style}, {"x", coordinate(x)}, {"y", coordinate(y)}},
                  fitted(outside(text), fitting));
  }

  void box(const char* style, double from, double to, double y, double height) {
    html_.empty("rect", {{"class", style},
                         {"x", coordinate(from)},
                         {"y", coordinate(y)},
                         {"width", coordinate(to - from)},
                         {"height", coordinate(height)},
                         {"rx", "3"}});
  }

  void draw_faults(const std::string& node, double top) {
    for (const FaultRecord& fault : faults_) {
      const bool is_absence = fault.is_one_of({FaultKind::partition, FaultKind::clog, FaultKind::pause});
      const Value& named = fault.resolved.get("nodes");
      const bool is_hit = named.is_list() && !named.as_list().empty()
                              ? std::ranges::count(named.as_list(), Value(node)) > 0
                              : fault.victims.contains(node);
      const double from = x_of(fault.start.invoked_at),
                   to = fault.stop.invoked == none ? right_ : x_of(fault.stop.invoked_at);
      if (is_absence && is_hit && fault.was_injected() && from < to) box("stripe", from, to, top, lane_height_ - 3);
    }
  }

  static std::string role_text(const SystemEvent& state) {
    if (state.kind == SystemEvent::Kind::exited) return "down";
    return state.status.role + (state.status.term ? fmt::format(", term {}", *state.status.term) : "");
  }

  void draw_states(const std::vector<SystemEvent>& states, double top) {
    html_.empty("path", {{"class", "rule"}, {"d", fmt::format("M{} {}H{}", left, top + 44, right_)}});
    for (auto state = states.begin(), next = state; state != states.end(); state = next) {
      const std::string role = role_text(*state);
      next = std::find_if(state, states.end(), [&](const SystemEvent& later) { return role_text(later) != role; });
      const double from = x_of(state->time), to = (next == states.end() ? right_ : x_of(next->time)) - 2;
      if (to <= from || role.empty()) continue;
      html_.open("g", {{"class", state->kind == SystemEvent::Kind::exited ? "fail" : "ok"}})
          .element("title", {}, outside(role));
      box(state->status.leads() ? "mark" : "shape", from, to, top + 24, 20);
      const bool fits = character * static_cast<double>(role.size()) < to - from - 6;
      const std::string term = state->status.term ? fmt::format("t{}", *state->status.term) : "";
      write(state->status.leads() ? "number" : "lane", from + 5, top + 38, to - from - 6, fits ? role : term);
      html_.close("g");
    }
    draw_positions(states, top);
  }

  // From the right, so that the last sample has its place. Members are shown only where some samples differ in them.
  void draw_positions(const std::vector<SystemEvent>& states, double top) {
    const bool shows_members = have_members_changed();
    double taken_from = right_;
    for (auto state = states.rbegin(); state != states.rend() && state->time >= steps_.front().time; ++state) {
      const NodeStatus& status = state->status;
      const auto position = status.applied ? status.applied : status.commit;
      std::string text = position ? fmt::format("at {}", *position) : "";
      if (shows_members && !status.members.empty()) text += " " + fitted(outside(status.members), 24);
      const double width = character * static_cast<double>(columns(text) + 1);
      const double x = std::min(x_of(state->time), right_ - width);
      if (text.empty() || x + width > taken_from + 1) continue;
      write("tick", x, top + 56, width, text);
      taken_from = x;
    }
  }

  [[nodiscard]] bool have_members_changed() const {
    std::set<std::string> lists;
    for (const auto& [node, states] : lanes_) {
      for (const SystemEvent& state : states) {
        if (state.time >= steps_.front().time && !state.status.members.empty()) lists.insert(state.status.members);
      }
    }
    return lists.size() > 1;
  }

  template <class Belongs>
  void draw_steps(Belongs belongs, double top) {
    double taken_from = right_;
    for (std::size_t n = steps_.size(); n-- > 0;) {
      if (!belongs(steps_[n])) continue;
      const double x = x_of_step(n);
      html_.open("g", {{"class", n + 1 == steps_.size() ? "bad" : "ok"}});
      html_.empty("circle", {{"class", "mark"}, {"cx", coordinate(x)}, {"cy", coordinate(top + 12)}, {"r", "9"}});
      html_.element("text",
                    {{"class", "number"}, {"x", coordinate(x)}, {"y", coordinate(top + 16)}, {"text-anchor", "middle"}},
                    std::to_string(first_ + n + 1));
      const double room = taken_from - x - 12;
      if (room >= 8 * character) write("label", x + 12, top + 16, room, steps_[n].label);
      html_.close("g");
      taken_from = x - 9;
    }
  }

  HtmlWriter& html_;
  const std::span<const FindingAccount::Step> steps_;
  const std::span<const FindingAccount::Message> messages_;
  const std::size_t first_;
  const std::vector<FaultRecord> faults_;
  const double lane_height_, right_;
  std::map<Instant, double> moments_;                      // the x of each step, and of each end of a message
  std::map<double, double> type_rows_;                     // by y: the x up to which that row is taken
  std::map<std::string, std::vector<SystemEvent>> lanes_;  // by node: its samples, and its ends as `exited`
};

}  // namespace

std::string message_line(const FindingAccount::Message& message) {
  std::string fate = message.is_lost ? " (lost)" : "";
  if (message.was_kept) fate = " (held back until " + to_text(message.ended.time_since_epoch()) + ")";
  return fmt::format("{}  {} → {}{}  {}", to_text(message.sent.time_since_epoch()), outside(message.from),
                     outside(message.to), fate, outside(message.body.empty() ? message.type : message.body, 600));
}

void draw_lanes(HtmlWriter& html, const History& history, const FindingAccount& account, std::size_t first,
                double width) {
  NodeLanes(html, history, account, first, width).draw();
}

}  // namespace faultline::reports
