#include "run_account.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <ranges>
#include <span>
#include <utility>

#include <faultline/system_event.hpp>

#include "fault_times.hpp"
#include "outage_causes.hpp"
#include "probed_waits.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

Instant time_of_event(const History& history, EventIndex event) {
  return event == none ? no_time : history.time(event);
}

std::vector<FaultAccount> timed_faults(const History& history) {
  std::vector<FaultAccount> faults;
  for (const FaultBand& band : fault_bands(history))
    faults.push_back({.band = band, .from = history.time(band.from), .to = time_of_event(history, band.to)});
  return faults;
}

// Whether another fault than `own` took a further node away for more than a moment of that time.
bool lacks_other_node(std::span<const FaultAccount> faults, const FaultAccount& own, Duration length) {
  constexpr Duration moment = std::chrono::milliseconds(100);
  const Instant until = own.from + length;
  return std::ranges::any_of(faults_begun_by(faults, until), [&](std::size_t index) {
    const FaultAccount& other = faults[index];
    const Instant end = other.to == no_time ? until : std::min(other.to, until);
    return takes_node_away(other.band) && between(std::max(other.from, own.from), end) > moment &&
           !std::ranges::includes(own.band.affected, other.band.affected);
  });
}

// --- outages ---

std::vector<Outage> outages_in(const RequestWaits& waits, bool of_reads, const OutageCauses& causes) {
  std::vector<Outage> outages;
  outages.reserve(waits.unusual.size());
  for (const RequestWait& wait : waits.unusual) outages.push_back(causes.explain(wait, of_reads));
  std::ranges::stable_sort(outages, std::greater(), &Outage::lasted);
  return outages;
}

void add_outages(RunAccount& account, const History& history, const RequestWaits& of_writes,
                 const RequestWaits& of_reads) {
  account.longest_write_wait = of_writes.longest;
  if (of_writes.unusual.empty() && of_reads.unusual.empty()) return;
  const OutageCauses causes(history, account);
  account.outages = outages_in(of_writes, false, causes);
  for (const Outage& outage : account.outages) {
    if (outage.fault && !account.faults[*outage.fault].write_outage)
      account.faults[*outage.fault].write_outage = outage;
  }
  std::ranges::move(outages_in(of_reads, true, causes), std::back_inserter(account.outages));
  // Of two that are about as long, that of writes comes first.
  std::ranges::stable_sort(account.outages, std::greater(),
                           [](const Outage& one) { return one.lasted / (one.of_reads ? 11 : 10); });
}

// --- the return of service ---

class SuccessfulWrites {
 public:
  SuccessfulWrites(const History& history, std::span<const OperationIndex> writes) {
    for (const OperationIndex write : writes) {
      const Instant sent = history.time(history.invoked(write));
      all_sent_.push_back(sent);
      if (history.outcome(write) == Outcome::ok && history.time(history.completed(write)) != no_time)
        writes_.push_back({sent, successes_.emplace_back(history.time(history.completed(write)))});
    }
    std::ranges::sort(successes_);
    for (std::size_t i = writes_.size(); i-- > 1;)
      writes_[i - 1].first_success = std::min(writes_[i - 1].first_success, writes_[i].first_success);
  }

  // Of the writes that were sent after that time; no_time if none succeeded.
  [[nodiscard]] Instant first_success_after(Instant time) const {
    const auto next = std::ranges::upper_bound(writes_, time, {}, &Write::sent);
    return next == writes_.end() ? no_time : next->first_success;
  }

  // Whenever the write was sent; Instant::max() if none succeeded.
  [[nodiscard]] Instant first_success_from(Instant time) const {
    const auto next = std::ranges::lower_bound(successes_, time);
    return next == successes_.end() ? Instant::max() : *next;
  }

  [[nodiscard]] Instant first_sent_after(Instant time) const {
    const auto next = std::ranges::upper_bound(all_sent_, time);
    return next == all_sent_.end() ? no_time : *next;
  }

