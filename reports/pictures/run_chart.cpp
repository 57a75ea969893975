#include "run_chart.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <map>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "chart_axis.hpp"
#include "conclusion.hpp"
#include "history/base/long_durations.hpp"
#include "member_spans.hpp"
#include "run/faults.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

using SpanLook = RunChart::Span::Look;
using SpansByNode = std::map<std::string, std::vector<RunChart::Span>>;

constexpr std::size_t node_name_limit = 80;

// What a fault did to a node, in a word or two.
std::string hit_word(const FaultBand& band) {
  constexpr std::array<std::pair<FaultKind, const char*>, 17> words{{{FaultKind::kill, "killed"},
                                                                     {FaultKind::restart, "restarted"},
                                                                     {FaultKind::upgrade, "upgraded"},
                                                                     {FaultKind::pause, "paused"},
                                                                     {FaultKind::wipe, "wiped"},
                                                                     {FaultKind::membership, "member change"},
                                                                     {FaultKind::clog, "packets held"},
                                                                     {FaultKind::swizzle_clog, "packets held"},
                                                                     {FaultKind::packet, "packet fault"},
                                                                     {FaultKind::crash_point, "crash point"},
                                                                     {FaultKind::io_error, "I/O errors"},
                                                                     {FaultKind::fsync_error, "fsync error"},
                                                                     {FaultKind::enospc, "disk full"},
                                                                     {FaultKind::slow_disk, "slow disk"},
                                                                     {FaultKind::bit_flip, "bit flips"},
                                                                     {FaultKind::truncate, "file cut short"},
                                                                     {FaultKind::pressure, "slowed"}}};
  if (band.kind == FaultKind::mark) return band.target;
  if (band.is_downgrade) return "downgraded";
  if (band.kind_name == "gate") return "messages controlled";
  if (band.kind == FaultKind::partition) return cut_label(band.cut);
  if (band.cuts_power && band.kind != FaultKind::crash_point) return "power loss";
  const auto* const found = std::ranges::find(words, band.kind, [](const auto& row) { return row.first; });
  return found != words.end() ? found->second : band.name();
}

RunChart::Span span_of_fault(const FaultBand& band, const ChartAxis& axis) {
  constexpr std::array stopping{FaultKind::partition, FaultKind::kill,  FaultKind::restart,
                                FaultKind::upgrade,   FaultKind::pause, FaultKind::wipe};
  const bool stops_node = std::ranges::count(stopping, band.kind) > 0 && !band.affected.empty();
  const std::string word = hit_word(band);
  RunChart::Span span{axis.at(band.from), axis.at(band.to), stops_node ? SpanLook::fault : SpanLook::side_fault};
  if (!band.amount.empty()) span.labels.push_back(word + ", " + band.amount);
  span.labels.push_back(word);
  if (band.kind == FaultKind::kill) span.labels.emplace_back(band.cuts_power ? "power" : "kill");
  span.tooltip = band.in_words();
  return span;
}

// The row of the clocks shows it.
bool is_drawn_as_skew(const FaultBand& band, const RunChart::Span& span, const std::vector<RunChart::Skew>& skews) {
  return band.kind == FaultKind::clock && std::ranges::any_of(skews, [&](const RunChart::Skew& skew) {
           return band.affected.contains(skew.node) && skew.points.front().at <= span.to &&
                  skew.points.back().at >= span.from;
         });
}

// A sample of the operations names every node that serves a fair share of them.
void add_serving_nodes(SpansByNode& spans, const ReportInput& input) {
  constexpr OperationIndex samples = 2000;
  const History& history = *input.history;
  const auto stride = static_cast<OperationIndex>(history.operation_count() / samples) | 1U;
  for (OperationIndex o = 0; o < history.operation_count(); o += stride)
    spans.try_emplace(outside(node_text(history, o), node_name_limit));
  if (input.run) {
    for (const NodeLog& log : input.run->logs) spans.try_emplace(outside(log.node, node_name_limit));
  }
  spans.erase("");
}

bool shows_leader(const SpansByNode& spans) {
  return std::ranges::any_of(spans, [](const auto& lane) {
    return std::ranges::count(lane.second, SpanLook::leader, &RunChart::Span::look) > 0;
  });
}

void add_leader_spans(SpansByNode& spans, const RunAccount& account, const ChartAxis& axis) {
  for (std::size_t index = 0; index < account.leaders.size(); ++index) {
    const Leadership& leader = account.leaders[index];
    if (leader.node.empty()) continue;
    RunChart::Span span{axis.at(leader.from), axis.at(leader.to), SpanLook::leader, {"leader"}};
    if (!axis.has_times()) {
      span.from = axis.at(leader.seen);
      span.to = axis.at(index + 1 < account.leaders.size() ? account.leaders[index + 1].seen : none);
    }
    if (leader.term) span.labels.insert(span.labels.begin(), fmt::format("leader, term {}", *leader.term));
    span.tooltip = span.labels.front() + (axis.has_times() ? "; first seen at " + axis.text(leader.from) : "");
    spans[outside(leader.node, node_name_limit)].push_back(std::move(span));
  }
}

