// The lock's rules on a virtual clock: several runs, one key, requests that are late or lost, and runs that pause.
#include "adapters/features/deployment/run/keys/lock_protocol.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <faultline/rng.hpp>
#include <functional>
#include <map>
#include <vector>

namespace faultline::runner {
namespace {

using namespace std::chrono_literals;

constexpr Duration lock_renewal = 500ms, lock_claim = 2s, lock_expiry = 15s, lock_timeout = 2s;

class LockWorld {
 public:
  struct Options {
    bool has_transactions = false;
    Instant trouble_ends{};  // Before it, requests are late or lost, runs pause, and the key is removed.
  };
  struct Run {
    LockProtocol protocol;
    // It is cut off from its first write after `cut_from`. What it sends from then on arrives at `cut_until`.
    Instant cut_from = Instant::max(), cut_until = Instant::max();
    bool is_cut = false;
    bool has_seen_other = false;  // by a read, after it had held the lock
    bool has_held = false;
  };

  LockWorld(std::uint64_t seed, const Options& options) : rng_(seed), options_(options) {}

  Run& start_run(Duration when) {
    const auto owner = static_cast<std::int64_t>(runs_.size()) + 1;
    Run& run = runs_.emplace_back(Run{LockProtocol({.owner = owner, .claim = lock_claim, .expiry = lock_expiry})});
    at(Instant(when), [this, &run] { read(run); });
    return run;
  }

  // As the holder of version 0.5.0 does, which never reads the key.
  void write_blindly(Duration from, Duration until) {
    std::int64_t writes = 0;
    for (Duration when = from; when < until; when += lock_renewal)
      at(Instant(when), [this, value = 9900 + ++writes % 100] { store(value); });
  }

  void run_until(Duration end) {
    while (!events_.empty() && events_.begin()->first <= Instant(end)) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
      // A run begins to hold the lock only in an event, so no overlap goes unseen.
      most_holders = std::max(most_holders, holders());
      for (Run& run : runs_) {
        run.has_held = run.has_held || holds(run);
        has_held_knowingly = has_held_knowingly || (run.has_seen_other && holds(run));
      }
    }
  }

  [[nodiscard]] bool holds(const Run& run) const { return now_ < run.protocol.held_until(); }
  [[nodiscard]] std::ptrdiff_t holders() const {
    return std::ranges::count_if(runs_, [this](const Run& run) { return holds(run); });
  }
  [[nodiscard]] const std::deque<Run>& runs() const { return runs_; }

  std::ptrdiff_t most_holders = 0;
  bool has_held_knowingly = false;
  Duration longest_standstill{};  // of the key, while it was there

 private:
  void at(Instant when, std::function<void()> event) { events_.emplace(when, std::move(event)); }
  bool is_troubled(std::uint64_t one_in) { return now_ < options_.trouble_ends && rng_.below(one_in) == 0; }
  Duration up_to(Duration most) { return Duration(rng_.between(0, most.count())); }

  // Most delays are near the times that the rules rely on.
  Duration delay() {
    if (is_troubled(60)) return up_to(3 * lock_expiry);
    return is_troubled(12) ? up_to(2 * lock_claim) : up_to(5ms);
  }

  void store(std::int64_t value) {
    if (value_ != 0) longest_standstill = std::max(longest_standstill, now_ - changed_);
    value_ = value;
    changed_ = now_;
    ++revision_;
  }

  // The answer is seen only after any pause of the run. A request without one may still take effect.
  void request(const Run& run, std::function<void()> effect, const std::function<void(bool)>& then) {
    const bool is_cut = run.is_cut && now_ < run.cut_until;
    const Duration way_there = is_cut ? run.cut_until - now_ : delay();
    const Duration round_trip = way_there + delay();
    const bool is_lost = is_troubled(50);
    if (!is_lost) at(now_ + way_there, std::move(effect));
    const bool is_answered = !is_lost && round_trip < lock_timeout;
    const Instant end = now_ + (is_answered ? round_trip : lock_timeout);
    at(end + delay(), [then, is_answered] { then(is_answered); });
  }

  struct Round {
    std::int64_t value = 0, revision = 0;
    bool is_written = false;
  };

  void read(Run& run) {
    if (is_troubled(200)) store(0);
    Round& round = rounds_.emplace_back();
    const auto effect = [this, &round] { round = {value_, revision_}; };
    request(run, effect, [this, &run, &round, sent = now_](bool is_answered) {
      const auto seen = is_answered ? std::optional(round.value) : std::nullopt;
      if (run.has_held && seen.value_or(0) != 0 && !run.protocol.is_own(*seen)) run.has_seen_other = true;
      const auto value = run.protocol.after_read({sent, now_}, seen);
      value ? write(run, round, *value) : rest(run);
    });
  }

  void write(Run& run, Round& round, std::int64_t value) {
    run.is_cut = run.cut_from <= now_;
    const auto effect = [this, &round, value] {
      round.is_written = !options_.has_transactions || round.revision == revision_;
      if (round.is_written) store(value);
    };
    request(run, effect, [this, &run, &round, sent = now_](bool is_answered) {
      if (is_answered && round.is_written) run.protocol.after_write({sent, now_});
      rest(run);
    });
  }

