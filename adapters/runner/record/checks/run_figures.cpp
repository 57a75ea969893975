#include "run_figures.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "reports/words.hpp"

namespace faultline::runner {
namespace {

// A time above the limit was excused, or there would be a finding. It is reported, but is no evidence for the claim.
void add_time(Property& property, std::optional<Duration> took, Duration limit) {
  ++property.attempts;
  if (!took) return;
  property.slowest = std::max(property.slowest, *took);
  if (*took <= limit) ++property.count;
}

// The run has noted why it did not count a change of leader. Runs of 0.5.0 and earlier have no such note.
std::string why_no_failover(const reports::RunAccount& account, const std::vector<SystemEvent>& waits) {
  const auto is_reason = [](const SystemEvent& wait) {
    return wait.result == WaitResult::not_owed && wait.nodes.empty();
  };
  const auto reason = std::ranges::find_if(waits, is_reason);
  const std::size_t changes = account.leader_changes();
  return fmt::format("the leader changed {}, but the limit did not apply{}",
                     changes == 1 ? "once" : reports::counted(changes, "time"),
                     reason == waits.end() ? "" : ": " + reason->detail);
}

void add_failovers(Property& property, const reports::RunAccount& account, const std::vector<SystemEvent>& waits) {
  // Any other reason, such as the lack of a limit, holds whatever has happened.
  if (property.count == 0 && property.lack != no_failover_seen) return;
  Duration limit{};
  for (const SystemEvent& wait : waits) limit = std::max(limit, wait.limit);
  property.count = 0;
  property.slowest = {};
  property.attempts =
      static_cast<std::uint64_t>(std::ranges::count(waits, WaitResult::not_observable, &SystemEvent::result));
  for (const reports::FaultAccount& fault : account.faults) {
    if (fault.has_failed_over) add_time(property, fault.failover.value_or(Duration()), limit);
  }
  if (property.count > 0) return;
  property.lack = account.leader_changes() > 0 ? why_no_failover(account, waits) : no_failover_seen;
  if (property.slowest > limit)
    property.lack = fmt::format("it took {}, while the limit was suspended", to_text(property.slowest));
}

void add_recoveries(Property& property, const reports::RunAccount& account, const std::vector<SystemEvent>& waits) {
  property.count = property.attempts = 0;
  property.slowest = {};
  // Only the check at the end names no nodes. Without it, the last fault may be the one that the cluster did not survive.
  const auto is_final_check = [](const SystemEvent& wait) {
    return wait.nodes.empty() && wait.result == WaitResult::met;
  };
  const auto final_check = std::find_if(waits.rbegin(), waits.rend(), is_final_check);
  if (final_check == waits.rend()) return;
  property.count = property.attempts = 1;
  for (const reports::Recovery& recovery : account.recoveries) add_time(property, recovery.took, final_check->limit);
  // One node may take longer than the cluster, and the probes of the last check are not in the history.
  for (const SystemEvent& wait : waits) {
    if (wait.result == WaitResult::met) property.slowest = std::max(property.slowest, wait.waited);
  }
}

void add_longest_outage(Property& property, const reports::RunAccount& account, const std::vector<SystemEvent>& waits) {
  property.slowest = account.longest_write_wait.lasted;
  for (const SystemEvent& wait : waits) {
    // Its finding has this figure, which includes the probes of the recovery check.
    if (wait.result != WaitResult::met) property.slowest = wait.waited;
    if (wait.result == WaitResult::met) property.evidence = wait.detail;
  }
}

}  // namespace

void add_figures(std::vector<Property>& properties, const History& history, const reports::RunAccount& account) {
  std::map<std::string, std::vector<SystemEvent>> waits;
  for (SystemEvent& wait : system_events(history, SystemEvent::Kind::expectation))
    waits[wait.what].push_back(std::move(wait));
  for (Property& property : properties) {
    const std::string& id = property.id;
    if (id == "failover") add_failovers(property, account, waits[id]);
    if (id == "recovery") add_recoveries(property, account, waits[id]);
    if (id == "outage") add_longest_outage(property, account, waits[id]);
  }
}

}  // namespace faultline::runner
