#include "adapters/features/campaign/triage/replay.hpp"

#include <gtest/gtest.h>

namespace faultline::triage {
namespace {

RunOutcome run_with_crash(const std::string& cause) {
  Finding crash{.detector = "crashed", .sentence = cause, .signature = cause};
  crash.cause = cause;
  return {.findings = {crash}, .directory = "run"};
}

class WatchedReplay : public testing::Test {
 protected:
  // A try after the last of `outcomes` breaks.
  Replay replay(const std::vector<RunOutcome>& outcomes, std::size_t most_tries) {
    cli::Request online;
    online.online.set(true);
    Replay result({.run = online, .findings = recurred.findings}, most_tries);
    result.run([&](const Reproducer& next, const ReportOutcome& report) {
      kept_going.push_back(next.run.keep_going());
      if (kept_going.size() <= outcomes.size()) report(outcomes[kept_going.size() - 1]);
    });
    return result;
  }

  const RunOutcome missed{.directory = "run"}, recurred = run_with_crash("a hole in the log");
  std::vector<bool> kept_going;  // for each try
};

TEST_F(WatchedReplay, EndsWhenTheFindingRecurs) {
  const Recurrence rate = replay({missed, missed, recurred, recurred}, 9).rate();
  EXPECT_EQ(rate.replays, 3U);
  EXPECT_EQ(rate.recurred, 1U);
}

TEST_F(WatchedReplay, EndsWhenItsTriesAreUsed) { EXPECT_EQ(replay({missed, missed, recurred}, 2).tries(), 2U); }

TEST_F(WatchedReplay, EndsAtATryThatBreaks) {
  EXPECT_EQ(replay({missed}, 9).tries(), 1U);
  EXPECT_EQ(kept_going.size(), 2U);
}

TEST_F(WatchedReplay, ATryThatStoppedAtAnotherFindingIsNoMissAndTheNextGoesToItsEnd) {
  EXPECT_EQ(replay({run_with_crash("double free"), recurred}, 9).rate().replays, 1U);
  EXPECT_EQ(kept_going, (std::vector{false, true}));
}

TEST(Recurrences, IncludeAnotherCauseThatBreaksTheSamePropertyUnlessItIsTolerated) {
  const Finding lost{.detector = "lost-write", .cause = "lost-write: amnesia"};
  const Finding stale{.detector = "stale-read", .cause = "new-leader"};
  const Finding stall{.detector = "stalled", .signature = "writes", .cause = "stalled: no leader"};
  Reproducer reproducer{.findings = {lost}};
  reproducer.add_companion(stale);
  EXPECT_TRUE(reproducer.is_shown_by({stale}));
  EXPECT_FALSE(reproducer.is_shown_by({stall}));
  const std::vector both{stale, lost};
  EXPECT_EQ(reproducer.recurrence_in(both), &both.back());
  reproducer.companions.push_back({.cause = stale.cause});
  EXPECT_FALSE(reproducer.is_shown_by({stale}));
}

}  // namespace
}  // namespace faultline::triage
