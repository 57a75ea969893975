// The steps of which walks are made, each under its name. docs/reference/walks.md lists them. Pure.
//
// Stored findings spell these names out, so none may be removed or change its meaning.
#pragma once

#include <faultline/result.hpp>
#include <span>

#include "nemesis/suite/steps/scenario.hpp"

namespace faultline::suite {

// Nobody knows beforehand who will win an election, so a step names its node by its role.
enum class Role : std::uint8_t {
  leader,   // the node that has won the latest election, even if it has stepped down
  partner,  // the follower that has been in the majority for longest
  other,    // the follower that was last left out or deposed
  spare,    // the node that has joined, or is joining
};

// The nodes when a step begins.
struct Cast {
  Node node;  // that the step names
  Node leader;
  Node partner;    // A step may replace it.
  Group all;       // with a learner
  Group peers;     // all but `node`
  Group majority;  // a bare one without `node`, and a learner
  Group staying;   // the voters; none while a removal leaves them in doubt
  int number = 0;
  bool has_learner = false;
};

struct StepKind {
  // A step is left out unless its conditions hold when its turn comes.
  enum Condition : std::uint8_t {
    runs = 1,     // Its node runs, and is not being removed.
    follows = 2,  // Its node is not the leader.
    has_peers = 4,
    leaves_out = 8,     // The others are a majority. Afterwards its node has the role `other`.
    has_quorum = 16,    // The leader reaches a majority, and no strike or removal is under way.
    lacks_spare = 32,   // The spare node has no vote, and has not been asked for.
    is_joining = 64,    // The spare node has begun to join, and no step has awaited its vote.
    knows_voters = 128  // This one always holds: a member that is joining gets its vote first.
  };
  std::string_view name;
  std::string_view text;  // NODE and N stand for its arguments
  void (*add)(Scenario&, Cast&) = nullptr;
  int conditions = 0;

  [[nodiscard]] bool takes_node() const { return text.find("NODE") != text.npos; }
  [[nodiscard]] bool takes_number() const { return text.find(" N ") != text.npos; }
  [[nodiscard]] bool strikes_call() const { return name.ends_with("-at"); }
  [[nodiscard]] bool ends_walk() const { return name == "progress-without"; }
  [[nodiscard]] bool plays_script() const { return name.starts_with("script"); }
  // "write:NODE:N"
  [[nodiscard]] std::string form() const;
};

std::span<const StepKind> step_kinds();
Needs needs_of(const StepKind& kind, int number = 1);

struct WalkStep {
  static constexpr int largest_number = 500;
  const StepKind* kind = nullptr;
  Role role = Role::leader;
  int number = 0;
};

// Reads "write:leader:6". Bad input: an unknown name or role, or other arguments than its kind takes.
Result<WalkStep> parse_step(std::string_view text);
std::string spelling_of(const WalkStep& step);
// "the leader is sent 6 writes"
std::string phrase_of(const WalkStep& step);
// "a node is sent n writes"
std::string phrase_of(const StepKind& kind);

}  // namespace faultline::suite
