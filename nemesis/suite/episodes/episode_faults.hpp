// EpisodeFaults makes the faults of one composed episode, and samples their times and sizes. Pure.
#pragma once

#include <faultline/composed_episode.hpp>
#include <faultline/grudge.hpp>
#include <faultline/rng.hpp>
#include <faultline/time.hpp>

#include "nemesis/suite/stage/nemesis_calls.hpp"

namespace faultline::composed {

class EpisodeFaults {
 public:
  // `files` are the globs to which failing calls and crash points are limited; empty: any file.
  EpisodeFaults(ComposedEpisode episode, Duration election_time, std::vector<std::string> files = {})
      : episode_(std::move(episode)), election_time_(election_time), files_(std::move(files)) {}

  // Each choice has a stream of its own, so that it stays the same when another part of the episode is removed.
  [[nodiscard]] Rng chance(std::string_view choice) const { return Rng(episode_.seed).fork(choice); }
  // Log-uniform between these hundredths of the election time.
  [[nodiscard]] Duration time(std::string_view choice, std::uint64_t low, std::uint64_t high) const;

  // How long the condition holds up each message or file call.
  [[nodiscard]] Duration latency() const;
  [[nodiscard]] bool is_disk_failing() const;
  [[nodiscard]] std::vector<Fault> condition(const Nodes& nodes) const;
  // Takes the victim away from the other members. REQUIRES: `how` is not none.
  [[nodiscard]] Fault absence(ComposedEpisode::Disruption how, const NodeName& victim, const Nodes& members) const;
  [[nodiscard]] Fault power_loss(const Nodes& nodes) const;
  // How long the call of a crash point waits first.
  [[nodiscard]] Duration strike_hold() const;
  // REQUIRES: the episode strikes at a file call.
  [[nodiscard]] Fault strike(const NodeName& victim) const;
  // REQUIRES: the episode corrupts a file.
  [[nodiscard]] Fault corruption(const NodeName& victim) const;
  // An action, or a member change that is requested once. REQUIRES: the episode has such a command.
  [[nodiscard]] Fault command(const Nodes& addressees) const;

 private:
  [[nodiscard]] const char* lost_writes() const;
  [[nodiscard]] Fault on_files(const Nodes& nodes, const char* kind, std::vector<Value::Entry> parameters) const;

  ComposedEpisode episode_;
  Duration election_time_;
  std::vector<std::string> files_;
};

}  // namespace faultline::composed
