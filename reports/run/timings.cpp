#include "timings.hpp"

#include <algorithm>
#include <ranges>

#include "history/base/parse_number.hpp"
#include "run_account.hpp"

namespace faultline::reports {
namespace {

std::int64_t rounded_microseconds(Duration latency) {
  const std::int64_t exact = latency / std::chrono::microseconds(1);
  std::int64_t unit = 1;
  while (exact / unit >= 100) unit *= 10;
  return (exact + unit / 2) / unit * unit;
}

// The times of all faults and outages, as disjoint intervals in order.
std::vector<std::pair<Instant, Instant>> disturbed_times(const RunAccount& account) {
  std::vector<std::pair<Instant, Instant>> all, joined;
  all.reserve(account.faults.size() + account.outages.size());
  for (const FaultAccount& fault : account.faults)
    all.emplace_back(fault.from, fault.to == no_time ? Instant::max() : fault.to);
  for (const Outage& outage : account.outages) all.emplace_back(outage.from, outage.end());
  std::ranges::sort(all);
  for (const auto& [from, to] : all) {
    if (joined.empty() || joined.back().second < from) joined.emplace_back(from, to);
    joined.back().second = std::max(joined.back().second, to);
  }
  return joined;
}

}  // namespace

std::uint64_t Timings::latency_count() const {
  return std::ranges::fold_left(std::views::values(latencies), std::uint64_t{0}, std::plus());
}

std::optional<Duration> Timings::latency_at(std::uint64_t percentile) const {
  std::map<std::int32_t, std::uint64_t> in_order;
  for (const auto& [microseconds, count] : latencies)
    in_order[parse_number<std::int32_t>(microseconds).value_or(INT32_MAX)] += count;
  const std::uint64_t all = latency_count();
  std::uint64_t seen = 0;
  for (const auto& [microseconds, count] : in_order) {
    seen += count;
    if (100 * seen >= percentile * all) return std::chrono::microseconds(microseconds);
  }
  return std::nullopt;
}

void Timings::add(const Timings& more) {
  failovers.append_range(more.failovers);
  outages.append_range(more.outages);
  for (const auto& [microseconds, count] : more.latencies) latencies[microseconds] += count;
}

Timings timings_of(const History& history, const RunAccount& account) {
  Timings timings;
  for (const FaultAccount& fault : account.faults) {
    if (fault.has_failed_over && fault.failover) timings.failovers.push_back(*fault.failover);
  }
  for (const Outage& outage : account.outages) {
    if (!outage.of_reads) timings.outages.push_back(outage.lasted);
  }
  const auto disturbed = disturbed_times(account);
  const Requests requests = requests_in(history);
  std::map<std::int64_t, std::uint64_t> counts;
  for (const std::vector<OperationIndex>* list : {&requests.reads, &requests.writes}) {
    for (const OperationIndex operation : *list) {
      if (history.outcome(operation) != Outcome::ok) continue;
      const Instant sent = history.time(history.invoked(operation)),
                    answered = history.time(history.completed(operation));
      const auto next = std::ranges::lower_bound(disturbed, sent, {}, &std::pair<Instant, Instant>::second);
      if (next == disturbed.end() || answered < next->first) ++counts[rounded_microseconds(between(sent, answered))];
    }
  }
  for (const auto& [microseconds, count] : counts) timings.latencies[std::to_string(microseconds)] = count;
  return timings;
}

}  // namespace faultline::reports
