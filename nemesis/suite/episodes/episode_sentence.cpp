#include "nemesis/episode_words.hpp"

#include <fmt/format.h>

#include <array>

#include "history/base/phrases.hpp"
#include "nemesis/suite/scripts/catalogue.hpp"
#include "nemesis/suite/walks/vocabulary.hpp"

namespace faultline::composed {
namespace {

// The phrases are in the order of the part's words, and the compiler checks that they reach `Last`.
template <auto Last, class... Phrases>
std::string phrase_for(decltype(Last) word, Phrases... phrases) {
  static_assert(sizeof...(phrases) == static_cast<std::size_t>(Last) + 1);
  return std::array{phrases...}.at(static_cast<std::size_t>(word));
}

std::string condition_phrase(const ComposedEpisode& episode) {
  if (episode.condition == ComposedEpisode::Condition::absent) return {};
  return phrase_for<ComposedEpisode::Condition::loss>(
             episode.condition, "", "a slow disk on ", "failing disk writes on ", "slow, failing disk writes on ",
             "a failing fsync on ", "late messages to ", "late messages from ", "packet loss at ") +
         phrase_for<ComposedEpisode::Scope::all>(episode.condition_on, "the leader", "a follower", "the followers",
                                                 "all nodes");
}

std::string absence_phrase(const ComposedEpisode& episode) {
  if (episode.disruption == ComposedEpisode::Disruption::absent) return {};
  std::string text = phrase_for<ComposedEpisode::Victim::each_leader>(episode.victim, "a follower ", "the leader ",
                                                                      "each new leader ");
  text += phrase_for<ComposedEpisode::Disruption::power>(episode.disruption, "", "is cut off", "has its messages held",
                                                         "cannot receive", "cannot send", "is paused", "is killed",
                                                         "loses power");
  if (episode.backlog != ComposedEpisode::Backlog::absent) text += " with writes pending";
  return text + phrase_for<ComposedEpisode::Length::failover>(episode.length, "", " for a moment", " and misses writes",
                                                              " and misses a snapshot", " and stays away for long");
}

std::string command_phrase(const ComposedEpisode& episode) {
  if (episode.command == ComposedEpisode::Command::action) return fmt::format("the action {} runs", episode.action);
  return phrase_for<ComposedEpisode::Command::non_voter>(episode.command, "", "a new member is requested",
                                                         "a member's removal is requested", "a voter joins",
                                                         "a voter leaves", "a non-voter joins");
}

std::string sequel_phrase(const ComposedEpisode& episode) {
  return phrase_for<ComposedEpisode::Sequel::thin_quorum>(episode.sequel, "", "the current leader goes away too",
                                                          "the leader restarts", "the absent node restarts",
                                                          "the other followers lose power and the leader is cut off");
}

std::string strike_phrase(const ComposedEpisode& episode) {
  if (episode.strike == ComposedEpisode::Strike::absent) return {};
  std::string text = episode.strike_at == ComposedEpisode::Transition::comeback ? "the absent node " : "a node ";
  text += phrase_for<ComposedEpisode::Strike::partition>(episode.strike, "", "is killed", "loses power",
                                                         "gets an I/O error", "is cut off");
  text += episode.call > 0 ? fmt::format(" at file call {} of ", episode.call) : " during ";
  return text + phrase_for<ComposedEpisode::Transition::start>(episode.strike_at, "a write", "its return",
                                                               "its snapshot", "an election", "a member change",
                                                               "its start");
}

std::string restart_phrase(const ComposedEpisode& episode) {
  using Restart = ComposedEpisode::Restart;
  const bool is_of_all = episode.restart_on == ComposedEpisode::Restarted::all || episode.is_scripted();
  if (is_of_all && episode.restart == Restart::kill) return "all nodes restart";
  if (is_of_all && episode.restart == Restart::power) return "all nodes lose power";
  return phrase_for<Restart::truncate>(episode.restart, "", "a node restarts", "a node loses power",
                                       "leadership is transferred", "a node restarts with a flipped bit",
                                       "a node restarts with a truncated file");
}

std::string test_phrase(const ComposedEpisode& episode) {
  const auto test = suite::find_test(episode.test);
  const std::string name = episode.test + (episode.variant.empty() ? "" : ":" + episode.variant);
  return test ? fmt::format("the test \"{}\" ({})", test.value()->title, name) : "the test " + name;
}

std::string walk_phrase(const ComposedEpisode& episode) {
  std::vector<std::string> phrases;
  for (const std::string& text : episode.walk) {
    const auto step = suite::parse_step(text);
    phrases.push_back(step ? suite::phrase_of(step.value()) : text);
  }
  phrases.push_back(restart_phrase(episode));
  return (episode.test.empty() ? "" : "with " + test_phrase(episode) + ": ") + join_non_empty(phrases, ", then ");
}

}  // namespace

std::string episode_headline(const ComposedEpisode& episode) {
  if (!episode.walk.empty()) return episode.test.empty() ? "random steps" : "random steps in the test " + episode.test;
  if (!episode.test.empty()) return fmt::format("the test {}:{}", episode.test, episode.variant);
  for (const std::string& phrase : {absence_phrase(episode), strike_phrase(episode), command_phrase(episode),
                                    restart_phrase(episode), condition_phrase(episode)}) {
    if (!phrase.empty()) return phrase;
  }
  return "clients write and read";
}

std::string episode_sentence(const ComposedEpisode& episode) {
  if (!episode.walk.empty()) return walk_phrase(episode);
  if (!episode.test.empty()) return join_non_empty({test_phrase(episode), restart_phrase(episode)}, ", then ");
  const bool commands_first = episode.command_at == ComposedEpisode::Timing::before;
  const bool wakes_cut_off = episode.wake == ComposedEpisode::Wake::cut_off;
  std::string steps = join_non_empty({commands_first ? command_phrase(episode) : "", absence_phrase(episode),
                                      commands_first ? "" : command_phrase(episode), sequel_phrase(episode),
                                      wakes_cut_off ? "the absent node wakes behind a partition" : "",
                                      strike_phrase(episode), restart_phrase(episode)},
                                     ", then ");
  if (steps.empty()) steps = "clients write and read";
  const std::string circumstances =
      join_non_empty({condition_phrase(episode),
                      phrase_for<ComposedEpisode::Load::burst>(episode.load, "", "few requests", "silent clients",
                                                               "a burst of writes"),
                      phrase_for<ComposedEpisode::Preload::rollover>(episode.preload, "", "large files")},
                     " and ");
  return circumstances.empty() ? steps : fmt::format("{} (with {})", steps, circumstances);
}

TestWords words_of_test(const ComposedEpisode& episode) {
  const suite::Test& test = *suite::find_test(episode.test).value();
  return {test.title, test.source, test.advice, episode.variant.ends_with(suite::control_word)};
}

}  // namespace faultline::composed
