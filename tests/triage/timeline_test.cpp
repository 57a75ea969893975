// The smaller schedules that are proposed for a finding, the file that saves one, and the steps that tell it.
#include <gtest/gtest.h>

#include <faultline/formats.hpp>

#include <unistd.h>

#include "adapters/features/campaign/triage/finding_file.hpp"
#include "adapters/run/record/run_info.hpp"
#include "nemesis/effects.hpp"
#include "nemesis/episode_records.hpp"
#include "nemesis/episodes.hpp"

namespace faultline {
namespace {

using namespace std::chrono_literals;

const Nodes three{"n1", "n2", "n3"};

// Collects notes in any order.
class Recording {
 public:
  void fault(Duration at, Duration lasts, const Fault& fault, const Value& on = {}, const Value& done = {}) {
    const Value asked = to_value(fault);
    std::vector<Value::Entry> fields(asked.as_map().begin(), asked.as_map().end());
    fields.emplace_back("done", done);
    ++id_;
    for (const auto& [prefix, time] : {std::pair("start-", at), std::pair("stop-", at + lasts)}) {
      Event note{.type = EventType::invoke, .process = nemesis_process, .f = prefix + fault.kind, .value = asked};
      note.time = Instant(time);
      note = note.with("decision", id_).with("on", on);
      notes_.push_back(note);
      note.type = EventType::info;
      note.value = Value::map(fields);
      notes_.push_back(note);
    }
  }

  void leader(Duration at, const NodeName& node, std::int64_t term) {
    notes_.push_back(
        to_note({.kind = SystemEvent::Kind::status, .nodes = {node}, .time = Instant(at), .status = {"leader", term}}));
    notes_.back().time = Instant(at);
  }

  void event(Duration at, Event event) {
    event.time = Instant(at);
    notes_.push_back(std::move(event));
  }

  History history() {
    std::ranges::stable_sort(notes_, {}, &Event::time);
    History history;
    for (const Event& note : notes_) EXPECT_TRUE(history.append(note).ok());
    return history;
  }

