// Makes findings of the rules that a run's messages have broken. docs/your-store/messages.md says when. Pure.
#pragma once

#include <faultline/report.hpp>

#include "history/notes/raft/raft_rules.hpp"
#include "history/notes/raft/rule_notes.hpp"

namespace faultline::reports {

// Whether the other finding can be the harm that has come of the violation.
bool explains(const RuleViolation& violation, const Finding& harm);

// Adds them to ReportInput::observed. One that rests on a guess is added only if it explains another finding. Without
// a focus, the report is then about the first that explains one. REQUIRES: the verdict and the other findings are
// there.
void add_broken_rules(ReportInput& input);

// A violation withholds its tick, even if it is no finding.
Property message_property(const MessageSummary& summary, const std::vector<RuleViolation>& violations);
// Sentences on what was read, and on the rules that were not tested. `guesses` are the violations that are no findings.
std::vector<std::string> message_notes(const MessageSummary& summary, const std::vector<RuleViolation>& guesses);
// The same without the notes that list the rules which were not tested, or not all the time.
std::vector<std::string> main_message_notes(const MessageSummary& summary, const std::vector<RuleViolation>& guesses);

}  // namespace faultline::reports
