#include "adapters/options/request.hpp"
#include "adapters/options/units.hpp"

#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>

namespace faultline::cli {
namespace {

class RequestTest : public testing::Test {
 protected:
  Result<Request> parse(const std::vector<std::string>& words, std::string_view verb = "run") {
    return Request::parse(*find_verb(verb), words);
  }
  std::string file(std::string_view text, const char* name = "test.toml") {
    std::ofstream(folder_ / name) << text;
    return (folder_ / name).string();
  }
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "faultline-settings-XXXXXX").string();
    folder_ = ::mkdtemp(pattern.data());
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }
  // The error without the scratch folder's name.
  std::string problems(std::string_view text) {
    const auto parsed = parse({file(text)});
    if (parsed.ok()) return "";
    std::string message = parsed.error().message;
    const std::string prefix = folder_.string() + "/";
    for (std::size_t at; (at = message.find(prefix)) != std::string::npos;) message.erase(at, prefix.size());
    return message;
  }
  std::filesystem::path folder_;
};

TEST(Request, HasAFieldForEachRowOfTheTables) {
  for (const VerbSpec& verb : verbs()) {
    const Request request(verb);
    for (const OptionSpec& row : verb.options) EXPECT_EQ(request[row.name].text(), row.fallback) << row.name;
    for (const OptionSpec& row : common_options()) EXPECT_EQ(request[row.name].text(), row.fallback) << row.name;
  }
}

TEST_F(RequestTest, AStoredRunLosesALeaseTimeThatHadNoEffect) {
  std::ofstream(folder_ / "history.jsonl") << "";
  EXPECT_FALSE(parse({file("workload = 'register'\nttl = '3s'\n", "run.toml")}).value().ttl.is_given());
  EXPECT_EQ(parse({file("workload = 'lease'\nttl = '3s'\n", "run.toml")}).value().ttl(), std::chrono::seconds(3));
}

TEST_F(RequestTest, AFlagOfAFileTakesTheWordsOfTheCommandLine) {
  const Request request = parse({file("yes = 'No'\nonline = 1\n")}).value();
  EXPECT_EQ(request.yes.text(), "false");
  EXPECT_TRUE(request.online());
  EXPECT_NE(problems("repair = ''\n"), "");
  EXPECT_NE(problems("cluster = 2\n"), "");
}

TEST_F(RequestTest, ClockSkewIsAnotherNameOfTheGroupClock) {
  const auto settings = parse({"--nemesis", "clock-skew,partition", "--set", "nemesis.clock-skew.clock=wall"});
  ASSERT_TRUE(settings.ok()) << settings.error().to_string();
  EXPECT_EQ(settings.value().nemesis.text(), "clock,partition");
  EXPECT_EQ(settings.value().fault_key("clock.clock"), "wall");
}

TEST_F(RequestTest, AStoredSeedKeepsItsClockFaults) {
  const std::string faults = "nemesis = [\"clock\", \"partition\"]\n";
  EXPECT_EQ(parse({file(faults + "seed = 7\n")}).value().clock_skew(), "random");
  EXPECT_EQ(parse({file(faults + "seed = 7\nclock-skew = \"auto\"\n")}).value().clock_skew(), "auto");
  EXPECT_FALSE(parse({file(faults)}).value().clock_skew.is_given());
}

TEST_F(RequestTest, TheSizeOfAClockSkewIsAPositiveDuration) {
  EXPECT_TRUE(parse({"--clock-skew", "250ms"}).ok());
  for (const char* size : {"--clock-skew=0s", "--clock-skew=-1s", "--clock-skew=10", "--clock-skew=100000h"})
    EXPECT_FALSE(parse({size}).ok()) << size;
}

TEST_F(RequestTest, ADefaultHoldsUntilSomethingElseIsGiven) {
  const auto settings = parse({});
  ASSERT_TRUE(settings.ok());
  EXPECT_EQ(settings.value().time_limit(), std::chrono::seconds(30));
  EXPECT_FALSE(settings.value().time_limit.is_given());
}

