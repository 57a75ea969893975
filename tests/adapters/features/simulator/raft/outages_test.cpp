// The outages on the page of a simulated run are compared with the gaps between its successful writes.
#include <faultline/raft/sim/simulation.hpp>
#include <faultline/report.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "reports/run/run_account.hpp"

namespace faultline::raft::sim {
namespace {

using namespace std::chrono_literals;
using reports::Outage;

constexpr Duration workload = 10s;

std::vector<Instant> successful_writes(const History& history) {
  std::vector<Instant> times;
  for (EventIndex event = 0; event < history.size(); ++event) {
    if (history.type(event) == EventType::ok && history.functions()[history.function(event)] == "write")
      times.push_back(history.time(event));
  }
  return times;
}

// A client that keeps reading while all that would write are stuck says nothing of whether writes would be served.
bool were_clients_asking(const History& history, Instant from, Instant to) {
  bool has_read = false, has_paused = false;
  Instant sent = from;
  for (EventIndex event = 0; event < history.size(); ++event) {
    const Instant time = history.time(event);
    if (time <= from || time >= to) continue;
    has_read = has_read || (history.type(event) == EventType::ok && time > from + 100ms && time < to - 100ms);
    if (history.type(event) == EventType::invoke && history.functions()[history.function(event)] == "write")
      has_paused = time - std::exchange(sent, time) > 250ms || has_paused;
  }
  return !has_read || (!has_paused && to - sent <= 250ms);
}

void expect_true_cause(const Outage& outage, const reports::RunAccount& account) {
  if (!outage.fault) return;
  const reports::FaultAccount& fault = account.faults[*outage.fault];
  // A write that was sent just before a fault is the first that it hits.
  EXPECT_LE(outage.follows_end ? fault.to : fault.from, outage.from + 100ms) << outage.sentence();
}

// Returns the number of long gaps.
std::size_t compare_outages(std::uint64_t seed) {
  SCOPED_TRACE(seed);
  const SimResult result =
      run_simulation({.seed = seed,
                      .nodes = 3,
                      .own = {{"election_timeout", 700ms}, {"heartbeat", 70ms}},
                      .workload = "register",
                      .concurrency = 6,
                      .rate = 100,
                      .duration = workload,
                      .operation_timeout = seed % 2 == 0 ? 1s : 5s,
                      .nemesis = std::vector<std::string>{seed % 3 == 0 ? "kill" : "partition", "pause"},
                      .fault_interval = 3s});
  const reports::RunAccount account = reports::run_account(result.history);
  const std::string page = render_html({.history = &result.history, .verdict = result.verdict});
  const std::vector<Instant> successes = successful_writes(result.history);
  std::vector<Outage> outages = account.outages;
  std::erase_if(outages, [](const Outage& outage) { return outage.of_reads; });
  for (const Outage& outage : outages) {
    const auto next = std::ranges::upper_bound(successes, outage.from);
    EXPECT_TRUE(next == successes.end() || *next >= outage.end()) << outage.sentence();
    EXPECT_TRUE(page.contains(R"(<td class="num">)" + outage.length() + "</td>")) << outage.sentence();
    expect_true_cause(outage, account);
  }
  std::size_t gaps = 0;
  for (const auto [last, next] : successes | std::views::pairwise) {
    if (next - last < 900ms || next > Instant(workload) || successes.size() < 100) continue;
    if (!were_clients_asking(result.history, last, next)) continue;
    ++gaps;
    std::vector<Duration> lengths;
    for (const Outage& outage : outages) {
      if (outage.from >= last && outage.from < next) lengths.push_back(outage.lasted);
    }
    EXPECT_EQ(lengths.size(), 1U) << "the gap of " << faultline::to_text(next - last) << " at "
                                  << faultline::to_text(last.time_since_epoch());
    for (const Duration length : lengths)
      EXPECT_GE(length, next - last - 300ms) << faultline::to_text(last.time_since_epoch());
  }
  return gaps;
}

void compare_outages_of_seeds(std::uint64_t seeds) {
  std::size_t gaps = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) gaps += compare_outages(seed);
  EXPECT_GT(gaps, seeds / 10);
}

TEST(Outages, EachGapIsOnThePageOnceAndWhole) { compare_outages_of_seeds(20); }
TEST(Outages, EachGapIsOnThePageOnAThousandSeeds) { compare_outages_of_seeds(1000); }

}  // namespace
}  // namespace faultline::raft::sim
