// What the account of a finding says about the test of the Raft suite during which it appeared.
#pragma once

#include <faultline/account.hpp>
#include <faultline/history.hpp>

#include <optional>

namespace faultline::runner {

struct PlayedTest {
  std::vector<FindingAccount::Step> steps;  // never empty
  FindingAccount::Clue about;               // its rule, source and advice
  bool has_only_failed_restart = false;     // Its own audit had passed, so `about` points at durability instead.
};

// Returns the last test that had taken a step by `end`, unless another kind of episode has followed it.
std::optional<PlayedTest> last_test_before(const History& history, Instant end);

}  // namespace faultline::runner
