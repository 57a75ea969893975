// The notes by which a history records what happens on a Stage. Pure.
//
//   test-step    {"text":"…","change":"leader","nodes":["n2"],"number":3}  a test or a walk has taken a step
//   test-phase   {"name":"decisive"}                                     it has entered a TestPhase
//   test-result  {"reach":"missed","detail":"n1 did not win"}            its script has ended; perhaps "refused":true
//   walk-step    {"number":3,"missed":false}                             a step of a walk begins, or was missed
//   strike       {"name":"return-by-log","calls":3,"hit":true}           how far a strike got in the file calls
#pragma once

#include <faultline/event.hpp>

#include <optional>

#include "history/notes/raft/step_change.hpp"

namespace faultline::composed {

struct StrikeRecord {
  std::string situation;    // empty in a script
  std::uint64_t calls = 0;  // up to the one that it hit, or all that the transition made
  bool has_hit = false;
};

// How far the script of a test has got. The test has passed if it was `reached` and its run has no finding.
struct TestResult {
  enum class Reach : std::uint8_t { reached, missed, inapplicable };
  Reach reach = Reach::missed;
  std::string detail = {};    // the step that was missed, or why the variant does not apply to this system
  bool is_refused = false;    // The system has turned that step down, and `detail` quotes its answer.
  bool has_lease = false;     // It does not apply because reads were seen to depend on the clock.
  bool seems_broken = false;  // It was missed because the system did what the rule forbids, although no harm showed.
};
// The parts of a test, in their order. Only harm in the second can be that of its rule.
enum class TestPhase : std::uint8_t {
  preparation,
  decisive,  // from the decisive step to the end of the test's own audit
  restart,   // the final one of all nodes, with its audit
};

Event note_of(const char* f, Value fields);
Event strike_note(const StrikeRecord& strike);
Event walk_step_note(std::size_t number, bool was_missed);
Event test_step_note(const std::string& text, const StepChange& change);
Event test_phase_note(TestPhase phase);
Event test_result_note(const TestResult& result);

// Versions up to 0.6 recorded none.
std::optional<StepChange> step_change_in(const Value& fields);
TestPhase test_phase_in(const Value& fields);
TestResult test_result_in(const Value& fields);

}  // namespace faultline::composed
