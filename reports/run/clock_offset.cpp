// How far clocks were off, from the notes of the nemesis: ours name the skew they read back, Jepsen's carry a map of offsets.
#include <faultline/report.hpp>

#include <algorithm>
#include <map>
#include <string>

#include "faults.hpp"
#include "history/base/long_durations.hpp"

namespace faultline {

namespace {

constexpr std::size_t max_samples = 20'000;
constexpr std::size_t most_jumps = 64;  // in force at once on one clock
constexpr double milliseconds_per_second = 1e3;

std::optional<double> number(const Value& value) {
  if (value.is_real()) return value.as_real();
  if (value.is_integer()) return static_cast<double>(value.as_integer());
  return std::nullopt;
}

std::string node_name_of(const Value& key) { return key.is_string() ? std::string(key.as_text()) : key.to_string(); }

bool is_jump(const Value& parameters) { return parameters.get("change") == Value("jump"); }

class Offsets {
 public:
  explicit Offsets(const History& history) : history_(history) {}

  std::vector<ClockOffset> take() {
    for (const EventIndex e : history_.notes()) {
      if (history_.time(e) == no_time) continue;
      now_ = history_.time(e);
      if (history_.type(e) == EventType::invoke) {
        asked_[history_.extra(e).get("decision")] = now_;
        continue;
      }
      const Value& value = history_.value(e);
      const Value& beside = history_.extra(e).get("clock-offsets");
      sampled(beside.is_map() ? beside : value.get("clock-offsets"));
      const Instant asked = asked_[history_.extra(e).get("decision")];
      restarted_ = reports::restarted_for_clocks(value.get("done"));
      note(value, asked);
      const Value& stopped = value.get("stopped");
      for (const Value& fault : stopped.is_list() ? stopped.as_list() : std::span<const Value>()) note(fault, asked);
      for (const std::string& node : restarted_) {
        end_slew(node, asked);
        add(node, asked + Duration(1), 0, /*wall=*/false);
      }
    }
    while (!slews_.empty()) end_slew(std::string(slews_.begin()->first), Instant::max());
    std::stable_sort(points_.begin(), points_.end(),
                     [](const ClockOffset& a, const ClockOffset& b) { return a.time < b.time; });
    return std::move(points_);
  }

 private:
  using NodeClock = std::pair<std::string, bool>;  // a node, and whether it is its wall clock

  // A monotonic clock that is ahead runs slowly until only `remaining` is left of its offset.
  struct Slew {
    Instant from, until;
    double seconds = 0, remaining = 0;
  };

  // Adds the point that the node's slew, if it has one, has reached by that time.
  void end_slew(const std::string& node, Instant time) {
    const auto entry = slews_.extract(node);
    if (entry.empty()) return;
    const Slew& slew = entry.mapped();
    if (std::max(time, slew.from) >= slew.until) return add(node, slew.until, slew.remaining, /*wall=*/false);
    const double done = std::chrono::duration<double>(std::max(time, slew.from) - slew.from) / (slew.until - slew.from);
    add(node, time, slew.seconds + done * (slew.remaining - slew.seconds), /*wall=*/false);
  }

  void add(const std::string& node, Instant time, double seconds, bool wall) {
    if (points_.size() < max_samples) points_.push_back({node, time, seconds, wall});
    last_[{node, wall}] = seconds;
  }

  // Jepsen: node to seconds.
  void sampled(const Value& offsets) {
    if (!offsets.is_map()) return;
    for (const auto& [node, offset] : offsets.as_map()) {
      if (const auto seconds = number(offset)) add(node_name_of(node), now_, *seconds, true);
    }
  }

  // A fault of ours that began or ended: the clock changed between the asking and now.
  void note(const Value& fault, Instant asked) {
    const Value& skewed = fault.get("done").get("skewed");
    if (!skewed.is_map()) return;
    const Value& clock = fault.get("parameters").get("clock");
    for (const auto& [key, skew] : skewed.as_map()) {
      const auto milliseconds = number(skew);
      if (!milliseconds) continue;
      const std::string node = node_name_of(key);
      if (clock == Value("mono") || clock == Value("both")) end_slew(node, asked);
      for (const auto& [wall, seconds] : offsets_by_clock(fault, node, *milliseconds / milliseconds_per_second)) {
        if (fault.get("done").get("healed").is_list()) {
          note_end(fault, {node, wall}, asked, seconds);
        } else {
          note_start(fault.get("parameters"), {node, wall}, asked, seconds);
        }
      }
    }
  }

  // A fault on both clocks reports only the larger of their offsets. The other clock has moved by as much.
  std::map<bool, double> offsets_by_clock(const Value& fault, const std::string& node, double seconds) {
    const Value& clock = fault.get("parameters").get("clock");
    if (clock != Value("both")) return {{clock != Value("mono"), seconds}};
    const double wall = last_[{node, true}], mono = last_[{node, false}];
    const bool is_of_wall = seconds < 0 ? wall <= mono : wall >= mono;
    double moved = seconds - (is_of_wall ? wall : mono);
    // A slew goes on during a jump, so there the difference says nothing about the other clock.
    if (const Value& by = fault.get("parameters").get("by"); is_jump(fault.get("parameters")) && wall != mono) {
      const auto step = parse_clock_step(by.is_string() ? by.as_text() : "");
      if (!step) return {{is_of_wall, seconds}};
      moved = fault.get("done").get("healed").is_list() ? 0 : std::chrono::duration<double>(*step).count();
    }
    return {{true, is_of_wall ? seconds : wall + moved}, {false, is_of_wall ? mono + moved : seconds}};
  }

  void note_start(const Value& parameters, const NodeClock& clock, Instant asked, double seconds) {
    const auto& [node, wall] = clock;
    const double before = last_[clock];
    // Only a jump keeps its size, so only of those it is known what remains when another fault ends.
    if (is_jump(parameters) && jumps_[clock].size() < most_jumps) jumps_[clock].emplace(parameters, seconds - before);
    add(node, asked, before, wall);
    // The rest of the time is spent on waiting for the node to read its clock.
    add(node, is_jump(parameters) && now_ > asked ? asked + Duration(1) : now_, seconds, wall);
  }

  void note_end(const Value& fault, const NodeClock& clock, Instant asked, double seconds) {
    const auto& [node, wall] = clock;
    add(node, asked, seconds, wall);
    const auto is_node = [&](const Value& healed) { return node_name_of(healed) == clock.first; };
    if (std::ranges::none_of(fault.get("done").get("healed").as_list(), is_node)) return;
    jumps_[clock].extract(fault.get("parameters"));
    double remaining = 0;
    for (const auto& [other, size] : jumps_[clock]) remaining += size;
    const auto slews = number(fault.get("done").get("slewing_ms").get(node));
    if (wall || !slews) return add(node, now_, remaining, wall);
    if (restarted_.contains(node)) return;
    add(node, now_, seconds, /*wall=*/false);
    slews_[node] = {now_, now_ + Duration(static_cast<std::int64_t>(*slews * 1e6)), seconds, remaining};
  }

  const History& history_;
  Instant now_{};
  std::map<Value, Instant> asked_;  // by the id of the scheduled fault, since those overlap
  std::map<NodeClock, double> last_;
  std::map<NodeClock, std::multimap<Value, double>> jumps_;  // in force, by their parameters
  std::map<std::string, Slew> slews_;                        // by node
  std::set<std::string> restarted_;                          // by the current note
  std::vector<ClockOffset> points_;
};

}  // namespace

std::vector<ClockOffset> clock_offsets(const History& history) { return Offsets(history).take(); }

}  // namespace faultline
