// How a hunt tells what it tries and what it has found: episodes in words, and commands that outlast a move.
#include <gtest/gtest.h>

#include <unistd.h>

#include <faultline/command.hpp>
#include <faultline/grudge.hpp>
#include <filesystem>
#include <fstream>

#include "adapters/features/suite/hunt/activity.hpp"
#include "nemesis/episode_words.hpp"
#include "reports/stored/test_steps.hpp"

namespace faultline::campaign {
namespace {

TEST(EpisodeSentence, TellsTheStepsInTheirOrder) {
  const auto told = [](std::string_view parts) { return composed::episode_sentence(parse_episode(parts).value()); };
  EXPECT_EQ(told("load=steady,seed=7"), "clients write and read");
  EXPECT_EQ(told("disruption=pause,disruption-on=leader,length=changes,restart=power,restart-on=all"),
            "the leader is paused and misses writes, then all nodes lose power");
  EXPECT_EQ(told("disruption=partition,length=long,strike=kill,strike-at=return,call=3"),
            "a follower is cut off and misses a snapshot, then the absent node is killed at file call 3 of its return");
  EXPECT_EQ(told("condition=slow-disk,condition-on=all,disruption=kill,command=compact,command-at=before,load=burst"),
            "the action compact runs, then a follower is killed (with a slow disk on all nodes and a burst of writes)");
}

TEST(HuntActivity, TellsTheEpisodeThatBeganLast) {
  const auto run = std::filesystem::temp_directory_path() / ("faultline-activity-" + std::to_string(::getpid()));
  HuntActivity activity;
  activity.add_run(run / "other", "first");
  activity.add_run(run, "second");
  EXPECT_EQ(activity.text(), "first");

  std::filesystem::create_directories(run / "1/name/utc");
  std::ofstream history(run / "1/name/utc/history.jsonl");
  history << R"({"type":"info","process":-1,"f":"episode","value":{"parts":"disrup)" << std::flush;
  EXPECT_EQ(activity.text(), "first");
  history << "tion=kill\"}}\n" << std::flush;
  EXPECT_EQ(activity.text(), "a follower is killed");

  activity.remove_run(run);
  EXPECT_EQ(activity.text(), "first");
  std::filesystem::remove_all(run);
}

TEST(Commands, NameTheirPathFromWhereTheReaderStands) {
  const Command replay{.verb = "replay", .path = "findings/1", .options = {"--confirm"}, .system = "my kv"};
  EXPECT_EQ(command_line("faultline", replay), "faultline replay findings/1 --system 'my kv' --confirm");
  EXPECT_EQ(command_line("./faultline", {"run", "shrunk/run.toml"}, "last night"),
            "./faultline run 'last night/shrunk/run.toml'");
  EXPECT_EQ(command_line("faultline", {"replay", "/far away"}, "night"), "faultline replay '/far away'");
}

TEST(HuntActivity, NamesOnlyTheMainPartOfAnEpisode) {
  const auto told = [](std::string_view parts) { return composed::episode_headline(parse_episode(parts).value()); };
  EXPECT_EQ(told("walk=kill:leader+settle+restart-all"), "random steps");
  EXPECT_EQ(told("condition=slow-disk,disruption=kill,restart=power"), "a follower is killed");
}

TEST(StoredSteps, TheSentencesOfVersion06KeepTheirPlaceOnTheLifelines) {
  const auto read = [](const std::string& sentence) {
    const StepChange change = stored::change_in_step(sentence, {"n1", "n2", "n3"});
    return std::tuple(change.kind, change.nodes, change.number);
  };
  using enum StepChange::Kind;
  EXPECT_EQ(read("n2 wins term 13 with n3"), std::tuple(leader, Nodes{"n2"}, 13));
  EXPECT_EQ(read("Only n1 and n3 can talk"), std::tuple(cut_off, Nodes{"n2"}, 0));
  EXPECT_EQ(read("n1 is sent writes while no sync of n3 completes. Then n3 loses power"),
            std::tuple(power_loss, Nodes{"n3"}, 0));
  EXPECT_EQ(read("n1 is sent a read"), std::tuple(nothing, Nodes(), 0));
}

}  // namespace
}  // namespace faultline::campaign
