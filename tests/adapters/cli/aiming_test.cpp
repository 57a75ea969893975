// Which landmarks a hunt aims at.
#include <faultline/formats.hpp>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "adapters/campaign/hunt/coverage.hpp"

namespace faultline::campaign {
namespace {

Value line_landmark(const std::string& text, std::int64_t times, bool is_catching_up = false) {
  return Value::map(
      {{"name", text}, {"on", Value::map({{"log", text}})}, {"times", times}, {"catching_up", is_catching_up}});
}

Coverage coverage_of_two_runs(const std::vector<Value>& landmarks) {
  const Value run =
      Value::map({{"landmarks", Value::list(landmarks)}, {"groups", Value::list({"kill"})}, {"nodes", 3}});
  Coverage coverage;
  for (const char* id : {"first", "second"}) coverage.add_run(run, id, 1, /*can_be_base=*/true);
  return Coverage::from_value(parse_json(to_json(coverage.to_value())).value());
}

int turns_of(const std::string& landmark, Coverage coverage) {
  Rng rng(1);
  int turns = 0;
  for (int run = 0; run < 20; ++run) turns += coverage.take_next(std::chrono::seconds(1), rng)->landmark == landmark;
  return turns;
}

TEST(Aiming, TheLinesOfOneTracebackShareOneTurn) {
  std::vector<Value> landmarks{line_landmark("snapshot", 2)};
  for (int frame = 0; frame < 30; ++frame) landmarks.push_back(line_landmark(fmt::format("frame {}", frame), 1));
  EXPECT_GE(turns_of("snapshot", coverage_of_two_runs(landmarks)), 6);
}

TEST(Aiming, WhatANodeDoesWhileItCatchesUpGetsMostTurns) {
  EXPECT_GE(turns_of("snapshot", coverage_of_two_runs({line_landmark("vote", 1), line_landmark("snapshot", 2, true)})),
            15);
  EXPECT_EQ(turns_of("snapshot", coverage_of_two_runs({line_landmark("vote", 1), line_landmark("snapshot", 2)})), 10);
}

}  // namespace
}  // namespace faultline::campaign