void add_node_lanes(RunChart& chart, SpansByNode spans) {
  constexpr std::size_t most_lanes = 12;
  std::vector<RunChart::Lane> lanes;
  for (auto& [name, own] : spans) lanes.push_back({name, std::move(own)});
  std::ranges::stable_sort(lanes, std::greater(), [](const RunChart::Lane& lane) { return lane.spans.size(); });
  // Empty lanes alone would say nothing.
  if (lanes.empty() || lanes.front().spans.empty()) return;
  chart.nodes_left_out = lanes.size() - std::min(lanes.size(), most_lanes);
  lanes.resize(lanes.size() - chart.nodes_left_out);
  // This puts n10 after n9.
  std::ranges::sort(lanes, {}, [](const RunChart::Lane& lane) { return std::pair(lane.name.size(), lane.name); });
  for (RunChart::Lane& lane : lanes) chart.lanes.push_back(std::move(lane));
}

void add_lanes(RunChart& chart, const ReportInput& input, const RunAccount& account, const ChartAxis& axis) {
  SpansByNode spans = spans_by_member(*input.history, axis);
  const bool has_members = !spans.empty();
  if (!has_members) add_serving_nodes(spans, input);
  // The notes on members have their releases too.
  if (!shows_leader(spans)) add_leader_spans(spans, account, axis);
  RunChart::Lane others{.is_node = false};
  bool has_only_marks = true;
  for (const FaultAccount& fault : account.faults) {
    const FaultBand& band = fault.band;
    has_only_marks &= band.kind == FaultKind::mark;
    const RunChart::Span span = span_of_fault(band, axis);
    if (is_drawn_as_skew(band, span, chart.skews)) continue;
    if (band.affected.empty()) others.spans.push_back(span);
    for (const std::string& node : band.affected) spans[outside(node, node_name_limit)].push_back(span);
  }
  if (has_members && has_only_marks) chart.fault_noun = "command";
  others.name = has_members && has_only_marks ? "command" : "faults";
  if (!others.spans.empty()) chart.lanes.push_back(std::move(others));
  add_node_lanes(chart, std::move(spans));
}

// A skew begins and ends on the zero line, unless the clock was still off when the run ended.
std::vector<RunChart::Skew> skews_of_clock(const std::string& node, std::vector<RunChart::SkewPoint> points) {
  std::vector<RunChart::Skew> skews;
  points.push_back({1, points.back().seconds});
  RunChart::SkewPoint previous{points.front().at, 0};
  for (const RunChart::SkewPoint& point : points) {
    const bool goes_on = point.seconds * previous.seconds > 0;
    const RunChart::SkewPoint on_zero_line{previous.seconds == 0 ? previous.at : point.at, 0};
    if (!goes_on && previous.seconds != 0) skews.back().points.push_back(on_zero_line);
    if (!goes_on && point.seconds != 0) skews.push_back({.node = node, .points = {on_zero_line}});
    if (point.seconds != 0) {
      skews.back().points.push_back(point);
      if (std::abs(point.seconds) > std::abs(skews.back().peak.seconds)) skews.back().peak = point;
    }
    previous = point;
  }
  return skews;
}

std::vector<RunChart::Skew> chart_skews(const History& history, const ChartAxis& axis) {
  constexpr std::size_t most_skews = 500;
  constexpr double least_seconds = 1e-6, most_seconds = 9e9;
  std::map<std::pair<std::string, bool>, std::vector<RunChart::SkewPoint>> by_clock;
  for (const ClockOffset& offset : clock_offsets(history)) {
    const double seconds = std::abs(offset.seconds) >= least_seconds ? offset.seconds : 0;
    by_clock[{offset.node, offset.wall}].push_back(
        {axis.at(offset.time), std::clamp(seconds, -most_seconds, most_seconds)});
  }
  std::vector<RunChart::Skew> skews;
  for (const auto& [of, points] : by_clock) {
    const auto& [node, is_wall] = of;
    // One line stands for both clocks of a node if they never differ.
    if (const auto wall = by_clock.find({node, true}); !is_wall && wall != by_clock.end() && wall->second == points)
      continue;
    for (RunChart::Skew& skew : skews_of_clock(node, points)) {
      const double seconds = std::abs(skew.peak.seconds);
      const Duration amount(std::llround((seconds > 100 ? std::round(seconds) : seconds) * 1e9));
      skew.label = fmt::format("{} {}{}{}", outside(node, 40), is_wall ? "" : "monotonic ",
                               skew.peak.seconds > 0 ? "+" : "-", long_duration_text(amount));
      skews.push_back(std::move(skew));
    }
  }
  std::ranges::stable_sort(skews, std::greater(),
                           [](const RunChart::Skew& skew) { return std::abs(skew.peak.seconds); });
  skews.resize(std::min(skews.size(), most_skews));
  return skews;
}

