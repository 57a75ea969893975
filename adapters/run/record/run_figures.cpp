#include "run_figures.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace faultline::runner {
namespace {

// A longer time that had counted against the limit would be a finding.
constexpr const char* beyond_limit = "including time that did not count against the limit";

// Each failover is counted and timed. The row passes only if it has a limit, and one of them is known to have kept it.
void add_failovers(Property& property, const reports::RunAccount& account, const std::vector<SystemEvent>& waits) {
  bool has_kept_limit = std::ranges::count(waits, WaitResult::met, &SystemEvent::result) > 0;
  // Rows of 0.6.0 and earlier have no limit, but one that has passed has waits with it.
  if (property.limit == Duration() && property.count > 0 && has_kept_limit)
    property.limit = std::ranges::max(waits, {}, &SystemEvent::limit).limit;
  property.count = property.attempts = 0;
  property.slowest = {};
  property.evidence.clear();
  const reports::FaultAccount* slowest = nullptr;
  for (const reports::FaultAccount& fault : account.faults) {
    if (!fault.has_failed_over) continue;
    ++property.attempts;
    has_kept_limit = has_kept_limit || (fault.failover && fault.failover <= property.limit);
    if (slowest == nullptr || fault.failover > slowest->failover) slowest = &fault;
  }
  if (slowest != nullptr) property.slowest = slowest->failover.value_or(Duration());
  if (property.limit == Duration()) return;
  if (slowest == nullptr) {
    property.lack =
        account.leader_changes() > 0 ? "no new leader served while a fault held the former one" : no_failover_seen;
  } else if (!has_kept_limit) {
    property.lack = "the limit did not apply under these faults";
  } else {
    property.count = property.attempts;
    if (property.slowest > property.limit) property.evidence = beyond_limit;
    if (slowest->lacked_other_node) property.evidence = "including time in which another node was away";
  }
}

// In place, each fault meets a healthy cluster, so no earlier fault excuses a slow failover. It still proves nothing
// against the majority if the clients were waiting for the former leader, or if Faultline itself did not run.
void doubt_slow_failover(Property& property, const reports::RunAccount& account) {
  Duration slowest{};
  for (const reports::FaultAccount& fault : account.faults) {
    const FaultKind kind = fault.band.kind;
    const bool takes_node_away = kind == FaultKind::partition || kind == FaultKind::kill || kind == FaultKind::pause;
    if (fault.has_failed_over && takes_node_away && !fault.lacked_other_node)
      slowest = std::max(slowest, fault.failover.value_or(Duration()));
  }
  if (property.limit == Duration() || slowest <= property.limit || !property.doubt.empty()) return;
  property.doubt = fmt::format(
      "the clients waited {} for a failover, but it is not proved that the majority was the slow part; raise --rate "
      "and --concurrency, or use --max-outage, which counts any wait",
      to_text(slowest));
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
  property.slowest = account.unserved_healing + final_check->waited;
  for (const reports::Recovery& recovery : account.recoveries) {
    ++property.attempts;
    if (recovery.took) ++property.count;
    property.slowest = std::max(property.slowest, recovery.took.value_or(Duration()));
  }
  // One node may take longer than the cluster, and the probes of the last check are not in the history.
  for (const SystemEvent& wait : waits) {
    if (wait.result == WaitResult::met) property.slowest = std::max(property.slowest, wait.waited);
  }
  const bool is_over_limit = property.slowest > final_check->limit;
  property.evidence = is_over_limit ? beyond_limit : "";
}

void add_longest_outage(Property& property, const reports::RunAccount& account, const std::vector<SystemEvent>& waits) {
  property.slowest = account.longest_write_wait.lasted;
  for (const SystemEvent& wait : waits) {
    // Its finding has this figure, which includes the probes of the recovery check.
    if (wait.result != WaitResult::met) property.slowest = wait.waited;
    if (wait.result != WaitResult::met) continue;
    property.evidence = wait.detail;
    // The time in which Faultline did not run is not held against the cluster, but neither does it speak for it.
    if (property.slowest > wait.limit && property.doubt.empty())
      property.doubt = "an outage may have been longer than the limit; run again on a machine with less load";
  }
}

}  // namespace

void add_figures(std::vector<Property>& properties, const History& history, const reports::RunAccount& account) {
  std::map<std::string, std::vector<SystemEvent>> waits;
  for (SystemEvent& wait : system_events(history, SystemEvent::Kind::expectation))
    waits[wait.what].push_back(std::move(wait));
  const bool is_in_place = std::ranges::count(properties, "healed", &Property::id) > 0;
  for (Property& property : properties) {
    const std::string& id = property.id;
    if (id == "failover") add_failovers(property, account, waits[id]);
    if (id == "failover" && is_in_place) doubt_slow_failover(property, account);
    if (id == "recovery") add_recoveries(property, account, waits[id]);
    if (id == "outage") add_longest_outage(property, account, waits[id]);
  }
}

}  // namespace faultline::runner
