#include "experience.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "faults.hpp"
#include "request_waits.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

Latency latency_of(const History& history, std::string fault, const FaultyTimes& times) {
  std::vector<Duration> took;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) != Outcome::ok || times.cover(history, o) == fault.empty()) continue;
    const Instant from = history.time(history.invoked(o)), to = history.time(history.completed(o));
    if (from != no_time && to != no_time) took.push_back(between(from, to));
  }
  const auto percentile = [&](std::ptrdiff_t n) {
    if (took.empty()) return Duration();
    const auto at = took.begin() + (std::ssize(took) * n - 1) / 100;
    std::ranges::nth_element(took, at);
    return *at;
  };
  return {std::move(fault), took.size(), percentile(50), percentile(99), percentile(100)};
}

}  // namespace

std::vector<Latency> latencies(const History& history) {
  constexpr std::size_t most_kinds = 20;
  std::map<std::string, FaultyTimes> by_fault{{"", {}}};
  for (const FaultBand& band : fault_bands(history)) {
    by_fault[""].add(band);
    if (by_fault.size() <= most_kinds || by_fault.contains(band.name())) by_fault[band.name()].add(band);
  }
  std::vector<Latency> all;
  for (const auto& [fault, times] : by_fault) {
    if (Latency one = latency_of(history, fault, times); one.operations > 0) all.push_back(std::move(one));
  }
  return all;
}

std::vector<ErrorCount> error_counts(const History& history) {
  constexpr std::size_t most_kinds = 1000;
  std::vector<ErrorCount> all;
  std::map<std::string, std::size_t> places;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) == Outcome::ok) continue;
    const Value& error = history.operation_extra(o, "error");
    std::string text = !error.is_null()               ? show_key(error)
                       : history.completed(o) == none ? "(never answered)"
                                                      : "(no reason given)";
    std::string kind = text;
    std::erase_if(kind, [](char c) { return c >= '0' && c <= '9'; });
    if (places.size() >= most_kinds && !places.contains(kind)) kind = text = "(others)";
    const auto [place, is_new] = places.emplace(kind, all.size());
    if (is_new) all.push_back({text});
    ++(history.outcome(o) == Outcome::fail ? all[place->second].failed : all[place->second].unknown);
  }
  std::ranges::stable_sort(all, std::greater(), [](const ErrorCount& one) { return one.failed + one.unknown; });
  return all;
}

std::string moment_text(const ReportInput& input, Instant time) {
  if (time == no_time) return {};
  // Recorders often count from 1970.
  const bool is_absolute = time.time_since_epoch() > std::chrono::years(30);
  const std::int64_t began = input.run && !is_absolute ? input.run->began : 0;
  const std::int64_t tenths = (began / 1000 + time.time_since_epoch().count() / 1000) / 100'000;
  const std::string wall =
      fmt::format("{:02}:{:02}:{:02}.{} UTC", tenths / 36'000 % 24, tenths / 600 % 60, tenths / 10 % 60, tenths % 10);
  return is_absolute ? wall
                     : to_text(time.time_since_epoch()) + " into the run" + (began == 0 ? "" : " (" + wall + ")");
}

}  // namespace faultline::reports
