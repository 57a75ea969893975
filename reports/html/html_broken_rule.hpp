// The evidence of a broken rule of Raft, for the pages of a run and of the suite: the messages, the logs, the wrong
// message and what followed. A part without data is left out. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "history/notes/raft/violation.hpp"
#include "html_writer.hpp"

namespace faultline::reports {

struct RuleContext {
  std::span<const std::string> consequences = {};  // If there are none, RuleViolation::followed is shown.
  std::string history_link = {};                   // empty if there is no history to show
  std::string_view heading_tag = "h3";
};

// Where to look, and whether the meaning of the messages is a guess. `own_advice` replaces that of the rule.
void write_rule_advice(HtmlWriter& html, const RuleViolation& violation, const std::string& own_advice = {});
void write_rule_evidence(HtmlWriter& html, const RuleViolation& violation, const RuleContext& context);
// All of that but the picture of the messages, in a fold.
void write_rule_fold(HtmlWriter& html, const RuleViolation& violation, const RuleContext& context);

// A page that calls them adds this to style_sheet().
std::string broken_rule_style();

}  // namespace faultline::reports
