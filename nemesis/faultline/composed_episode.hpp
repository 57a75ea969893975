// ComposedEpisode: one episode of a live run as a plain value. docs/internals/episodes.md describes its parts.
//
// It names nodes by role and has no times, because each of its steps waits for its effect. What is still left to chance
// follows from `seed`. The first word of each part is the plainest, and the default. Pure.
#pragma once

#include <cstdint>
#include <faultline/result.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace faultline {

struct ComposedEpisode {
  enum class Condition : std::uint8_t {
    absent,
    slow_disk,
    failing_writes,
    slow_failing_writes,
    failing_sync,
    delay_in,
    delay_out,
    loss
  };
  enum class Scope : std::uint8_t { leader, follower, followers, all };
  enum class Disruption : std::uint8_t { absent, partition, hold, deaf, mute, pause, kill, power };
  enum class Victim : std::uint8_t { follower, leader, each_leader };
  enum class Length : std::uint8_t { election, race, changes, snapshot, failover };
  enum class Backlog : std::uint8_t { absent, few, burst };
  enum class Command : std::uint8_t { absent, add_member, remove_member, voter_joins, voter_leaves, non_voter, action };
  enum class Timing : std::uint8_t { meanwhile, before, at_victim };
  enum class Sequel : std::uint8_t { absent, next_leader, leader_restart, victim_restart, thin_quorum };
  enum class Wake : std::uint8_t { connected, cut_off };
  enum class Strike : std::uint8_t { absent, kill, power, error, partition };
  enum class Transition : std::uint8_t { write, comeback, snapshot, vote, member_change, start };
  enum class Restart : std::uint8_t { absent, kill, power, transfer, bit_flip, truncate };
  enum class Preload : std::uint8_t { absent, rollover };
  enum class Restarted : std::uint8_t { victim, all };
  enum class Loss : std::uint8_t { unsynced, torn, reordered, held_syncs };
  enum class Load : std::uint8_t { steady, trickle, silence, burst };

  Condition condition = {};
  Scope condition_on = {};
  Disruption disruption = {};
  Victim victim = {};
  Length length = {};
  Backlog backlog = {};
  Command command = {};
  std::string action = {};  // of Command::action
  Timing command_at = {};
  Sequel sequel = {};
  Wake wake = {};
  Strike strike = {};
  Transition strike_at = {};
  std::uint64_t call = 0;  // the number of the file call that is struck; 0: the strike comes after a sampled time
  Restart restart = {};
  Restarted restart_on = {};
  Loss loss = {};
  Load load = {};
  std::string compaction = {};  // the action that makes a node take a snapshot; empty: writes alone must do
  std::uint64_t writes = 0;     // before a snapshot; 0: as many as the run has found necessary
  std::uint64_t seed = 0;
  Preload preload = {};
  // Not empty: the episode is this test of the Raft suite. Only its restart, compaction, writes and seed then have an effect.
  std::string test = {}, variant = {};
  // Not empty: the episode is these steps, such as "isolate:leader". It has the parts of a test, and may play its script.
  std::vector<std::string> walk = {};

  [[nodiscard]] bool is_scripted() const { return !test.empty() || !walk.empty(); }
  // Whether the victim keeps running while it is away.
  [[nodiscard]] bool cuts_links() const {
    return disruption >= Disruption::partition && disruption <= Disruption::mute;
  }
  [[nodiscard]] bool corrupts() const { return restart >= Restart::bit_flip; }
  [[nodiscard]] bool changes_members() const { return command != Command::absent && command != Command::action; }
  [[nodiscard]] bool strikes_at(Transition transition) const {
    return strike != Strike::absent && strike_at == transition;
  }

  friend bool operator==(const ComposedEpisode&, const ComposedEpisode&) = default;
};

// "disruption=pause,disruption-on=leader,length=changes,load=steady,seed=7", without the parts that are absent.
std::string to_text(const ComposedEpisode& episode);
// Bad input: an unknown part or word, or a part that has no effect beside the others.
Result<ComposedEpisode> parse_episode(std::string_view text);

// The fault groups that a cluster must be set up for.
std::vector<std::string> groups_of(const ComposedEpisode& episode);

// The episodes that differ from it by one part that has its plainest word.
std::vector<ComposedEpisode> plainer_episodes(const ComposedEpisode& episode);

}  // namespace faultline
