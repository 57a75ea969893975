// The two pictures of a broken rule: its messages as a sequence diagram, and the logs as in the Raft paper. Pure.
//
// Both are HTML, so the browser wraps their labels, which keep their size at any width and cannot overlap. Without a
// style sheet they read as a list and a table. Any field of the violation may be empty or inconsistent.
#pragma once

#include <string>

#include "history/raft/violation.hpp"
#include "html/html_writer.hpp"

namespace faultline::reports {

void draw_rule_messages(HtmlWriter& html, const RuleViolation& violation);
std::string rule_messages_style();

void draw_rule_logs(HtmlWriter& html, const RuleViolation& violation);
std::string rule_logs_style();

}  // namespace faultline::reports
