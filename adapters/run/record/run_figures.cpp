#include "run_figures.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "reports/run/fault_times.hpp"

namespace faultline::runner {
namespace {

using reports::FaultAccount;
using Waits = std::vector<SystemEvent>;

// Counts one time of a row that has a limit. A time beyond the limit is no evidence for it, so it is only an attempt.
void add_time(Property& property, Duration time, bool is_cut_short = false) {
  ++property.attempts;
  if (time > property.limit) return;
  if (!is_cut_short) ++property.count;
  if (time <= property.slowest) return;
  property.slowest = time;
  property.is_slowest_cut_short = is_cut_short;
}

// Whether the majority had more to cope with than the clean loss of its leader. REQUIRES: the failover has a time.
bool was_disturbed(const FaultAccount& own, Duration limit, const reports::RunAccount& account,
                   const History& history) {
  const bool is_clean_cut = own.band.kind != FaultKind::partition || own.band.cut == reports::Cut::both_ways;
  if (!reports::takes_node_away(own.band) || !is_clean_cut) return true;
  const Instant end = own.from + own.failover.value_or(Duration());
  const auto interferes = [&](std::size_t index) {
    const FaultAccount& other = account.faults[index];
    const bool hits_only_former_leader =
        !other.band.affected.empty() && std::ranges::includes(own.band.affected, other.band.affected);
    const bool has_ended = other.to != no_time && other.to < own.from;
    return reports::can_delay(other.band) && !has_ended &&
           (!hits_only_former_leader || other.band.kind == FaultKind::membership);
  };
  // The former leader was back before the limit had passed, so the majority was not on its own for long enough.
  const bool was_undone = own.to != no_time && reports::between(own.from, own.to) <= limit;
  const auto is_failure = [&](const SystemEvent& event) {
    return event.time < end && (event.is_finding() || !event.excuse.empty());
  };
  return was_undone || std::ranges::any_of(reports::faults_begun_by(account.faults, end), interferes) ||
         std::ranges::any_of(system_events(history), is_failure);
}

// Whether the run has seen this failover outlast the limit, and has allowed for that: the nodes were still recovering
// from an earlier fault, or Faultline itself did not run.
bool was_allowed_for(const FaultAccount& fault, const Waits& waits) {
  return std::ranges::any_of(waits, [&](const SystemEvent& wait) {
    const bool overlaps =
        wait.time < fault.from + fault.failover.value_or(Duration()) && wait.time + wait.waited > fault.from;
    return overlaps && (wait.result == WaitResult::not_owed || wait.waited > wait.limit);
  });
}

// The row passes only if it has a limit, and a failover is known to have kept it. One that has not kept it, although
// nothing explains the delay, leaves the row in doubt. In place, each fault meets a healthy cluster, so no allowance counts.
void add_failovers(Property& property, const reports::RunAccount& account, const History& history, const Waits& waits,
                   bool is_in_place) {
  const bool has_met_limit = std::ranges::contains(waits, WaitResult::met, &SystemEvent::result);
  // Rows of 0.6.0 and earlier have no limit, but one that has passed has waits with it.
  if (property.limit == Duration() && property.count > 0 && has_met_limit)
    property.limit = std::ranges::max(waits, {}, &SystemEvent::limit).limit;
  property.count = property.attempts = 0;
  property.slowest = {};
  Duration unexplained{};
  for (const FaultAccount& fault : account.faults) {
    if (!fault.has_failed_over) continue;
    const Duration took = fault.failover.value_or(Duration());
    if (property.limit == Duration() || (!fault.failover && !has_met_limit)) {
      ++property.attempts;
      property.slowest = std::max(property.slowest, took);
      continue;
    }
    add_time(property, took);
    if (took > property.limit && (is_in_place || !was_allowed_for(fault, waits)) &&
        !was_disturbed(fault, property.limit, account, history))
      unexplained = std::max(unexplained, took);
  }
  if (property.limit == Duration()) return;
  if (property.attempts > 0) {
    property.lack = "another fault or a busy machine may have delayed each failover";
  } else {
    property.lack =
        account.leader_changes() > 0 ? "no new leader served while a fault held the former one" : no_failover_seen;
  }
  if (unexplained == Duration() || !property.doubt.empty()) return;
  property.doubt = fmt::format(
      "the clients waited {} for a failover, but it is not proved that the majority was the slow part; raise --rate "
      "and --concurrency, or use --max-outage, which counts any wait",
      to_text(unexplained));
}

// The limit holds once the faults are undone, whereas these times include the undoing. So a longer one is no finding.
void add_recoveries(Property& property, const reports::RunAccount& account, const Waits& waits) {
  property.count = property.attempts = 0;
  property.slowest = {};
  // Only the check at the end names no nodes. Without it, the last fault may be the one that the cluster did not survive.
  const auto is_final_check = [](const SystemEvent& wait) {
    return wait.nodes.empty() && wait.result == WaitResult::met;
  };
  const auto final_check = std::find_if(waits.rbegin(), waits.rend(), is_final_check);
  if (final_check == waits.rend()) return;
  property.limit = final_check->limit;
  add_time(property, account.unserved_healing + final_check->waited);
  for (const reports::Recovery& recovery : account.recoveries)
    add_time(property, recovery.took.value_or(Duration()), !recovery.took || recovery.is_cut_short);
  // One node may take longer than the cluster, and the probes of the last check are not in the history.
  for (const SystemEvent& wait : waits) {
    if (wait.result != WaitResult::met || wait.waited <= property.slowest || wait.waited > property.limit) continue;
    property.slowest = wait.waited;
    property.is_slowest_cut_short = false;
  }
  if (property.count == 0) property.lack = "it served again, but a slow healing or a busy machine used up the limit";
}

void add_longest_outage(Property& property, const reports::RunAccount& account, const Waits& waits) {
  property.slowest = account.longest_write_wait.lasted;
  for (const SystemEvent& wait : waits) {
    property.limit = wait.limit;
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
  std::map<std::string, Waits> waits;
  for (SystemEvent& wait : system_events(history, SystemEvent::Kind::expectation))
    waits[wait.what].push_back(std::move(wait));
  const bool is_in_place = std::ranges::count(properties, "healed", &Property::id) > 0;
  for (Property& property : properties) {
    const std::string& id = property.id;
    if (id == "failover" || id == "recovery") property.evidence.clear();  // Earlier versions stored a remark there.
    if (id == "failover") add_failovers(property, account, history, waits[id], is_in_place);
    if (id == "recovery") add_recoveries(property, account, waits[id]);
    if (id == "outage") add_longest_outage(property, account, waits[id]);
  }
}

}  // namespace faultline::runner
