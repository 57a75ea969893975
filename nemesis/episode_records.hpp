// The situations that episodes bring about, and the notes by which a history records them. Pure.
//
//   episode      {"parts":"disruption=kill,…","election_time":"300ms"}   an episode begins
//   situation    {"name":"return-by-log","node":"n2"}                    it was seen; the node is the victim
//                                                                        "certain":false if it was only inferred
//   election     {"ms":280}                                              an undisturbed election took this long
//   episode-end                                                          its audits have passed
#pragma once

#include <array>
#include <faultline/composed_episode.hpp>
#include <faultline/history.hpp>
#include <map>
#include <optional>

#include "test_notes.hpp"

namespace faultline::composed {

enum class Situation : std::uint8_t {
  new_leader,
  replaced_entries,
  deposed_while_paused,
  return_by_log,
  return_by_snapshot,
  own_snapshot,
  write,
  vote,
  start,
  member_change,
  missed_member_change,
  abandoned_member_change,
  transfer_with_absentee,
  thin_quorum,
  cluster_restart,
  late_messages,
  failed_call,
  rollover,
  corruption,
};

struct SituationRow {
  std::string_view name, text;
  std::string_view needs;  // a word of an episode that brings it about
  // The parts that it takes at once, if independent samples seldom have them. Words with | between them are alternatives.
  std::string_view parts = {};
};

// By Situation.
inline constexpr auto situation_rows = std::to_array<SituationRow>({
    {"new-leader", "a leader was replaced", "disruption-on=leader",
     "disruption-on=each-leader,condition=none|slow-disk,condition-on=all,backlog=few"},
    {"replaced-entries", "a deposed leader's entries were replaced", "disruption=partition",
     "disruption=partition,disruption-on=leader,length=changes|long,backlog=few|burst"},
    {"deposed-while-paused", "a paused leader woke up deposed", "disruption=pause",
     "disruption=pause,disruption-on=leader,length=changes,wake=cut-off"},
    {"return-by-log", "a follower returned and caught up", "length=changes"},
    {"return-by-snapshot", "a follower returned by snapshot", "length=long",
     "disruption-on=follower,length=long,sequel=leader-restart"},
    {"own-snapshot", "a node failed in its own snapshot", "call=any"},
    {"write", "a node failed in a write", "call=any"},
    {"vote", "a node failed in an election", "call=any"},
    {"start", "a node failed in its start", "call=any"},
    {"member-change", "a node failed in a member change", "strike-at=member-change"},
    {"missed-member-change", "a voter joined or left while another was away", "command=voter-joins",
     "disruption-on=follower,length=long,command=voter-joins"},
    {"abandoned-member-change", "a leader was deposed during a member change", "command=remove-member",
     "disruption=partition,disruption-on=leader,command=add-member|remove-member"},
    {"transfer-with-absentee", "a transfer began while a node was away", "command=transfer",
     "disruption-on=follower,length=changes,command=transfer,command-at=meanwhile"},
    {"thin-quorum", "a majority rested on a node that had lost power", "sequel=thin-quorum",
     "disruption-on=follower,length=changes,sequel=thin-quorum"},
    {"cluster-restart", "all nodes restarted at once", "restart=kill"},
    {"late-messages", "messages were late in one direction", "condition=delay-in",
     "condition=delay-in,condition-on=leader,disruption=none|mute,disruption-on=leader,length=changes,"
     "command=none|transfer,load=steady"},
    {"failed-call", "a file call returned an error", "strike=error",
     "condition=failing-writes,condition-on=leader|follower,disruption=none,command=none|remove-member"},
    {"rollover", "files were filled until they rolled over", "preload=rollover"},
    {"corruption", "a node was started on a damaged file", "restart=bit-flip"},
});
static_assert(situation_rows.size() == static_cast<std::size_t>(Situation::corruption) + 1);

inline std::string name_of(Situation situation) {
  return std::string(situation_rows[static_cast<std::size_t>(situation)].name);
}

// The transition in which the episode means to strike.
Situation struck_situation(const ComposedEpisode& episode);

struct TestStep {
  Instant time;
  std::string text;
  std::optional<StepChange> change = {};
};

Event episode_note(const ComposedEpisode& episode, Duration election_time);
Event situation_note(Situation situation, const std::string& victim, bool is_certain = true);
Event election_note(Duration took);
Event episode_end_note();

struct EpisodeRecord {
  ComposedEpisode episode;
  Duration election_time{};
  Instant began = {}, ended = no_time;  // it has no end if it failed, or if the run ended first
  std::vector<std::string> situations = {};
  std::optional<StrikeRecord> strike = {};
  std::vector<Duration> elections = {};
  std::vector<TestStep> test_steps = {};
  std::optional<TestResult> test_result = {};                   // none if the run ended first
  std::vector<std::pair<Instant, TestPhase>> test_phases = {};  // Version 0.4.0 recorded none.
  std::map<std::size_t, Instant> walk_steps = {};               // when each began that was not missed, by its index

  [[nodiscard]] TestPhase phase_at(Instant time) const;
  // "the test figure-8 was not reached: n1 did not win"; empty if it was, or if the episode is no test.
  [[nodiscard]] std::string why_unreached() const;
};

// Malformed notes are skipped.
std::vector<EpisodeRecord> episode_records(const History& history);

}  // namespace faultline::composed
