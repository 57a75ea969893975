// Which file calls a confirmation strikes, and at which of them it aims its further runs.
#include "adapters/features/campaign/triage/call_sweep.hpp"

#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include "nemesis/episode_records.hpp"

namespace faultline::triage::call_sweep_test {
namespace {

using Calls = std::vector<std::string>;
using Numbers = std::vector<std::uint64_t>;

Schedule strike_at(int call) {
  return {.episodes = {parse_episode("strike=kill,strike-at=snapshot,call=" + std::to_string(call)).value()}};
}

// Plays the episode on a node whose transition makes these calls.
History played(const Schedule& round, const Calls& calls, const char* transition = "own-snapshot") {
  const ComposedEpisode& episode = round.episodes.front();
  const bool hits = episode.call <= calls.size();
  const Value done = Value::map({{"call", hits ? Value(calls[episode.call - 1]) : Value()}});
  std::vector notes{composed::episode_note(episode, std::chrono::seconds(1))};
  for (const char* f : {"start-crash_point", "stop-crash_point"}) {
    for (const EventType type : {EventType::invoke, EventType::info})
      notes.push_back({.type = type,
                       .process = nemesis_process,
                       .f = f,
                       .value = Value::map({{"kind", "crash_point"}, {"done", done}})});
  }
  notes.push_back(composed::strike_note({transition, calls.size(), hits}));
  History history;
  for (const Event& note : notes) EXPECT_TRUE(history.append(note).ok());
  return history;
}

Numbers sweep_through(CallSweep& sweep, const Schedule& round, const Calls& calls) {
  Numbers tried;
  while (const auto shift = sweep.take_next()) {
    EXPECT_TRUE(sweep.first_gap());
    tried.push_back(shifted(round, *shift).episodes.front().call);
    sweep.add(*shift, played(shifted(round, *shift), calls), true);
  }
  return tried;
}

TEST(CallSweep, StrikesEveryCallOnceHoweverTheTransitionHasChanged) {
  for (const int recorded : {1, 2, 7}) {
    for (const std::size_t length : {1U, 3U, 30U}) {
      CallSweep sweep(strike_at(recorded), {});
      const Numbers tried = sweep_through(sweep, strike_at(recorded), Calls(length, "write log"));
      for (std::uint64_t call = 1; call <= length + 1; ++call) EXPECT_EQ(std::ranges::count(tried, call), 1) << call;
      EXPECT_FALSE(sweep.first_gap());
      EXPECT_EQ(sweep.call_at(sweep.best_shift()), std::min(recorded, static_cast<int>(length)));
    }
  }
}

TEST(CallSweep, FindsTheRecordedCallByItsName) {
  const History found = played(strike_at(2), {"write log", "rename snap-7"});
  CallSweep sweep(strike_at(2), {.struck_call = call_struck_before(found, Instant::max())});
  const Calls calls{"write trace", "write log", "fsync log", "rename snap-12", "fsync ."};
  EXPECT_EQ(sweep_through(sweep, strike_at(2), calls), (Numbers{2, 3, 1, 4, 5, 6}));
  EXPECT_EQ(sweep.call_at(sweep.best_shift()), 4);
}

TEST(CallSweep, StaysIncompleteIfACallHasNoVerdictOrTheTransitionDoesNotCome) {
  CallSweep undecided(strike_at(1), {}), without_snapshot(strike_at(1), {.steps = {"own-snapshot"}});
  while (const auto shift = undecided.take_next())
    undecided.add(*shift, played(shifted(strike_at(1), *shift), Calls(3, "write log")), *shift != 2);
  EXPECT_EQ(undecided.first_gap(), 2);
  while (const auto shift = without_snapshot.take_next())
    without_snapshot.add(*shift, played(shifted(strike_at(1), *shift), {"write log"}, "write"), true);
  EXPECT_EQ(without_snapshot.first_gap(), 1);
}

TEST(CallSweep, ShiftsTimedCrashPointsAndTriggersButNoOtherFault) {
  const Decision pause{.id = 1, .when = Duration(), .fault = {.kind = "pause"}};
  const auto schedule = [&](std::uint8_t nth) {
    const Fault crash{.kind = "crash_point", .parameters = Value::map({{"call", "write"}, {"nth", int{nth}}})};
    const EventTrigger trigger{CallTrigger{"rename", "n1", "", nth}};
    return Schedule{.decisions = {pause, {.id = 2, .when = trigger, .fault = crash}}};
  };
  EXPECT_EQ(shifted(schedule(2), 1), schedule(3));
  EXPECT_EQ(shifted(schedule(2), -5), schedule(1));
  EXPECT_FALSE(CallSweep({.decisions = {pause}}, {}).first_gap());
}

}  // namespace
}  // namespace faultline::triage::call_sweep_test
