// The logs of a broken rule, drawn as in the Raft paper. Pure.
//
// The picture is HTML, and reads as a table without a style sheet. Any field of the violation may be empty or
// inconsistent.
#pragma once

#include <string>

#include "history/notes/raft/violation.hpp"
#include "html/html_writer.hpp"

namespace faultline::reports {

void draw_rule_logs(HtmlWriter& html, const RuleViolation& violation);
std::string rule_logs_style();

}  // namespace faultline::reports
