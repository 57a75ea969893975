// What the account of a finding says about the test of the Raft suite during which it appeared.
#pragma once

#include <faultline/account.hpp>
#include <faultline/history.hpp>

#include <optional>

namespace faultline::runner {

struct PlayedTest {
  std::vector<FindingAccount::Step> steps;  // never empty
  FindingAccount::Clue about;               // its rule, with advice if the harm followed its decisive step
};

// Returns the last test that had taken a step by `end`, unless another kind of episode has followed it.
std::optional<PlayedTest> last_test_before(const History& history, Instant end);

}  // namespace faultline::runner
