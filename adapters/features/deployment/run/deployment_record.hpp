// What was done to a running cluster, and what became of it: the facts, and the properties and findings that follow. Pure.
#pragma once

#include <faultline/properties.hpp>

#include "keys/write_once_keys.hpp"
#include "mark_effects.hpp"

namespace faultline::runner {

struct OperatorRecord {
  std::vector<TestGoal> goals = {};  // one for the command, or for each action
  std::string refusal = {};          // why the next action was not begun
  bool has_struck = false;
  bool has_compared_first = false;  // all members agreed before the first strike
  std::size_t identified = 0;       // members
  Duration command_time{};
  bool has_unfinished_strike = false;  // it was cut short without an undo, or its undo failed
  bool has_left_processes = false;
  std::optional<Duration> quiet_for = {};  // at the end
  std::string unrest = {};                 // why it was not quiet
  std::optional<SystemEvent> crash_loop = {};
  std::vector<NodeName> missing = {};  // members that did not come back, although the clients were served
  // These are of faults in place.
  bool are_hosts_healed = false;               // Each has confirmed it.
  std::vector<NodeName> without_journal = {};  // members whose logs were not read
  std::optional<Error> failure = {};           // A host could not be used, or was lost.
};

// "Nothing was struck, because …". REQUIRES: there is a refusal.
std::string refusal_sentence(const OperatorRecord& operated);

struct DeploymentRecord {
  live::ClusterState before = {}, after = {};
  OperatorRecord operated = {};
  EffectEvidence effect = {};
  std::optional<WriteAudit> writes = {};
  Instant first_lost_write = no_time, end = no_time;
  bool has_compared_members = false;
  std::vector<live::Unexamined> unexamined = {};
  std::string why_uncounted = {};  // why no keys were written once
  std::string why_unlocked = {};   // why other runs could not be kept from striking
  bool was_cut_short = false;      // by an interrupt, an error, or the end that Faultline put to the command
};

std::vector<TestGoal> deployment_goals(const DeploymentRecord& record);
std::vector<Property> deployment_properties(const RunConfig& config, const DeploymentRecord& record);
// Missing members and lost writes.
std::vector<SystemEvent> deployment_findings(const RunConfig& config, const DeploymentRecord& record);

}  // namespace faultline::runner