  // A fault takes effect at some time between its invocation and its completion, and writes succeed until then. So this
  // is the longest time from a moment between those two to the success of a write that was sent after it. No wait
  // counts beyond `served`.
  [[nodiscard]] std::optional<Duration> longest_wait_from(Instant first, Instant last, Instant served) const {
    std::optional<Duration> longest;
    const auto consider = [&](Instant moment) {
      if (const Instant success = first_success_after(moment); success != no_time)
        longest = std::max(longest.value_or(Duration()), between(moment, std::min(success, served)));
    };
    consider(first);
    auto write = std::ranges::upper_bound(writes_, first, {}, &Write::sent);
    for (; write != writes_.end() && write->sent <= last; ++write) consider(write->sent);
    return longest;
  }

 private:
  struct Write {
    Instant sent;
    Instant first_success;  // of this write or a later one
  };
  std::vector<Write> writes_;
  std::vector<Instant> all_sent_, successes_;
};

// A proxy or a remote node may let a write through just after a fault is reported as done.
Instant settled(Instant applied) {
  constexpr Duration settling = std::chrono::milliseconds(100);
  return std::min(applied, Instant::max() - settling) + settling;
}

// The fault that keeps the leader from the majority that a note names. Without roles, it is the last that hit another
// node.
std::optional<std::size_t> fault_behind(std::span<const FaultAccount> faults, const SystemEvent& failover) {
  const auto is_outside = [&](const std::string& node) { return std::ranges::count(failover.nodes, node) == 0; };
  std::optional<std::size_t> likeliest;
  for (const std::size_t index : faults_begun_by(faults, failover.time)) {
    const FaultAccount& fault = faults[index];
    if (!is_in_force(fault, failover.time) || std::ranges::none_of(fault.band.affected, is_outside)) continue;
    if (fault.band.hits_leader) return index;
    if (!likeliest) likeliest = index;
  }
  return likeliest;
}

// A leader that is paused, and then cut off before it resumes, has been away since the pause.
std::size_t first_fault_of_absence(std::span<const FaultAccount> faults, std::size_t last,
                                   const SuccessfulWrites& writes) {
  std::size_t first = last;
  for (const std::size_t index : faults_begun_by(faults.first(last), faults[last].from)) {
    const FaultAccount &earlier = faults[index], &later = faults[first];
    const auto is_shared = [&](const std::string& node) { return later.band.affected.contains(node); };
    if (takes_node_away(earlier.band) && is_in_force(earlier, later.from) &&
        std::ranges::any_of(earlier.band.affected, is_shared) &&
        writes.first_success_after(settled(earlier.from)) > later.from)
      first = index;
  }
  return first;
}

// A test may let the cluster elect a leader in peace, and write only later. The time of that write says little.
bool were_clients_waiting(const RequestWaits& waits, Instant from, Duration length) {
  if (length <= longest_silence) return true;
  const auto first = std::ranges::upper_bound(waits.unusual, from, {}, &RequestWait::end);
  return first != waits.unusual.end() && between(from, first->from) < length;
}

// The fault that kept the former leader away while its successor took over.
std::optional<std::size_t> fault_between(std::span<const FaultAccount> faults, const Leadership& former,
                                         const Leadership& next, const SuccessfulWrites& writes) {
  // The members of a deployment are sampled seldom, so their writes may show a successor first.
  constexpr Duration longest_sampling = std::chrono::seconds(3);
  std::optional<std::size_t> likeliest;
  for (const std::size_t index : faults_begun_by(faults, next.from)) {
    const FaultAccount& fault = faults[index];
    const FaultBand& band = fault.band;
    const bool is_handover = band.kind == FaultKind::action || band.kind == FaultKind::membership;
    if (!can_stop_service(band) || is_handover || !band.affected.contains(former.node) || former.node == next.node)
      continue;
    const bool separates_them = takes_node_away(band) && !band.affected.contains(next.node);
    const bool was_seen_late =
        separates_them && fault.to != no_time && fault.from > former.from &&
        between(fault.to, next.from) < longest_sampling &&
        writes.first_success_after(settled(fault.from + between(fault.from, fault.to) / 2)) < fault.to;
    if (!is_in_force(fault, next.from) && !was_seen_late) continue;
    if (separates_them) return index;
    if (!likeliest) likeliest = index;
  }
  return likeliest;
}

// Whether it served just before the probe saw it, while its predecessor was away.
bool has_served_unseen(const FaultAccount& fault, const Leadership& next, const History& history,
                       const SuccessfulWrites& writes) {
  const Instant success = writes.first_success_after(settled(history.time(fault.band.applied)));
  return takes_node_away(fault.band) && success != no_time && success < next.from &&
         between(success, next.from) < std::chrono::seconds(1);
}

