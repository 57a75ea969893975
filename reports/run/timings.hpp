// Timings: how long a run's failovers, outages and operations took, in a form that adds up over many runs. Pure.
#pragma once

#include <faultline/history.hpp>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace faultline::reports {

struct Timings {
  std::vector<Duration> failovers, outages;  // of writes; see RunAccount
  // How many operations have succeeded outside all faults and outages, by their latency: a number of microseconds that
  // is rounded to two digits.
  std::map<std::string, std::uint64_t> latencies;

  [[nodiscard]] bool empty() const { return failovers.empty() && outages.empty() && latencies.empty(); }
  [[nodiscard]] std::uint64_t latency_count() const;
  // The least latency that this share of the operations does not exceed. Nothing if there are none.
  [[nodiscard]] std::optional<Duration> latency_at(std::uint64_t percentile) const;
  void add(const Timings& more);
  friend bool operator==(const Timings&, const Timings&) = default;
};

void list_fields(auto& io, Timings& timings) {
  io("failovers", timings.failovers);
  io("outages", timings.outages);
  io("latencies_us", timings.latencies);
}

struct RunAccount;
Timings timings_of(const History& history, const RunAccount& account);

}  // namespace faultline::reports
