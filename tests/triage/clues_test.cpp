// What a page quotes from the logs and the thread dumps of a run.
#include "adapters/run/account/clues.hpp"

#include <gtest/gtest.h>

#include "adapters/live/diagnosis/equal_stacks.hpp"
#include "nemesis/episode_records.hpp"

namespace faultline::clues_test {
namespace {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

Lines clue_lines(bool has_passed_episode, const std::vector<Finding>& findings, const std::vector<NodeLog>& logs) {
  History history;
  std::vector<Event> notes{composed::episode_note({}, 1s)};
  if (has_passed_episode) notes.push_back(composed::episode_end_note());
  for (Event& note : notes) {
    note.time = Instant(2s);
    EXPECT_TRUE(history.append(note).ok());
  }
  const FindingAccount account{.steps = {{Instant(3s), {}, "", ""}, {Instant(8s), {}, "", ""}}};
  Lines lines;
  for (const auto& clue : runner::clues_for(history, logs, findings, account))
    lines.insert(lines.end(), clue.lines.begin(), clue.lines.end());
  return lines;
}

TEST(Clues, AreTheFirstNewExceptionAndTheLinesThatPassingEpisodesLack) {
  const std::vector<NodeLog> logs{
      {"n1",
       "",
       {{1s, "WARN ConnectException to n2"},
        {6s, "IllegalStateException: gap"},
        {6s, "\tat Log.append"},
        {9s, "too late"}}},
      {"n2", "", {{4s, "WARN ConnectException to n1"}, {5s, "INFO skipping entry 7"}, {7s, "INFO skipping entry 8"}}}};
  EXPECT_EQ(clue_lines(true, {{.cause = "x"}}, logs),
            (Lines{"n1 at 6 s: IllegalStateException: gap", "n2 at 5 s: INFO skipping entry 7"}));
  EXPECT_EQ(clue_lines(false, {{.cause = "x"}}, logs), Lines{"n1 at 6 s: IllegalStateException: gap"});
}

TEST(Clues, ABrokenConnectionDoesNotHideALaterExceptionOfAnotherType) {
  const std::vector<NodeLog> logs{{"n1",
                                   "",
                                   {{4s, "WARN append: io.RpcException: closed"},
                                    {5s, "WARN vote: io.RpcException: refused"},
                                    {6s, "raft.LogException: entry not found"}}}};
  EXPECT_EQ(clue_lines(false, {{.cause = "x"}}, logs),
            (Lines{"n1 at 4 s: WARN append: io.RpcException: closed", "n1 at 6 s: raft.LogException: entry not found",
                   "n1 at 5 s: WARN vote: io.RpcException: refused"}));
}

TEST(Clues, NameAKeyThatDiffersOnlyIfAReadShowedOne) {
  const Finding diverged{.detector = "diverged",
                         .signature = "different digests",
                         .nodes = {"n1", "n2"},
                         .origin = Origin::nodes,
                         .cause = "diverged: different digests"};
  const Finding read{.sentence = "It is stale.", .key = 7, .nodes = {"n2"}, .cause = "follower"};
  EXPECT_EQ(clue_lines(false, {diverged}, {}), Lines{"No read of this run shows one."});
  EXPECT_EQ(clue_lines(false, {diverged, read}, {}), Lines{"Key 7: It is stale."});
}

TEST(EqualStacks, AreShownOnceWithTheirCount) {
  live::EqualStacks stacks;
  EXPECT_EQ(stacks.fold("n1", {"a", "  park <0x1f>", "b", "#0", "#1", "#2", "#3", "c", "  park <0x2e>", "end"}),
            (Lines{"a (2 threads have this stack)", "  park <0x1f>", "b", "#0", "#1", "#2", "#3", "end"}));
  EXPECT_EQ(stacks.fold("n2", {"d", "#0", "#1", "#2", "#3"}), (Lines{"d", "#0", "#1", "    (the rest as on n1)"}));
}

}  // namespace
}  // namespace faultline::clues_test
