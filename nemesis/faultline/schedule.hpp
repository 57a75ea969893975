// Schedule: a run's faults as data: printed, stored as schedule.json, replayed, shrunk.
//
//   {"version":1,"seed":23496,"decisions":[
//    {"id":1,"at":"2500ms","for":"4s","fault":{"kind":"partition","grudge":{"n2":["n1"],"n3":["n1"]}}},
//    {"id":2,"on":{"frame":"AppendEntries","from":"n2","to":"n3","nth":3},"for":"1s","fault":{"kind":"kill","nodes":["n2"]}}]}
//
// Reading is strict: an unknown kind, field or node is bad input. Durations need units. What a fault leaves open
// (shape, target) is drawn when the decision fires; a schedule taken from a history leaves nothing open.
#pragma once

#include <faultline/composed_episode.hpp>
#include <faultline/fault.hpp>
#include <faultline/generator.hpp>
#include <faultline/grudge.hpp>
#include <faultline/history.hpp>

#include <functional>
#include <optional>
#include <span>
#include <variant>

namespace faultline {

// The nth frame of that name on the link.
struct FrameTrigger {
  std::string frame;
  NodeName from, to;
  std::uint64_t nth = 1;
  friend bool operator==(const FrameTrigger&, const FrameTrigger&) = default;
};
// Before or after the nth system call of that name on a file (a glob, relative to the node's data).
struct CallTrigger {
  std::string call;
  NodeName node;
  std::string file;  // empty: any
  std::uint64_t nth = 1;
  bool after = false;  // "edge": "before" or "after"
  friend bool operator==(const CallTrigger&, const CallTrigger&) = default;
};
// The nth time the node takes the role.
struct RoleTrigger {
  std::string role;  // leader, candidate, follower
  NodeName node;     // empty: any
  std::uint64_t nth = 1;
  friend bool operator==(const RoleTrigger&, const RoleTrigger&) = default;
};
// The end of another decision's fault, or the moment when it has been applied.
struct HealTrigger {
  // The nodes that this decision hits, relative to those that the other one hit. `own`: as its fault says. `inbound`: the
  // links that lead to the same nodes, for a packet fault or a clog.
  enum class Victims : std::uint8_t { own, same, others, another, inbound };

  std::uint64_t decision = 0;
  bool at_start = false;
  Victims victims = Victims::own;
  friend bool operator==(const HealTrigger&, const HealTrigger&) = default;
};
// The nth line of a node's log that matches a regular expression.
struct LogTrigger {
  std::string pattern;
  NodeName node;  // empty: any
  std::uint64_t nth = 1;
  friend bool operator==(const LogTrigger&, const LogTrigger&) = default;
};
// The first successful write after the decisions above this one have ended, or the end of the wait for it.
struct RecoveryTrigger {
  Duration within{};
  friend bool operator==(const RecoveryTrigger&, const RecoveryTrigger&) = default;
};
struct EventTrigger {
  std::variant<FrameTrigger, CallTrigger, RoleTrigger, HealTrigger, LogTrigger, RecoveryTrigger> what;
  Duration after{};  // further delay
  friend bool operator==(const EventTrigger&, const EventTrigger&) = default;
};

struct Decision {
  std::uint64_t id = 0;                       // >= 1, unique in its schedule
  std::variant<Duration, EventTrigger> when;  // since the run began, or an event
  std::optional<Duration> lasts;              // absent: until the run heals everything
  Fault fault;
  friend bool operator==(const Decision&, const Decision&) = default;
};

struct Schedule {
  std::uint64_t seed = 0;
  std::vector<Decision> decisions;
  // Instead of decisions. Only a live run plays them, one after the other, and it ends with the last.
  std::vector<ComposedEpisode> episodes = {};
  Duration election_time{};  // their unit until the run has measured it; zero: not known
  friend bool operator==(const Schedule&, const Schedule&) = default;
};

// {"role":"leader","nth":2,"after":"20ms"}, as in a decision's "on".
Value to_value(const EventTrigger& trigger);
Result<EventTrigger> trigger_from_value(const Value& value, const Nodes& nodes);

// Of version 1, or 2 if it has episodes. Durations are written exactly, in the largest unit that divides them.
Value to_value(const Schedule& schedule);
// `nodes`: those of the cluster; empty: not known, any name will do.
Result<Schedule> schedule_from_value(const Value& value, const Nodes& nodes);

// What was really done, from the notes of a history: faults that were applied, as they were resolved, at the time they
// were asked for, or at the event, where the note tells of one.
Schedule schedule_from_history(const History& history, std::uint64_t seed);
// The same to be performed again, where another node may lead: what was asked for the leader is for the leader, not for
// the node that led then. Defaults are spelled out (action::with_defaults). Of a run of composed episodes, those that began.
Schedule schedule_to_repeat(const History& history, std::uint64_t seed);
// In that sense what schedule_from_history() told of a run.
Schedule aimed_at_roles(Schedule schedule);

// Whether the success of a client's operation shows that the cluster has recovered: a stale read needs no quorum.
[[nodiscard]] bool shows_recovery(std::string_view f);

// Whether the trigger needs a world that watches for it. The others are seen in the history.
[[nodiscard]] bool needs_watching(const EventTrigger& trigger);

// Whether a decision waits for recovery or for the start of another, or has relative victims. Only replay() performs
// such a schedule.
[[nodiscard]] bool follows_history(const Schedule& schedule);

// Whether, and when, what a decision waits for has happened: a frame, a call, a role, a log line. Asked again and again, of these
// decisions alone, until it says a time; it never takes that back. (The heal of another decision is seen in the
// history.)
using HasHappened = std::function<std::optional<Instant>(std::uint64_t decision)>;

// A fault that is in force later than this after its time counts as late. The completion of its start then has the
// extra `late`, in nanoseconds, if the world was the cause.
inline constexpr Duration punctuality = std::chrono::milliseconds(50);

// Performs the schedule as process -1, at its times since the run began and after the events it waits for; a decision
// that is late happens at once, and keeps its duration. Invocations
// carry the extra `decision`, and `on` with the trigger if there is one. Without `happened`, a schedule that waits for
// frames, calls, roles or log lines is refused, naming the decisions.
// A schedule with relative victims needs the cluster's nodes. A recovery is seen only if the generator
// is told of the clients' events too, as under any(); under on_nemesis() each such wait takes its whole time.
Result<Generator> replay(const Schedule& schedule, HasHappened happened = {}, const Nodes& nodes = {});
// The same, and it looks before anything can cure a stuck follower. Once the faults of an episode have ended, it invokes
// `await-replicas`. Until that completes, it neither waits for recovery nor ends a silence, a trickle or a member change
// that was requested once.
Result<Generator> replay_with_checks(const Schedule& schedule, HasHappened happened, const Nodes& nodes);

}  // namespace faultline
