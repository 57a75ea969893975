// TestGoal: one thing that a run set out to test, with its evidence. Pure.
//
// A goal that is not met is a gap in one of the properties of properties.hpp, which decide the verdict. Campaigns add up
// the goals of their runs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/history.hpp>
#include <faultline/verdict.hpp>

namespace faultline {

// The option of `faultline run` that would close a gap, which each command spells in its own way, or else an edit.
struct Remedy {
  std::string option = {};     // "max-outage", or a dotted key of --set
  std::string value = {};      // empty if the user has to choose one, or if it takes none
  std::string condition = {};  // "if it is meant to have none"
  bool is_key = false;         // The user gives it in a campaign file.
  std::string edit = {};       // of the description: "add `digest` to [node] status"

  [[nodiscard]] bool exists() const { return !option.empty() || !edit.empty(); }
  // "add --max-outage". Empty if it does not exist.
  [[nodiscard]] std::string text() const;
  friend bool operator==(const Remedy&, const Remedy&) = default;
};
// What follows the words for the gap: "; add --set nemesis.clock.clock=mono". Empty if there is no remedy.
std::string remedy_text(const Remedy& remedy);

struct TestGoal {
  // The goals to which a rule refers. Rules never read a name, except that of a fault or an operation.
  enum class Id : std::uint8_t { other, model, answers, any_fault, fault, rate, scheduled_actions };
  enum class Area : std::uint8_t { analysis, operation, fault, probe };
  // What it means if the goal is not met.
  enum class Need : std::uint8_t {
    listed,   // nothing; it appears only in the whole list
    noted,    // a line under the verdict names it
    required  // a result without findings is unknown
  };

  // One or two faults may miss by chance, such as a crash point at a call that the daemon does not make meanwhile.
  static constexpr std::uint64_t faults_beyond_chance = 3;

  Area area = Area::analysis;
  std::string name;            // "model", "cas", "power", "status probe"
  std::uint64_t attempts = 0;  // how often it was tried
  std::uint64_t count = 0;     // how often it worked
  std::string reason = {};     // why it is not met; empty if it is
  Need need = Need::noted;
  std::string sentence = {};  // the report's words if this goal decides the verdict; empty: its name and reason
  std::string scope = {};     // the cell of a campaign that it belongs to
  std::string check = {};     // the id of the property that it is a part of; empty: the usual one of its area
  // The system could take this fault group, but the machine cannot inject it. The reason ends with the remedy.
  bool is_missing_fault = false;
  Id id = Id::other;
  Remedy remedy = {};

  [[nodiscard]] bool is_met() const { return reason.empty(); }
  [[nodiscard]] bool makes_unknown() const { return !is_met() && need == Need::required; }
  [[nodiscard]] bool is_shown() const { return !is_met() && need != Need::listed; }
  // A missing fault is required only if an earlier result had it.
  [[nodiscard]] bool is_lost_fault() const { return is_missing_fault && makes_unknown(); }
};

// "power (3 attempts could not be injected: …)", escaped for one line.
std::string gap_text(const TestGoal& goal);

// One goal for each kind of operation in the history. An operation works if it succeeds; a watch, if it delivers an
// event. A kind that never worked is noted if it was tried often enough to rule out chance.
std::vector<TestGoal> operation_goals(const History& history, const Verdict& verdict);

// Adds a run's goal to a sum, in which a goal is met if it was met in any run.
void add_goal(std::vector<TestGoal>& sum, const TestGoal& goal);

}  // namespace faultline
