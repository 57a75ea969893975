// The StepPicture of each kind of finding. A picture has no steps if there is nothing to show. Pure.
#pragma once

#include <faultline/report.hpp>

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "history/notes/raft/violation.hpp"
#include "reports/conclusion.hpp"
#include "step_picture.hpp"

namespace faultline::reports {

// Of a live run. `ending` is the text of the last step, for a page that already shows the finding's sentence.
StepPicture picture_of_account(const FindingAccount& account, const std::string& ending = {});
// The messages that break the rule, with steps that put them into words.
StepPicture picture_of_rule(const RuleViolation& violation);
// Of numbered sentences, whose last ones get lifelines and messages if `end` has them.
StepPicture picture_of_story(std::span<const std::string> story, const SpaceTime& end = {});

// The account of a live run, or else the story of a simulated one.
StepPicture picture_of_run(const Conclusion& conclusion);
// That of the leading finding, and then that of each other broken rule, with their causes.
std::vector<std::pair<std::string, StepPicture>> pictures_of_findings(const Conclusion& conclusion);

}  // namespace faultline::reports
