// A power loss aims at nodes that have written data, and counts only on those.
#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include <algorithm>

#include "nemesis/effects.hpp"
#include "scripted_port.hpp"

namespace faultline {
namespace {

Nodes victims_of_kill(const char* target, const char* disk, const Nodes& with_data, std::uint64_t seed) {
  ScriptedPort port;
  port.leading.clear();
  port.with_data = with_data;
  const Fault asked{.kind = "kill", .parameters = Value::map({{"target", target}, {"disk", disk}})};
  const Event done = NemesisProcess(Rng(seed)).perform(
      {.process = nemesis_process, .f = "start-kill", .value = to_value(asked)}, port);
  return fault_of_note(done.value).value().nodes;
}

TEST(PowerLossAim, HitsANodeWithDataAndKeepsTheVictimsOfASeedThatHasOne) {
  for (const char* target : {"one", "primaries", "minority", "majority", "random", "all"}) {
    for (std::uint64_t seed = 0; seed < 30; ++seed) {
      const Nodes by_chance = victims_of_kill(target, "keep", {"n3"}, seed);
      const Nodes aimed = victims_of_kill(target, "torn", {"n3"}, seed);
      EXPECT_EQ(aimed, std::ranges::contains(by_chance, "n3") ? by_chance : Nodes{"n3"}) << target << ' ' << seed;
      EXPECT_EQ(victims_of_kill(target, "torn", {}, seed), by_chance) << target << ' ' << seed;
    }
  }
}

TEST(PowerLossAim, CountsAsPowerAndOnlyOnANodeWithData) {
  const auto effect_with = [](const std::string& with_data) {
    const std::string fault = R"({"kind":"kill","nodes":["n2"],"parameters":{"disk":"torn"})";
    const std::string report = R"(,"done":{"killed":{"n2":7},"with_data":)" + with_data + "}";
    History history;
    Event note{.process = nemesis_process, .f = "start-kill", .value = parse_json(fault + "}").value()};
    EXPECT_TRUE(history.append(note));
    note.type = EventType::info;
    note.value = parse_json(fault + report + "}").value();
    EXPECT_TRUE(history.append(note));
    EXPECT_EQ(never_came(history, Nodes{"kill", "power"}), Nodes{"kill"});
    return fault_effects(history).at(0);
  };
  EXPECT_EQ(effect_with(R"(["n2"])").kind, "power");
  EXPECT_TRUE(effect_with(R"(["n2"])").bit);
  EXPECT_FALSE(effect_with("[]").bit);
}

}  // namespace
}  // namespace faultline
