#include "nemesis/suite/episodes/sampler.hpp"
#include "options.hpp"
#include "toy_cluster.hpp"

namespace faultline::composed {
namespace {

using namespace std::chrono_literals;
using Names = std::vector<std::string>;

History play(ToyCluster& cluster, const char* parts, std::size_t times = 1) {
  return cluster.play(std::vector(times, parse_episode(parts).value()));
}

// The completed steps of the nemesis, each with its nodes.
Names steps_in(const History& history) {
  Names steps;
  for (const EventIndex note : history.notes()) {
    const Event event = history.event(note);
    if (event.type != EventType::info || event.extra.get("decision").is_null()) continue;
    steps.push_back(event.f);
    if (!event.value.get("nodes").is_list()) continue;
    for (const Value& node : event.value.get("nodes").as_list()) steps.back() += " " + std::string(node.as_text());
  }
  return steps;
}

// The successful operations between the first notes with these names.
std::vector<Event> successes_between(const History& history, std::string_view first, std::string_view last) {
  std::vector<Event> events;
  bool has_begun = false;
  for (EventIndex i = 0; i < history.size() && history.event(i).f != last; ++i) {
    has_begun = has_begun || history.event(i).f == first;
    if (has_begun && history.event(i).type == EventType::ok) events.push_back(history.event(i));
  }
  return events;
}

TEST(EpisodePlayer, TheLeaderStaysAwayUntilAnotherIsElectedHoweverLongThatTakes) {
  for (const Duration election : {200ms, 7000ms}) {
    ToyCluster cluster;
    cluster.election = election;
    const auto records = episode_records(play(cluster, "disruption=pause,disruption-on=leader,length=election", 2));
    ASSERT_EQ(records.size(), 2U);
    for (const EpisodeRecord& record : records)
      EXPECT_EQ(record.situations, (Names{"new-leader", "deposed-while-paused"}));
    EXPECT_LE(std::chrono::abs(records[1].election_time - election), election / 5);
  }
}

TEST(EpisodePlayer, AVictimMissesADeleteAnOverwriteAndAnAppend) {
  ToyCluster cluster;
  const History history = play(cluster, "disruption=kill,length=changes,load=silence");
  std::set<std::string> functions;
  for (const Event& event : successes_between(history, "start-kill", "stop-kill")) functions.insert(event.f);
  EXPECT_EQ(functions, (std::set<std::string>{"append", "delete", "put"}));
  EXPECT_EQ(episode_records(history).at(0).situations, Names{"return-by-log"});
}

TEST(EpisodePlayer, WritesAreDoubledUntilTheLeaderHasDroppedWhatTheVictimLacks) {
  ToyCluster cluster;
  cluster.kept_entries = 200;
  const History history = play(cluster, "disruption=kill,length=long,load=silence");
  EXPECT_GT(successes_between(history, "start-kill", "stop-kill").size(), 200U);
  EXPECT_EQ(episode_records(history).at(0).situations, Names{"return-by-snapshot"});
}

TEST(EpisodePlayer, WhatDidNotHappenIsNoSituation) {
  constexpr const char* parts = "disruption=partition,disruption-on=leader,length=changes,backlog=few";
  ToyCluster healthy, refusing, blind;
  refusing.refused_kind = "partition";
  blind.has_status = false;
  EXPECT_EQ(episode_records(play(healthy, parts)).at(0).situations,
            (Names{"new-leader", "return-by-log", "replaced-entries"}));
  for (ToyCluster* cluster : {&refusing, &blind}) {
    const EpisodeRecord record = episode_records(play(*cluster, parts)).at(0);
    EXPECT_EQ(record.situations, Names());
    EXPECT_NE(record.ended, no_time);
  }
}

TEST(EpisodePlayer, AnAuditComesBeforeAndAfterTheRestartAndReadsEachKeyThroughEveryNode) {
  ToyCluster cluster;
  const History history = play(cluster, "disruption=pause,disruption-on=leader,restart=kill,load=silence");
  EXPECT_EQ(steps_in(history), (Names{"start-pause n2", "stop-pause n2", "await-replicas", "start-kill n2",
                                      "stop-kill n2", "await-replicas"}));
  for (const auto& [first, last] : {std::pair("await-replicas", "start-kill"), std::pair("stop-kill", "episode-end")}) {
    std::map<std::string, std::set<NodeName>> readers;
    for (const Event& event : successes_between(history, first, last)) {
      if (event.f == "get")
        readers[std::string(event.key.as_text())].insert(std::string(event.extra.get(addressee_field).as_text()));
    }
    EXPECT_EQ(readers.size(), 5U);
    for (const auto& [key, nodes] : readers) EXPECT_EQ(nodes.size(), 3U) << key;
  }
}

TEST(EpisodePlayer, AnAuditReadsThroughEveryNodeEvenIfTheFirstProbeSawOnlyOneServe) {
  ToyCluster cluster;
  cluster.serving = Availability::Level::somewhere;
  std::set<Value> readers;
  for (const Event& event :
       successes_between(play(cluster, "disruption=pause,load=silence"), "await-replicas", "episode-end")) {
    if (event.f == "get") readers.insert(event.extra.get(addressee_field));
  }
  EXPECT_EQ(readers.size(), 3U);
}

TEST(EpisodePlayer, NoFaultFollowsAnAuditThatFailed) {
  ToyCluster cluster;
  cluster.loses_restarted_nodes = true;
  const History history = play(cluster, "disruption=kill,disruption-on=leader,length=changes,restart=kill", 3);
  EXPECT_EQ(steps_in(history), (Names{"start-kill n2", "stop-kill n2", "await-replicas"}));
  EXPECT_EQ(episode_records(history).at(0).ended, no_time);
}

TEST(EpisodePlayer, TheSweepStrikesEveryFileCallAndFindsTheLast) {
  Experience experience;
  for (std::uint64_t seed = 0; seed < 11; ++seed) {
    ToyCluster cluster;
    cluster.file_calls = 7;
    const auto options = options_with(seed, "disruption=none,strike=kill,strike-at=start,restart=none,load=silence");
    experience.add(episode_records(cluster.play(sample_composed(options, 1, experience))).at(0), 1s);
    experience = Experience::from_value(experience.to_value());
  }
  const Experience::Sweep& sweep = experience.sweeps.at("start");
  EXPECT_TRUE(sweep.has_end);
  EXPECT_EQ(sweep.calls, 7U);
  EXPECT_EQ(sweep.hit.size(), 7U);
}

TEST(EpisodePlayer, EverySampledEpisodeEndsWithItsFaultsHealed) {
  const Names refused{"", "", "", "kill", "partition", "membership", "action"};
  for (std::uint64_t seed = 0; seed < 28; ++seed) {
    ToyCluster cluster;
    cluster.has_status = seed % 4 != 0;
    cluster.refused_kind = refused[seed % refused.size()];
    const auto records = episode_records(cluster.play(sample_composed(options_with(seed), 4, {.episodes = 1})));
    EXPECT_EQ(records.size(), 4U);
    EXPECT_NE(records.back().ended, no_time) << to_text(records.back().episode);
    EXPECT_EQ(cluster.faults_in_force(), 0U) << seed;
  }
}

TEST(EpisodePlayer, OnlyEntriesThatTheLeaderHasDroppedProveHowAVictimCaughtUp) {
  for (const bool is_long : {false, true}) {
    ToyCluster cluster;
    const History history = play(cluster, is_long ? "disruption=kill,length=long" : "disruption=kill,length=changes");
    const auto is_certain = [&](EventIndex note) { return history.value(note).get("certain") == Value(true); };
    EXPECT_EQ(std::ranges::any_of(history.notes(), is_certain), is_long);
  }
}

}  // namespace
}  // namespace faultline::composed