 private:
  std::vector<Event> notes_;
  std::int64_t id_ = 0;
};

History five_faults() {
  Recording run;
  run.leader(0s, "n1", 1);
  run.fault(1s, 1s, {"kill", {"n1"}});
  run.leader(2s, "n2", 2);
  run.fault(8s, 2s, {"partition", {}, isolate(three, {"n2"})});
  run.fault(9s, 100ms, {"pause", {"n2"}});
  run.fault(9500ms, 100ms, {"pause", {"n1"}});
  run.fault(12s, 1s, {"kill", {"n3"}});
  return run.history();
}

TEST(FaultTimeline, DropsWhatCameAfterTheFindingAndSuspectsItsNodeFirst) {
  const History history = five_faults();
  const FaultTimeline timeline(history, Instant(11s));
  EXPECT_EQ(timeline.cut(schedule_to_repeat(history, 1)).decisions.size(), 4U);
  std::vector<std::string> suspects;
  for (const auto& faults : timeline.suspects({"n2"})) {
    suspects.emplace_back();
    for (const Decision& fault : faults) suspects.back() += std::to_string(fault.id);
  }
  EXPECT_EQ(suspects, (std::vector<std::string>{"3", "", "234", "2", "23", "1234"}));
}

TEST(FaultTimeline, AnEpisodeBeginsEarlyAndAimsAtRoles) {
  const FaultTimeline timeline(five_faults(), Instant(11s));
  const auto episode = timeline.episode({timeline.faults().begin() + 1, timeline.faults().end()});
  EXPECT_EQ(episode.length, 3s);
  EXPECT_EQ(schedule_text({1, episode.decisions}),
            "the leader is cut off (2 s), then the same node is paused (100 ms), then a follower is paused (100 ms)");
  const Schedule twice = repeated({1, episode.decisions}, 2);
  ASSERT_EQ(twice.decisions.size(), 6U);
  const std::uint64_t opening = twice.decisions[3].id;
  EXPECT_TRUE(std::holds_alternative<RecoveryTrigger>(std::get<EventTrigger>(twice.decisions[3].when).what));
  EXPECT_EQ(std::get<EventTrigger>(twice.decisions[4].when),
            (EventTrigger{HealTrigger{opening, true, HealTrigger::Victims::same}, 1s}));
  EXPECT_EQ(std::get<EventTrigger>(twice.decisions[5].when), (EventTrigger{HealTrigger{opening, true}, 1500ms}));
}

History sampled_run(Rng& rng) {
  const EpisodeOptions options{.seed = rng.next(),
                               .duration = 10s,
                               .nodes = three,
                               .groups = {"partition", "kill", "pause", "power", "packet", "clog", "clock", "disk",
                                          "crash", "membership", "compact"}};
  const Schedule schedule = sample_episodes(options).value();
  Recording run;
  run.leader(0s, "n1", 1);
  Duration at{};
  for (const Decision& decision : schedule.decisions) {
    auto fault = resolve(decision.fault, three, {"n1"}, rng);
    if (!fault) fault = Fault{"pause", {"n2"}};  // it has relative victims
    const auto* trigger = std::get_if<EventTrigger>(&decision.when);
    at += 100ms * (1 + rng.below(20));
    run.fault(at, decision.lasts.value_or(1s), fault.value(), trigger == nullptr ? Value() : to_value(*trigger));
  }
  return run.history();
}

TEST(FaultTimeline, AnySubsetOfAHuntsFaultsIsAValidScheduleAndSurvivesSaving) {
  const std::filesystem::path file = testing::TempDir() + "finding-" + std::to_string(::getpid()) + ".toml";
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const FaultTimeline timeline(sampled_run(rng), Instant::max());
    FaultTimeline::Faults some = timeline.faults();
    std::erase_if(some, [&](const Decision&) { return rng.chance(0.5); });
    const triage::Reproducer saved{.run = cli::Request::parse(*cli::find_verb("run"), {"--seed", "1"}).value(),
                                   .episode = {1, timeline.episode(some).decisions},
                                   .rounds = 3,
                                   .findings = {{.detector = "crashed", .cause = "a \"quoted\" \\ é\n'"}}};
    const auto valid = schedule_from_value(to_value(saved.schedule()), three);
    ASSERT_TRUE(valid.ok()) << valid.error().message;
    EXPECT_EQ(valid.value().decisions.size(), 3 * some.size());
    ASSERT_TRUE(write_finding_file(file, saved).ok());
    const auto read = triage::read_finding_file(file);
    std::filesystem::remove(file);
    ASSERT_TRUE(read.ok()) << read.error().message;
    EXPECT_EQ(to_json(to_value(read.value().schedule())), to_json(to_value(saved.schedule())));
    EXPECT_TRUE(read.value().is_shown_by(saved.findings));
  }
}

TEST(Steps, SayWhatWasRefusedAndWhatAFaultWaitedFor) {
  Recording run;
  run.fault(1s, 1ms, {"membership", {"n3"}, {}, Value::map({{"change", "shrink"}})}, {},
            parse_json(R"({"refused":{"n3":"busy"}})").value());
  run.fault(2s, 1ms, {"action", {"n1"}, {}, Value::map({{"name", "compact"}})}, {},
            Value::map({{"refused", "timed out"}}));
  run.fault(3s, 1s, {"kill", {"n2"}}, to_value(EventTrigger{CallTrigger{"rename", "n2", "snap/*"}}));
  const History history = run.history();
  EXPECT_EQ(runner::numbered_steps(runner::account_of_finding(history, {}, {.sentence = "n2 crashed"})),
            (std::vector<std::string>{"1. the cluster refuses to remove n3: busy. (1 s)",
                                      "2. n1 is asked to compact, which returns an error: timed out. (2 s)",
                                      "3. n2 is killed, for 1 s, right before the first rename of n2 on snap/*. (3 s)",
                                      "4. n2 crashed. (4 s)"}));
  EXPECT_EQ(fault_effects(history).at(1).text, "1 action returned an error");
}

TEST(Steps, IncludeTheEarlierPowerLossesOfTheNodeThatDiffers) {
  Recording run;
  const Value power = Value::map({{"disk", "lose_unsynced"}});
  run.event(0s, composed::episode_note({}, 1s));
  run.fault(1s, 1s, {"kill", {"n2"}, {}, power}, {}, Value::map({{"undone", "“rename a to b”"}}));
  run.fault(3s, 1s, {"kill", {"n1"}, {}, power});
  run.event(5s, composed::episode_note({}, 1s));
  run.fault(6s, 1s, {"kill", {"n3"}});
  run.event(
      8s, to_note({.kind = SystemEvent::Kind::diverged, .nodes = {"n1", "n2"}, .time = Instant(8s), .outlier = "n2"}));
  const History history = run.history();
  const auto steps = runner::account_of_finding(history, {}, node_findings(history).at(0)).steps;
  ASSERT_EQ(steps.size(), 3U);
  EXPECT_TRUE(steps[0].text.ends_with("“rename a to b”")) << steps[0].text;
  EXPECT_EQ(steps[1].nodes, Nodes{"n3"});
  EXPECT_EQ(steps[2].nodes, Nodes{"n2"});
}

TEST(Steps, DateTheElectionOfATestBeforeTheWriteThatProvedIt) {
  const auto step = [](const char* json) {
    return Event{
        .type = EventType::info, .process = nemesis_process, .f = "test-step", .value = parse_json(json).value()};
  };
  Recording run;
  run.event(0s, composed::episode_note(parse_episode("test=current-reads,variant=cut-leader").value(), 1s));
  run.event(1s, step(R"({"change":"leader","nodes":["n1"],"number":1,"text":"n1 leads term 1."})"));
  run.leader(2s, "n2", 2);
  run.event(4s,
            step(R"({"change":"leader","nodes":["n2"],"number":2,"text":"n2 leads term 2, and commits a write."})"));
  const auto steps = runner::account_of_finding(run.history(), {}, {.sentence = "n2 crashed"}).steps;
  ASSERT_EQ(steps.size(), 3U);
  EXPECT_EQ(steps[1].nodes, Nodes{"n2"});
  EXPECT_EQ(steps[1].time, Instant(2s));
}

TEST(Steps, NeitherDateAnElectionByItsSampleNorListManyFiles) {
  Recording run;
  run.event(1s, to_note({.kind = SystemEvent::Kind::status, .nodes = {"n1"}, .status = {.role = "leader", .term = 2}}));
  run.fault(2s, 1s, {"kill", {"n2"}, {}, Value::map({{"disk", "lose_unsynced"}})}, {},
            Value::map({{"undone", std::string(900, 'f')}}));
  const auto steps = runner::account_of_finding(run.history(), {}, {.sentence = "n2 crashed"}).steps;
  EXPECT_EQ(steps.at(0).text, "n1 is seen as leader in term 2");
  EXPECT_EQ(steps.at(0).kind, FindingAccount::Step::Kind::leader);
  EXPECT_TRUE(steps.at(1).text.ends_with("undoes changes that were not synced")) << steps.at(1).text;
}

TEST(Steps, EndAtTheFinding) {
  Recording run;
  run.fault(1s, 9s, {"pause", {"n1"}});
  run.fault(2s, 9s, {"crash_point", {"n2"}}, {}, Value::map({{"crashed", 1}, {"call", "write log"}}));
  run.event(3s, {.process = 0, .f = "write", .value = 1});
  run.fault(5s, 1s, {"kill", {"n3"}});
  run.event(7s, Event{.type = EventType::ok, .process = 0, .f = "write", .value = 1}.with("node", "n2"));
  Verdict verdict;
  verdict.anomalies.push_back({.name = "inversion", .core = {0}});
  const Finding finding{.sentence = "It is wrong", .time = Instant(4s), .cause = "inversion"};
  EXPECT_EQ(runner::numbered_steps(runner::account_of_finding(run.history(), verdict, finding)),
            (std::vector<std::string>{"1. n1 is paused. (1 s)", "2. client 0 begins write 1 at n2. (3 s)",
                                      "3. It is wrong. (4 s)"}));
}

TEST(RefusedRequests, MakeAReplayNoEvidenceUnlessTheFindingHadThemToo) {
  const auto answered = [](const std::vector<Value>& refusals, bool is_unknown = false) {
    Recording run;
    Duration at{};
    for (const Value& refusal : refusals)
      run.fault(at += 1s, 1ms, {"action", {"n1"}, {}, Value::map({{"name", "compact"}})}, {},
                Value::map({{"refused", refusal}, {"unknown_request", is_unknown}}));
    return run.history();
  };
  const triage::StepNames refused = triage::actions_refused_before(answered({"HTTP 503"}), Instant::max());
  EXPECT_NE(triage::refused_request(answered({"HTTP 503"}), {}), "");
  EXPECT_EQ(triage::refused_request(answered({"HTTP 503", Value()}), {}), "");
  EXPECT_EQ(triage::refused_request(answered({"HTTP 503"}), refused), "");
  EXPECT_NE(triage::refused_request(answered({"HTTP 403"}), refused), "");
  EXPECT_EQ(triage::refused_request(answered({"HTTP 403"}), {"compact"}), "");
  EXPECT_NE(triage::refused_request(answered({"no such route"}, true), {"compact"}), "");
}

}  // namespace
}  // namespace faultline
