
#include <faultline/formats.hpp>
#include <faultline/rng.hpp>
#include <faultline/system_event.hpp>

#include <gtest/gtest.h>

#include "history/notes/fault_record.hpp"

namespace faultline {
namespace {

class FaultRecords : public testing::Test {
 protected:
  using Victims = std::map<std::string, std::string>;

  EventIndex note(EventType type, const std::string& f, const std::string& value, const std::string& extra = "null") {
    return add({.type = type,
                .process = nemesis_process,
                .f = f,
                .value = parse_json(value).value(),
                .extra = parse_json(extra).value()});
  }
  void perform(const std::string& f, const std::string& asked, const std::string& done,
               const std::string& extra = "null") {
    note(EventType::invoke, f, asked);
    note(EventType::info, f, done, extra);
  }
  void sample(const std::string& node, const std::string& role) {
    add(to_note({.kind = SystemEvent::Kind::status, .nodes = {node}, .time = now(), .status = {.role = role}}));
  }

  History history_;

 private:
  [[nodiscard]] Instant now() const { return Instant(std::chrono::seconds(history_.size())); }
  EventIndex add(Event event) {
    event.time = now();
    EXPECT_TRUE(history_.append(event).ok());
    return static_cast<EventIndex>(history_.size() - 1);
  }
};

TEST_F(FaultRecords, VictimsAreTheNodesThatTookTheFaultWithTheirRolesAtThatTime) {
  sample("n1", "follower");
  sample("n1", "leader");
  perform("start-kill", R"({"kind":"kill","parameters":{"target":"all"}})",
          R"({"kind":"kill","nodes":["n1","n2","n3"],"done":{"killed":{"n1":7,"n2":8},"skipped":{"n3":"is down"}}})");
  sample("n1", "follower");
  const FaultRecord kill = fault_records(history_).at(0);
  EXPECT_EQ(kill.kind, FaultKind::kill);
  EXPECT_EQ(kill.victims, (Victims{{"n1", "leader"}, {"n2", ""}}));
  EXPECT_EQ(kill.count("killed"), 2);
  EXPECT_TRUE(kill.hit_leader());
  EXPECT_FALSE(kill.aims_at_leader());
  EXPECT_EQ(kill.stop.invoked, none);
}

TEST_F(FaultRecords, AnActionHitsOnlyTheNodeThatWasAsked) {
  const std::string asked = R"({"kind":"action","nodes":["n1","n2"],"parameters":{"name":"compact"})";
  perform("start-action", asked + "}", asked + R"(,"done":{"compact":["n2"]}})");
  EXPECT_EQ(fault_records(history_).at(0).victims, (Victims{{"n2", ""}}));
}

TEST_F(FaultRecords, TheStopOfAFaultThatFailedEndsNoOther) {
  const std::string first = R"({"kind":"pause","nodes":["n1"]})", second = R"({"kind":"pause","nodes":["n2"]})";
  perform("start-pause", first, first);
  perform("start-pause", second, second, R"({"error":"n2 is down"})");
  perform("stop-pause", second, second);
  const std::vector<FaultRecord> records = fault_records(history_);
  EXPECT_EQ(records.at(0).stop.invoked, none);
  EXPECT_FALSE(records.at(1).was_injected());
  EXPECT_EQ(records.at(1).start.error, "n2 is down");
}

TEST_F(FaultRecords, HealingReportsOnEachFaultThatItEnds) {
  const std::string n1 = R"({"kind":"crash_point","nodes":["n1"])", n2 = R"({"kind":"crash_point","nodes":["n2"])";
  perform("start-crash_point", n1 + "}", n1 + "}");
  perform("start-crash_point", n2 + "}", n2 + "}");
  perform("heal-all", "null", R"({"stopped":[)" + n2 + R"(,"done":{"crashed":1}},)" + n1 + R"(,"done":{}}]})");
  const std::vector<FaultRecord> records = fault_records(history_);
  EXPECT_TRUE(records.at(0).never_fired());
  EXPECT_FALSE(records.at(1).never_fired());
  EXPECT_TRUE(records.at(1).lasted_until_healing);
  EXPECT_EQ(records.at(1).stop.took(), std::chrono::seconds(1));
}

// The twin is the list of the notes that were written for each decision.
TEST_F(FaultRecords, EqualFaultsOfAScheduleKeepTheirOwnNotesInAnyInterleaving) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Rng rng(seed);
    history_ = History();
    std::map<std::uint64_t, std::vector<EventIndex>> written;
    for (int step = 0; step < 20; ++step) {
      const std::uint64_t decision = 1 + rng.below(5);
      std::vector<EventIndex>& notes = written[decision];
      if (notes.size() == 4) continue;
      notes.push_back(note(notes.size() % 2 == 0 ? EventType::invoke : EventType::info,
                           notes.size() < 2 ? "start-pause" : "stop-pause", R"({"kind":"pause","nodes":["n1"]})",
                           R"({"decision":)" + std::to_string(decision) + "}"));
    }
    for (auto& [decision, notes] : written) notes.resize(4, none);
    decltype(written) read;
    for (const FaultRecord& one : fault_records(history_))
      ASSERT_TRUE(
          read.insert({one.decision, {one.start.invoked, one.start.completed, one.stop.invoked, one.stop.completed}})
              .second);
    ASSERT_EQ(read, written) << "seed " << seed;
  }
}

}  // namespace
}  // namespace faultline