void add_operations(RunChart& chart, const History& history, const ChartAxis& axis) {
  constexpr double cells_across = 400, cells_per_decade = 12, seconds_per_tick = 1e-9;
  std::vector<bool> is_request;
  // The poll of a watch succeeds on a member that serves nothing.
  for (const std::string& f : history.functions()) is_request.push_back(f != "watch");
  std::unordered_set<std::int64_t> dotted;
  chart.successes.resize(history.operation_count() > 0 ? RunChart::bins : 0);
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const EventIndex invoked = history.invoked(o), completed = history.completed(o);
    if (completed == none || !is_request[history.function(invoked)]) continue;
    const Outcome outcome = history.outcome(o);
    const auto bin = static_cast<std::size_t>(axis.at(completed) * RunChart::bins);
    if (outcome == Outcome::ok) ++chart.successes[std::min(bin, RunChart::bins - 1)];
    const Instant from = history.time(invoked), to = history.time(completed);
    if (!axis.has_times() || from == no_time || to == no_time || to <= from) continue;
    const Duration took = elapsed(from.time_since_epoch().count(), to.time_since_epoch().count());
    const RunChart::Dot dot{axis.at(from), static_cast<double>(took.count()) * seconds_per_tick, outcome};
    const auto row = static_cast<std::int64_t>(std::log10(static_cast<double>(took.count())) * cells_per_decade);
    const auto column = static_cast<std::int64_t>(dot.at * cells_across);
    if (dotted.insert(row << 16 | column << 2 | static_cast<std::int64_t>(outcome)).second)
      chart.latencies.push_back(dot);
  }
}

std::vector<RunChart::Gap> chart_outages(const RunAccount& account, const ChartAxis& axis) {
  constexpr std::size_t most_outages = 500;
  std::vector<RunChart::Gap> gaps;
  for (const Outage* outage : distinct_outages(account)) {
    if (gaps.size() == most_outages) break;
    gaps.push_back({axis.at(outage->from), axis.at(outage->from + outage->lasted), outage->of_reads, outage->length(),
                    outage->sentence()});
  }
  return gaps;
}

// The run heals its faults then, and waits for the requests that hang.
std::optional<std::pair<double, double>> time_after_workload(const ReportInput& input, const ChartAxis& axis) {
  constexpr double least_share = 0.05;
  const History& history = *input.history;
  Instant end = input.online ? input.online->stopped : no_time;
  for (const EventIndex note : history.notes()) {
    const bool is_healing = history.functions()[history.function(note)] == "heal-all";
    if (is_healing && history.type(note) == EventType::invoke) end = history.time(note);
  }
  if (end == no_time || !axis.has_times()) return std::nullopt;
  auto next = static_cast<OperationIndex>(history.operation_count());
  while (next > 0 && history.time(history.invoked(next - 1)) > end) --next;
  const double from = axis.at(end), to = next == history.operation_count() ? 1 : axis.at(history.invoked(next));
  return to - from < least_share ? std::nullopt : std::optional(std::pair(from, to));
}

std::optional<double> place_of_finding(const Conclusion& conclusion, const ChartAxis& axis) {
  const ReportInput& input = conclusion.input;
  if (tone(input) != Tone::bad) return std::nullopt;
  if (const Anomaly* anomaly = leading_anomaly(input)) {
    if (anomaly->culprit >= input.history->operation_count()) return std::nullopt;
    return axis.at(input.history->invoked(anomaly->culprit));
  }
  const std::vector<Finding>& found = conclusion.findings;
  if (found.empty() || found.front().time == no_time || !axis.has_times()) return std::nullopt;
  return axis.at(found.front().time);
}

}  // namespace

std::vector<const Outage*> distinct_outages(const RunAccount& account) {
  std::map<Instant, Instant> writes_stopped_since;  // by the end of each outage
  for (const Outage& outage : account.outages) {
    if (!outage.of_reads) writes_stopped_since[outage.from + outage.lasted] = outage.from;
  }
  std::vector<const Outage*> distinct;
  for (const Outage& outage : account.outages) {
    const auto next = writes_stopped_since.upper_bound(outage.from);
    const bool is_shared = next != writes_stopped_since.end() && next->second < outage.from + outage.lasted;
    // Reads that stay away much longer than the writes have an outage of their own.
    const bool is_about_as_long = is_shared && outage.lasted / 3 <= between(next->second, next->first) / 2;
    if (!outage.of_reads || !is_about_as_long) distinct.push_back(&outage);
  }
  return distinct;
}

std::optional<RunChart> run_chart(const Conclusion& conclusion, const RunAccount& account) {
  const ReportInput& input = conclusion.input;
  constexpr std::size_t fewest_operations = 50;  // fewer say more as a table
  const History& history = *input.history;
  const ChartAxis axis(history);
  RunChart chart{.has_times = axis.has_times(), .first_second = axis.first_second(), .seconds = axis.seconds()};
  if (axis.has_times()) chart.skews = chart_skews(history, axis);
  add_lanes(chart, input, account, axis);
  if (chart.lanes.empty() && chart.skews.empty() && history.operation_count() < fewest_operations) return std::nullopt;
  add_operations(chart, history, axis);
  chart.outages = chart_outages(account, axis);
  chart.idle = time_after_workload(input, axis);
  chart.finding = place_of_finding(conclusion, axis);
  return chart;
}

}  // namespace faultline::reports
