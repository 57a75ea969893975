// The picture of steps and messages: what it chooses, what it counts, and that it outlasts being stored.
#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "history/notes/raft/raft_message.hpp"
#include "reports/steps/finding_pictures.hpp"
#include "tests/reports/markup.hpp"

namespace faultline::reports {
namespace {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;
using Kind = RaftMessage::Kind;

// "# text" for a step, "n1>n2 label" for an arrow, "n1×n2 label" for a lost one, and "n1 label" for a label.
Lines outline_of(const StepPicture& picture) {
  Lines lines;
  for (const PictureStep& step : picture.steps) {
    lines.push_back("# " + step.text);
    for (const PictureRow& row : step.rows) {
      const char* sign = row.kind == PictureRow::Kind::lost_message ? "×" : ">";
      lines.push_back(row.nodes.front() + (row.is_arrow() ? sign + row.nodes.back() : "") + " " + row.label);
    }
  }
  return lines;
}

markup::Document drawing_of(const StepPicture& picture) {
  HtmlWriter html;
  draw_step_picture(html, picture);
  markup::Document document = markup::parse(html.take());
  EXPECT_EQ(document.error, "");
  return document;
}

struct LoggedRun {
  FindingAccount account;
  Instant now{};

  void step(std::vector<std::string> nodes, std::string label, std::string text) {
    account.steps.push_back({now += 1ms, std::move(nodes), std::move(label), std::move(text)});
  }
  FindingAccount::Message& send(const char* from, const char* to, std::string type) {
    now += 1ms;
    return account.messages.emplace_back(FindingAccount::Message{from, to, now, now, false, false, std::move(type)});
  }
};

// The labels come from label_of(), so that a change of its words cannot silently hide a kind of message.
LoggedRun snapshot_run() {
  const std::string heartbeat = label_of({.kind = Kind::append, .term = 1, .position = LogPosition{1, 16}});
  const std::string accepted = label_of({.kind = Kind::append, .is_reply = true, .term = 1, .accepts = true});
  LoggedRun run;
  run.step({"n3"}, "cut off", "n3 is cut off");
  for (std::int64_t index = 16; index < 28; ++index) {
    const RaftMessage append{.kind = Kind::append, .term = 1, .position = LogPosition{1, index}, .entries = {{1}}};
    run.send("n2", "n3", label_of(append)).is_lost = true;
    run.send("n2", "n1", heartbeat);
    run.send("n1", "n2", accepted);
  }
  run.step({}, "", "All links work again");
  run.send("n3", "n2", label_of({.kind = Kind::append, .is_reply = true, .term = 1, .accepts = false}));
  run.send("n2", "n3", label_of({.kind = Kind::snapshot, .term = 1, .position = LogPosition{1, 54}}));
  run.send("n3", "n2", accepted);
  run.send("n3", "n2", accepted);
  run.step({"n3"}, "k4 = 7", "A long sentence");
  return run;
}

TEST(StepPicture, ItDrawsTheMessagesThatMatterAndCountsTheRest) {
  const StepPicture picture = picture_of_account(snapshot_run().account, "The replicas differ");
  EXPECT_EQ(outline_of(picture), (Lines{"# n3 is cut off", "n3 cut off", "n2×n3 12 appends", "# All links work again",
                                        "n3>n2 refused, term 1", "n2>n3 Snapshot up to 54, term 1",
                                        "n3>n2 accepted, term 1", "# The replicas differ", "n3 k4 = 7"}));
  EXPECT_EQ(picture.nodes, (Lines{"n1", "n2", "n3"}));
  EXPECT_EQ(drawing_of(picture).all("figcaption").at(0)->text,
            "× marks messages that were lost. 25 other recorded messages are not drawn.");
}

TEST(StepPicture, MessagesThatCannotBeReadAreCountedAndAHeldOneIsNeverLeftOut) {
  LoggedRun run;
  run.step({}, "", "The test begins");
  run.send("n3", "n1", "").was_kept = true;
  for (int round = 0; round < 5; ++round) run.send("n1", "n2", "");
  run.step({"n1"}, "crashes", "n1 crashed");
  EXPECT_EQ(outline_of(picture_of_account(run.account)), (Lines{"# The test begins", "n3>n1 1 message, held back",
                                                                "n1>n2 5 messages", "# n1 crashed", "n1 crashes"}));
}

TEST(StepPicture, ALongAccountIsBoundedAndKeepsItsNumbers) {
  LoggedRun run;
  for (int step = 1; step <= 40; ++step) {
    for (int kind = 0; kind < 20; ++kind) run.send("n1", "n2", "gossip-" + std::to_string(kind));
    run.step({"n1"}, "paused", "step " + std::to_string(step));
  }
  const StepPicture picture = picture_of_account(run.account);
  EXPECT_EQ(outline_of(picture).size(), 12U + 12 + 12);
  EXPECT_EQ(picture.earlier.size(), 28U);
  const markup::Document drawing = drawing_of(picture);
  EXPECT_EQ(drawing.all("summary").at(0)->text, "28 earlier steps");
  EXPECT_TRUE(drawing.all("p").back()->text.starts_with("40 step 40"));
}

TEST(StepPicture, WithoutMessagesItsCaptionClaimsNothing) {
  LoggedRun run;
  run.step({"n1", "n2", "n10"}, "killed", "All are killed");
  run.step({"n10"}, "does not start", "n10 did not start");
  const StepPicture picture = picture_of_account(run.account);
  EXPECT_EQ(picture.nodes, (Lines{"n1", "n2", "n10"}));
  EXPECT_TRUE(drawing_of(picture).all("figcaption").empty());
}

TEST(StepPicture, TheMessagesOfABrokenRuleAreToldAsSteps) {
  const RuleViolation twice{.rule = "one-vote",
                            .rows = {{"n1", "n2", "RequestVote, term 5", "", false, false, RaftMessage::Kind::vote, 5},
                                     {"n2", "n1", "granted, term 5"},
                                     {"n2", "", "restarts"},
                                     {"n3", "n2", "RequestVote, term 5", "", false, false, RaftMessage::Kind::vote, 5},
                                     {"n2", "n3", "granted, term 5", "votes a second time", false, true}}};
  const StepPicture picture = picture_of_rule(twice);
  EXPECT_EQ(outline_of(picture),
            (Lines{"# n1 asks for votes in term 5", "n1>n2 RequestVote, term 5", "n2>n1 granted, term 5",
                   "# n2 restarts", "n2 restarts", "# n3 asks for votes in term 5", "n3>n2 RequestVote, term 5",
                   "# n2 votes a second time", "n2>n3 granted, term 5"}));
  EXPECT_TRUE(picture.steps.back().is_finding);
}

TEST(StepPicture, ASimulatedRunShowsTheMessagesThatLeadToEachStep) {
  const Lines story{"1. Reads are local.", "2. n1 is leader. (1 s)", "3. n2 answered from old data. (2 s)"};
  const SpaceTime end{.nodes = {"n1", "n2"},
                      .steps = {{2, Instant(1s), "n1"}, {3, Instant(2s), "n2", true}},
                      .spans = {{"n1", "leader", Instant(1s)}},
                      .messages = {{"n1", "n2", "append", Instant(1400ms), Instant(1500ms), true},
                                   {"n2", "n1", "vote", Instant(800ms), Instant(900ms)}}};
  const StepPicture picture = picture_of_story(story, end);
  EXPECT_EQ(outline_of(picture), (Lines{"# ", "n2>n1 vote", "# n1 is leader", "n1 leader", "n1×n2 append",
                                        "# n2 answered from old data", "n2 finding"}));
  EXPECT_EQ(picture.earlier, Lines{"Reads are local"});
  EXPECT_EQ(picture.steps.back().time, "2 s");
}

TEST(StepPicture, ItIsTheSameAfterBeingStoredAndADamagedOneIsStillDrawn) {
  const StepPicture picture = picture_of_account(snapshot_run().account);
  EXPECT_EQ(stored_picture(parse_json(to_json(picture_value(picture))).value()), picture);
  const auto damaged = parse_json(R"({"nodes":["a","a",3],"first":-4,"earlier":["x"],"steps":[{"text":"<b>","rows":[
      {"kind":"message","nodes":["a"]},{"kind":"\"","nodes":["a"],"label":"<i>"},7]}]})");
  const markup::Document drawing = drawing_of(stored_picture(damaged.value()));
  EXPECT_EQ(drawing.all("figcaption").at(0)->text, "2 rows could not be drawn.");
  EXPECT_EQ(drawing.all("p").at(0)->text, "1 <b>");
}

}  // namespace
}  // namespace faultline::reports
