// The tests in which the clocks of the nodes are wrong.
//
// A wall clock may step at any time, as when NTP corrects it or a virtual machine resumes. A monotonic clock only drifts,
// and a lease may assume that it drifts little.
#include "topics.hpp"

namespace faultline::suite {
namespace {

constexpr Duration one_hour = std::chrono::hours(1), one_day = std::chrono::hours(24);

void election_after_step(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  const bool is_corrected = t.has("corrected"), hears_heartbeats = t.has("step-first");
  t.prepare_clocks({a, b});
  // Otherwise the next heartbeat would set the timers by the new time.
  if (!is_corrected && !hears_heartbeats) t.silence();
  if (t.decisive(Fact::clock_skewed)) {
    t.step_wall_clocks({a, b}, is_corrected ? one_hour : -one_hour);
    t.confirm_skews();
  }
  if (is_corrected || hears_heartbeats) t.wait(1);
  // A step ahead may cause an election.
  const Node lost = is_corrected ? t.carry_on(t.all()) : leader;
  if (is_corrected) {
    t.silence();
    t.correct_clocks();
  }
  t.decisive(Fact::majority_committed);
  t.require_progress_without(lost);
}

void lease_after_step(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  const bool steps_first = t.has("step-first");
  t.forbid_wall_clock_lease();
  t.prepare_clocks({old});
  t.write(old);
  t.read_keys(old);  // Some leases begin with a read.
  if (steps_first) t.hide_later_terms(old, 0);
  if (!steps_first) t.talk({a, b});
  if (t.decisive(Fact::clock_skewed)) t.step_wall_clocks({old}, -one_hour);
  t.confirm_skews();
  if (steps_first) t.wait(0.4);
  if (t.has("pause")) t.pause(old);  // Many a leader steps down before the others have elected a new one.
  t.carry_on({a, b});
  t.decisive(Fact::read_at_deposed_leader);
  t.read(old);
  if (t.has("pause")) {
    t.start(old);
    t.read(old);
  }
  t.wait(0.2);
  t.correct_clocks();
}

void read_with_slow_clock(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  const bool freezes = t.has("frozen");
  t.prepare_clocks({old});
  t.write(old);
  t.read_keys(old);
  t.talk({a, b});
  if (t.decisive(Fact::clock_skewed)) t.slow_clock(old, freezes);
  t.confirm_skews();
  t.carry_on({a, b});
  t.decisive(Fact::read_arrived);
  t.read_under_drift(old);
  t.wait(0.2);
}

// No clock steps ahead, because its correction could leave a timer stuck. That is the matter of another test.
void agreement_under_skew(Scenario& t) {
  const auto [first, a, b] = t.cluster();
  const bool keeps_leader = t.has("same-leader");
  t.write_each_kind(first);
  if (t.decisive(Fact::clock_skewed)) {
    t.step_wall_clocks({keeps_leader ? first : a}, -one_hour);
    if (!keeps_leader) t.step_wall_clocks({b}, -2 * one_hour);
    t.confirm_skews();
  }
  for (const Node& node : keeps_leader ? Group{first} : Group{first, b, a}) {
    const Node leader = t.lead_and_read(node);
    t.overwrite_keys(leader);
    t.write(leader, 3);
    t.read_keys(leader);
  }
}

void restart_in_the_past(Scenario& t) {
  const auto [node, partner, lagging] = t.cluster();
  const bool takes_snapshots = t.has("snapshot");
  t.write(node, 3);
  if (takes_snapshots) t.write_for_snapshot(node, {node});
  if (t.decisive(Fact::clock_skewed)) {
    t.step_wall_clocks({node}, -one_day);
    t.confirm_skews();
  }
  t.decisive(Fact::restarted);
  t.restart_under_skew(node);
  const Node leader = t.lead_and_read(node);
  t.talk({node, partner});
  t.overwrite_keys(leader);
  t.write(leader, 3);
  if (takes_snapshots) {
    t.write_for_snapshot(leader, {node});
    t.rely_on_sent_snapshots();
  }
  t.silence();
  t.restart_under_skew(node);
  // The partner would give it back whatever it has lost.
  t.read_keys(t.carry_on({node, lagging}));
  t.correct_clocks();
}

}  // namespace

Topic clock_tests() {
  const std::vector<Test> tests{
      {.name = "clock-election",
       .title = "A step back of the clock does not stop elections",
       .failure = {"No leader was elected after the wall clock had stepped back", no_recovery()},
       .story = "The followers' wall clocks step back by an hour, and the leader is lost.",
       .source = "Raft paper, section 5.6",
       .advice = "Look at whether the election timer, or other code that expects time to advance, uses the wall "
                 "clock. It needs a monotonic clock.",
       .variants = {"plain", "step-first", "corrected"},
       .script = election_after_step,
       .harms = stalls(),
       .relies_on = {"failover"},
       .minor_variants = {"step-first"}},  // The next heartbeat sets the timers by the new time.
      {.name = "clock-lease",
       .title = "A step back of the clock extends no lease",
       .failure = {"A deposed leader served a stale read after its wall clock had stepped back", stale_reads()},
       .story = "A leader is cut off, and its wall clock steps back by an hour. It is asked for a write of its "
                "successor.",
       .source = "Ongaro's thesis, section 6.4.1",
       .advice = "Look at whether the lease uses the wall clock. It needs a monotonic clock.",
       .variants = {"plain", "pause", "step-first"},
       .script = lease_after_step,
       .harms = {Harm::wrong_data},
       .relies_on = {"old-leader-read"},
       .minor_variants = {"step-first"},  // The next heartbeat renews the lease by the new time.
       .special_case_of = "current-reads"},
      {.name = "slow-clock",
       .title = "Reads tolerate a slow clock, as far as promised",
       .failure = {"A deposed leader with a slow clock served a stale read", stale_reads()},
       .story = "A leader is cut off, and its clock runs slow or stands still. It is asked for a write of its "
                "successor.",
       .source = "Ongaro's thesis, section 6.4.1",
       .advice = "Look at whether the leader trusts a timer instead of asking a majority, and at whether its lease "
                 "allows for the drift.",
       .variants = {"plain", "frozen"},
       .script = read_with_slow_clock,
       .harms = {Harm::wrong_data},
       .relies_on = {"old-leader-read", "clock-lease"}},
      {.name = "clock-agreement",
       .title = "Replicas agree whatever their clocks",
       .failure = {"Data was wrong after nodes with different clocks had led", wrong_data()},
       .story = "The nodes' wall clocks are an hour apart. Each node leads in turn, and overwrites the same keys.",
       .source = "Raft paper, section 2",
       .advice = "Look at whether the state machine reads the clock, and at timestamps that order or identify writes.",
       .variants = {"plain", "same-leader"},
       .script = agreement_under_skew,
       .harms = {Harm::wrong_data, Harm::crash}},
      {.name = "clock-restart",
       .title = "A restart in the past loses nothing",
       .failure = {"Data was wrong after a node had restarted with its clock a day back", wrong_data()},
       .story = "A node restarts with its wall clock a day back. Unless it refuses to start, it leads, takes a "
                "snapshot, and restarts again.",
       .source = "Raft paper, section 2",
       .advice = "Look at file names and request ids that are made from the time.",
       .variants = {"snapshot", "plain"},
       .script = restart_in_the_past,
       .harms = {Harm::wrong_data, Harm::crash, Harm::lag, Harm::lost_term, Harm::two_leaders}},
  };
  return {"Clocks", tests};
}

}  // namespace faultline::suite