TEST_F(RequestTest, AFlagBeatsSetBeatsTheFileBeatsTheDefault) {
  const std::string path = file("nodes = 5\nkeys = 7\nconcurrency = 4\n");
  const auto settings = parse({path, "--set", "keys=8", "--set", "concurrency=6", "--concurrency", "9"});
  ASSERT_TRUE(settings.ok()) << settings.error().to_string();
  EXPECT_EQ(settings.value().nodes(), 5U);
  EXPECT_EQ(settings.value().keys(), 8U);
  EXPECT_EQ(settings.value().concurrency(), 9U);
}

TEST_F(RequestTest, TheResolvedConfigurationRepeatsTheRun) {
  const auto first = parse({"--seed", "18446744073709551615", "--nemesis", "pause,kill", "--set",
                            "nemesis.pause.interval=3s", "--rate", "20/s", "--out", "a \"b\""});
  ASSERT_TRUE(first.ok()) << first.error().to_string();
  const auto again = parse({file(first.value().to_toml())});
  ASSERT_TRUE(again.ok()) << again.error().to_string() << first.value().to_toml();
  EXPECT_EQ(again.value().to_toml(), first.value().to_toml());
  EXPECT_EQ(again.value().seed(), 18446744073709551615U);
  EXPECT_EQ(again.value().out(), "a \"b\"");
  EXPECT_EQ(again.value().fault_key("pause.interval"), "3s");
  EXPECT_EQ(again.value().nemesis().size(), 2U);
}

TEST_F(RequestTest, AllProblemsOfAFileAreReportedAtOnceWithTheirPlaces) {
  EXPECT_EQ(problems("nodes = 3\ntime-limit = 30\nworkloat = \"register\"\n[nemesis.pause]\nintervall = \"5s\"\n"),
            "test.toml:5:1: error: unknown key 'nemesis.pause.intervall'; did you mean 'interval'?\n"
            "test.toml:2:14: error: time-limit = 30: a duration needs a unit; did you mean '30s'?\n"
            "test.toml:3:1: error: unknown key 'workloat'; did you mean 'workload'?");
}

TEST_F(RequestTest, BrokenTomlNamesLineAndColumn) {
  EXPECT_EQ(problems("nodes = \n").substr(0, 19), "test.toml:1:9: erro");
}

TEST_F(RequestTest, AnUnknownChoiceGetsItsNearestMatch) {
  EXPECT_EQ(
      problems("workload = \"regster\"\n"),
      "test.toml:1:12: error: workload = regster: unknown value 'regster'; did you mean 'register'? The values are "
      "register, cas-register, kv-append, set, queue, log, lock, fenced-lock, lease, append, wr, long-fork, "
      "write-skew, bank, mvcc, program, lin-kv, echo, unique-ids, broadcast, g-set, g-counter, pn-counter, "
      "txn-list-append, txn-rw-register, kafka");
}

TEST_F(RequestTest, ANumberOutOfRangeIsRefused) {
  EXPECT_NE(problems("nodes = -1\n").find("needs a whole number"), std::string::npos);
}

TEST_F(RequestTest, AMisspeltFlagGetsItsNearestMatch) {
  const auto parsed = parse({"--time-limt", "3s"});
  ASSERT_FALSE(parsed.ok());
  EXPECT_EQ(parsed.error().exit_code(), 64);
  EXPECT_NE(parsed.error().message.find("unknown option '--time-limt'; did you mean '--time-limit 3s'?"),
            std::string::npos);
}

TEST_F(RequestTest, AFlagWithoutItsUnitIsRefused) {
  const auto parsed = parse({"--time-limit", "30"});
  ASSERT_FALSE(parsed.ok());
  EXPECT_EQ(parsed.error().message, "--time-limit 30: error: a duration needs a unit; did you mean '30s'?");
}

TEST_F(RequestTest, TooFewArgumentsAreRefused) {
  const auto parsed = parse({"history.jsonl"}, "verify");
  ASSERT_FALSE(parsed.ok());
  EXPECT_NE(parsed.error().message.find("expected HISTORY… CERTIFICATE, found 1 argument"), std::string::npos);
}

TEST_F(RequestTest, EveryDefaultIsAValueOfItsOption) {
  for (const VerbSpec& verb : verbs()) {
    for (const OptionSpec& option : verb.options) {
      if (!option.fallback.empty()) {
        EXPECT_EQ(why_not(option, option.fallback), std::nullopt) << verb.name << " --" << option.name;
      }
    }
  }
}

}  // namespace
}  // namespace faultline::cli
