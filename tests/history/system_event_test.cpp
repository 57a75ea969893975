#include <faultline/formats.hpp>
#include <faultline/system_event.hpp>

#include <gtest/gtest.h>

namespace faultline {
namespace {

TEST(SystemEvents, ComeBackFromAHistoryFileAsTheyWereRecorded) {
  using namespace std::chrono_literals;
  const std::vector<SystemEvent> events{
      {.kind = SystemEvent::Kind::exited,
       .nodes = {"n2"},
       .time = Instant(3s),
       .what = "exited with status 2",
       .line = "panic: \"a\\b\"",
       .log = {"one", "two"},
       .excuse = "its disk was made to fail",
       .while_starting = true,
       .cause = "panic: a in main.run",
       .detail = "There is no native stack.",
       .stack = {"main.run()", "    main.go:7"}},
      {.kind = SystemEvent::Kind::stalled,
       .nodes = {"n1", "n3"},
       .time = Instant(4s),
       .whole_cluster = true,
       .waited = 30s},
      {.kind = SystemEvent::Kind::inconclusive, .time = Instant(4s), .what = "Starved."}};
  History history;
  for (const SystemEvent& event : events) ASSERT_TRUE(history.append(to_note(event)).ok());
  const auto read = read_history(to_jsonl(history), {.format = Format::jsonl});
  ASSERT_TRUE(read.ok()) << read.error().to_string();
  EXPECT_EQ(system_events(read.value().history), events);
}

TEST(SystemEvents, AreNoFaultsSoTheFinalReadsMayPrecedeThem) {
  History history;
  for (const char* f : {"start-kill", "heal-all", "node-status", "node-exited"})
    ASSERT_TRUE(history.append({.type = EventType::info, .process = nemesis_process, .f = f}).ok());
  EXPECT_EQ(last_fault_note(history), 1U);
}

TEST(SystemEvents, NotesOfAnotherShapeAreNone) {
  History history;
  for (const Value& value : {Value(), Value("n1"), Value::map({{"nodes", 3}})})
    ASSERT_TRUE(
        history.append({.type = EventType::info, .process = nemesis_process, .f = "node-exited", .value = value}).ok());
  EXPECT_TRUE(system_events(history).empty());
}

}  // namespace
}  // namespace faultline
