// Who led when, as far as a history shows it. Every count of leader changes, and every picture of them, reads this list.
// Pure; not installed.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

// One leader's time in office. A node that is elected again in a later term begins a new one.
struct Leadership {
  std::string node;  // empty if the history shows only that the term rose
  std::optional<std::int64_t> term;
  EventIndex seen = none;  // the event that first shows it
  Instant from = no_time;
  // When the node was seen in another role, or its successor was seen. It is no_time if neither happened.
  Instant to = no_time;
};

// In order of time. The source is the first of these that shows a leader: the samples of the status probe, the notes
// about the members of a deployment, and the fields `raft_term` and `leader` of the clients' answers.
std::vector<Leadership> leaderships(const History& history);
// The same without the clients' answers, so it takes no time that grows with their number.
std::vector<Leadership> sampled_leaderships(const History& history);

// What one node has said of itself.
struct RoleSample {
  std::string node;
  bool leads = false;
  std::optional<std::int64_t> term;
  EventIndex note = none;
  Instant time = no_time;
};
// In order of time: those of the status probe, or else those in the notes about the members of a deployment.
std::vector<RoleSample> role_samples(const History& history);

// When each leader was first seen in its term, which may be in an answer before its status was sampled.
std::map<std::pair<std::string, std::int64_t>, Instant> first_sightings(const History& history);

// The node that led at that time; empty if none did, or if it is not known.
std::string leader_at(std::span<const Leadership> leaderships, Instant time);

}  // namespace faultline
