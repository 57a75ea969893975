#include "episode_records.hpp"

#include <algorithm>

#include "drawing/draw.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::composed {

using namespace stored_fields;

Situation struck_situation(const ComposedEpisode& episode) {
  using enum Situation;
  const Situation comeback = episode.length == ComposedEpisode::Length::snapshot ? return_by_snapshot : return_by_log;
  const std::array by_transition{write, comeback, own_snapshot, vote, member_change, start};
  return by_transition[static_cast<std::size_t>(episode.strike_at)];
}

Event episode_note(const ComposedEpisode& episode, Duration election_time) {
  return note_of("episode", Value::map({{"parts", to_text(episode)}, {"election_time", exact(election_time)}}));
}

Event situation_note(Situation situation, const std::string& victim, bool is_certain) {
  return note_of("situation", Value::map({{"name", name_of(situation)}, {"node", victim}, {"certain", is_certain}}));
}

Event election_note(Duration took) {
  return note_of("election", Value::map({{"ms", took / std::chrono::milliseconds(1)}}));
}

Event episode_end_note() { return note_of("episode-end", {}); }

TestPhase EpisodeRecord::phase_at(Instant time) const {
  TestPhase current = test_phases.empty() ? TestPhase::decisive : TestPhase::preparation;
  for (const auto& [since, phase] : test_phases) {
    if (since <= time) current = phase;
  }
  return current;
}

std::string EpisodeRecord::why_unreached() const {
  const TestResult result = test_result.value_or(TestResult{.detail = "the run ended first"});
  if (!episode.is_scripted() || result.reach == TestResult::Reach::reached) return {};
  if (!episode.walk.empty()) return "the walk did not get to its end: " + result.detail;
  return "the test " + episode.test + " was not reached: " + result.detail;
}

std::vector<EpisodeRecord> episode_records(const History& history) {
  std::vector<EpisodeRecord> records;
  for (const EventIndex note : history.notes()) {
    const std::string& f = history.functions()[history.function(note)];
    const Value& fields = history.value(note);
    if (f == "episode") {
      const auto episode = parse_episode(as_string(fields.get("parts")));
      const auto election_time = parse_duration(as_string(fields.get("election_time")));
      if (episode && election_time) records.push_back({episode.value(), election_time.value(), history.time(note)});
    }
    if (records.empty()) continue;
    EpisodeRecord& record = records.back();
    if (f == "situation") record.situations.push_back(as_string(fields.get("name")));
    if (f == "strike")
      record.strike = {as_string(fields.get("name")), as_count(fields.get("calls")), fields.get("hit") == Value(true)};
    if (f == "election")
      record.elections.emplace_back(std::chrono::milliseconds(as_count(fields.get("ms")) % INT32_MAX));
    if (f == "test-step")
      record.test_steps.push_back({history.time(note), as_string(fields.get("text")), step_change_in(fields)});
    if (f == "test-phase") record.test_phases.emplace_back(history.time(note), test_phase_in(fields));
    if (const std::size_t index = as_count(fields.get("number")) - 1;
        f == "walk-step" && index < record.episode.walk.size()) {
      record.walk_steps[index] = history.time(note);
      if (fields.get("missed") == Value(true)) record.walk_steps.erase(index);
    }
    if (f == "test-result") record.test_result = test_result_in(fields);
    if (f == "episode-end") record.ended = history.time(note);
  }
  return records;
}

}  // namespace faultline::composed