// If a new leader is itself taken away before its first write, the rest of the wait is not part of its failover.
Instant until_taken_away(std::span<const FaultAccount> faults, const Leadership& leader, Instant served) {
  for (const std::size_t index : faults_begun_by(faults, served)) {
    const FaultAccount& fault = faults[index];
    if (fault.from > leader.from && takes_node_away(fault.band) && fault.band.affected.contains(leader.node))
      served = fault.from;
  }
  return served;
}

void add_failovers(RunAccount& account, const History& history, const SuccessfulWrites& writes,
                   const RequestWaits& waits) {
  const auto add = [&](std::optional<std::size_t> last, Instant elected, Instant served) {
    constexpr Duration interruption = std::chrono::milliseconds(300);
    if (!last) return;
    FaultAccount& fault = account.faults[first_fault_of_absence(account.faults, *last, writes)];
    // A leader that keeps some of its links may serve for a while yet.
    const auto took =
        writes.longest_wait_from(fault.from, std::max(settled(history.time(fault.band.applied)), elected), served);
    // Without roles, a run takes the loss of each node in turn for the loss of the leader. But a system that has outages
    // may have elected another leader in one of them.
    const bool may_have_kept_leader = account.leaders.empty() && !waits.unusual.empty() && took < interruption;
    const bool is_timed = took && were_clients_waiting(waits, fault.from, *took);
    const bool lacked_other_node = took && lacks_other_node(account.faults, fault, *took);
    // A successor that keeps the clients waiting until the fault is undone has not taken over.
    const Instant undone = account.faults[*last].to;
    const bool needed_healing = is_timed && !lacked_other_node && undone != no_time && fault.from + *took > undone &&
                                elected > fault.from && between(elected, undone) > longest_silence;
    if (may_have_kept_leader || needed_healing || std::exchange(fault.has_failed_over, true)) return;
    if (is_timed) fault.failover = took;
  };
  const std::vector<Leadership>& leaders = account.leaders;
  if (!leaders.empty() && std::ranges::count(leaders, "", &Leadership::node) == 0) {
    for (std::size_t i = 1, former = 0; i < leaders.size(); ++i) {
      auto fault = fault_between(account.faults, leaders[former], leaders[i], writes);
      if (!fault) fault = fault_between(account.faults, leaders[i - 1], leaders[i], writes);
      // A leader that has not served before the next one has not taken over.
      const Instant served = writes.first_success_from(leaders[i].from);
      const bool has_served = served < (i + 1 < leaders.size() ? leaders[i + 1].from : Instant::max());
      if (!has_served && !(fault && has_served_unseen(account.faults[*fault], leaders[i], history, writes))) continue;
      former = i;
      add(fault, leaders[i].from, has_served ? until_taken_away(account.faults, leaders[i], served) : leaders[i].from);
    }
    return;
  }
  // Without the leaders' names, only the run's notes say when a majority was on its own.
  for (const SystemEvent& wait : system_events(history, SystemEvent::Kind::expectation)) {
    if (wait.what == "failover" && wait.result == WaitResult::met)
      add(fault_behind(account.faults, wait), Instant(), Instant::max());
  }
}

