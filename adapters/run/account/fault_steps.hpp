// The steps of a finding's account that tell what its faults did. Pure.
#pragma once

#include <faultline/account.hpp>
#include <faultline/history.hpp>

namespace faultline::runner {

// Of the faults that began between these times, in no order. A fault that did nothing has none.
std::vector<FindingAccount::Step> fault_steps(const History& history, Instant begin, Instant end);

// Of the crash points that began before `begin` and had not ended by then.
std::vector<FindingAccount::Step> pending_crash_steps(const History& history, Instant begin, Instant end);

// Returns the power losses of these nodes until then, in order. Of many it keeps the last, but rather those that undid a
// file than a write, and rather those than none.
std::vector<FindingAccount::Step> power_loss_steps(const History& history, const std::vector<std::string>& nodes,
                                                   Instant end);

struct LastEpisode {
  Instant began = Instant::min();
  std::string text = {};  // empty in a run without episodes
};
// Returns the last episode that had injected a fault by then.
LastEpisode last_episode_before(const History& history, Instant end);

}  // namespace faultline::runner