  void rest(Run& run) {
    if (run.protocol.has_met_other() && !run.protocol.was_taken()) return;
    at(now_ + lock_renewal + delay(), [this, &run] { read(run); });
  }

  Rng rng_;
  Options options_;
  Instant now_{}, changed_{};
  std::multimap<Instant, std::function<void()>> events_;
  std::deque<Run> runs_;
  std::deque<Round> rounds_;
  std::int64_t value_ = 0, revision_ = 0;
};

TEST(LockProtocol, NoTwoRunsHoldItWhateverIsLateLostOrPaused) {
  int takeovers = 0, losses = 0;
  for (std::uint64_t seed = 0; seed < 1500; ++seed) {
    LockWorld world(seed, {.has_transactions = seed % 3 == 0, .trouble_ends = Instant::max()});
    Rng starts = Rng(seed).fork("starts");
    for (int run = 0; run < 8; ++run) world.start_run(run < 3 ? 0ms : 1ms * starts.between(0, 90'000));
    world.run_until(120s);
    ASSERT_LE(world.most_holders, 1) << "seed " << seed;
    ASSERT_FALSE(world.has_held_knowingly) << "seed " << seed;
    takeovers += std::ranges::count(world.runs(), true, &LockWorld::Run::has_held) > 1 ? 1 : 0;
    losses += std::ranges::any_of(world.runs(), &LockWorld::Run::has_seen_other) ? 1 : 0;
  }
  EXPECT_GT(takeovers, 150);
  EXPECT_GT(losses, 150);
}

TEST(LockProtocol, ARunThatIsAloneHoldsItAgainAfterAnyTrouble) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    LockWorld world(seed, {.has_transactions = seed % 2 == 0, .trouble_ends = Instant(60s)});
    const LockWorld::Run& run = world.start_run(0s);
    world.run_until(200s);
    ASSERT_TRUE(world.holds(run)) << "seed " << seed;
  }
}

// The first run is cut off for longer than the expiry, so the second takes over. Then the first one's write arrives.
TEST(LockProtocol, ALateWriteStopsTheNewHolderUnlessItIsATransaction) {
  int stops = 0;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    const bool has_transactions = seed % 2 == 0;
    LockWorld world(seed, {.has_transactions = has_transactions});
    LockWorld::Run& first = world.start_run(0s);
    const LockWorld::Run& second = world.start_run(6s);
    first.cut_from = Instant(5s);
    first.cut_until = Instant(30s + 5ms * seed);
    world.run_until(29s);
    ASSERT_TRUE(world.holds(second));
    world.run_until(90s);
    ASSERT_FALSE(world.holds(first));
    ASSERT_EQ(world.most_holders, 1);
    ASSERT_EQ(world.holds(second), !second.has_seen_other);
    ASSERT_FALSE(has_transactions && second.has_seen_other);
    stops += second.has_seen_other ? 1 : 0;
  }
  EXPECT_GT(stops, 90);
}

TEST(LockProtocol, AHolderThatFindsAnothersValueStopsAndStillKeepsOthersOut) {
  LockWorld world(1, {});
  const LockWorld::Run& holder = world.start_run(0s);
  const LockWorld::Run& next = world.start_run(20s);
  world.write_blindly(10'250ms, 10'251ms);
  world.run_until(10s);
  EXPECT_TRUE(world.holds(holder));
  world.run_until(11s);
  EXPECT_FALSE(world.holds(holder));
  world.run_until(90s);
  EXPECT_EQ(world.holders(), 0);
  EXPECT_FALSE(next.has_held);
}

// Another run may have written in between, and the late write has hidden that.
TEST(LockProtocol, ItsOwnLateWriteDoesNotCompleteAClaim) {
  LockProtocol protocol({.claim = lock_claim, .expiry = lock_expiry});
  const auto at = [](Duration time) { return LockProtocol::Span{Instant(time), Instant(time)}; };
  const auto unanswered = protocol.after_read(at(0s), 0);
  ASSERT_TRUE(unanswered);
  ASSERT_TRUE(protocol.after_read(at(3s), 0));
  protocol.after_write(at(3s));
  protocol.after_read(at(6s), unanswered);
  EXPECT_FALSE(protocol.was_taken());
}

TEST(LockProtocol, ItKeepsOutAndIsKeptOutByVersion050) {
  LockWorld behind(1, {.has_transactions = true});
  behind.write_blindly(0s, 60s);
  const LockWorld::Run& refused = behind.start_run(1s);
  behind.run_until(3s);
  EXPECT_TRUE(refused.protocol.has_met_other());
  EXPECT_FALSE(refused.protocol.has_written());

  // That version takes a key that has stood still for the time of expiry.
  LockWorld ahead(1, {.has_transactions = true});
  ahead.start_run(0s);
  ahead.run_until(120s);
  EXPECT_GT(ahead.longest_standstill, 0s);
  EXPECT_LT(ahead.longest_standstill, lock_expiry / 2);
}

}  // namespace
}  // namespace faultline::runner