void add_recoveries(RunAccount& account, const History& history, const SuccessfulWrites& writes) {
  std::map<Instant, const Outage*> setbacks;
  for (const Outage& outage : account.outages) {
    if (!outage.of_reads && outage.follows_end) setbacks[outage.from] = &outage;
  }
  EventIndex healed = 0, undone = 0;
  const auto add = [&](Instant next_fault) {
    if (healed == 0 || healed == none || history.time(healed) == no_time) return;
    Recovery& recovery = account.recoveries.emplace_back(Recovery{history.time(healed)});
    const Instant success = writes.first_success_after(recovery.healed);
    if (success == no_time || success > next_fault) return;
    const Instant asked = writes.first_sent_after(recovery.healed);
    recovery.took = between(between(recovery.healed, asked) > longest_silence ? asked : recovery.healed, success);
    // A cluster may serve for a moment, and stop when the node that returns reconnects.
    for (const auto& [from, outage] : std::ranges::subrange(setbacks.lower_bound(recovery.healed), setbacks.end())) {
      if (from > next_fault) break;
      recovery.took = std::max(*recovery.took, between(recovery.healed, std::min(outage->end(), next_fault)));
      recovery.is_cut_short = outage->is_cut_short || outage->end() > next_fault;
    }
  };
  for (const FaultAccount& fault : account.faults) {
    if (fault.band.kind == FaultKind::mark || fault.band.kind == FaultKind::load) continue;
    if (fault.band.from > healed) add(fault.from);
    healed = std::max(healed, fault.band.to);
    undone = std::max(undone, fault.band.undone_at);
  }
  if (healed == 0 || healed == none || history.time(healed) == no_time) return;
  const auto lasts_until_healing = [&](const Outage& outage) {
    return outage.is_cut_short && between(outage.end(), history.time(healed)) < longest_silence;
  };
  if (std::ranges::any_of(account.outages, lasts_until_healing) && time_of_event(history, undone) != no_time)
    account.unserved_healing = between(history.time(healed), history.time(undone));
  // After the last healing, the clients only read. The probes of the recovery check are not in the history.
  if (writes.first_sent_after(history.time(healed)) != no_time) add(Instant::max());
}

// --- leaders ---

void add_leaders(RunAccount& account, const History& history) {
  account.leaders = leaderships(history);
  std::vector<Leadership>& leaders = account.leaders;
  for (FaultAccount& fault : account.faults) {
    const auto next = std::ranges::upper_bound(leaders, fault.from, {}, &Leadership::from);
    if (next == leaders.begin() || fault.from == no_time) continue;
    fault.has_changed_leader = next != leaders.end() && is_in_force(fault, next->from);
    Leadership& current = *std::prev(next);
    const bool still_leads = current.to == no_time || current.to > fault.from;
    if (fault.band.kind == FaultKind::kill && still_leads && fault.band.affected.contains(current.node))
      current.to = fault.from;
  }
}

}  // namespace

std::string Outage::length() const { return (is_cut_short ? "at least " : "") + to_text(lasted); }

std::string Outage::sentence() const {
  const std::string text = fmt::format("No {} succeeded for {}", of_reads ? "read" : "write", length());
  if (fault) return fmt::format("{} after {}{}{}.", text, cause, others.empty() ? "" : ", while ", others);
  return fmt::format("{}{}.{}", text, has_election ? " during an election" : "",
                     others.empty() ? "" : " Its cause is not known; before it, " + others + ".");
}

const Outage* RunAccount::write_outage_during(Instant from, Duration length) const {
  const auto found = std::ranges::find_if(outages, [&](const Outage& outage) {
    return !outage.of_reads && from < outage.end() && between(from, outage.from) <= length;
  });
  return found == outages.end() ? nullptr : &*found;
}

RunAccount run_account(const History& history) {
  RunAccount account{.faults = timed_faults(history)};
  add_leaders(account, history);
  if (!history.has_times()) return account;
  const Requests requests = requests_in(history);
  auto [of_reads, of_writes] = waits_by_kind(history, requests);
  of_writes = with_probed_time(history, std::move(of_writes));
  add_outages(account, history, of_writes, of_reads);
  if (account.faults.empty()) return account;
  const SuccessfulWrites writes(history, requests.writes);
  add_failovers(account, history, writes, of_writes);
  add_recoveries(account, history, writes);
  return account;
}

std::map<std::string, std::vector<Outage>> outages_by_node(const History& history) {
  std::map<std::string, std::vector<OperationIndex>> writes;
  for (const OperationIndex write : requests_in(history).writes) writes[node_text(history, write)].push_back(write);
  writes.erase("");
  const RunAccount account{.leaders = sampled_leaderships(history), .faults = timed_faults(history)};
  const OutageCauses causes(history, account);
  std::map<std::string, std::vector<Outage>> by_node;
  for (const auto& [node, own] : writes) {
    std::vector<Outage> outages =
        outages_in(with_probed_time(history, waits_of(history, own, std::chrono::seconds(1))), false, causes);
    if (!outages.empty()) by_node[node] = std::move(outages);
  }
  return by_node;
}

}  // namespace faultline::reports
