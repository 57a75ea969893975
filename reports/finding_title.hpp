// The titles of findings: what went wrong, in plain words. Pure.
//
// A title is derived from the class and the cause, and in a campaign names a clock skew that all runs had. It is escaped.
#pragma once

#include <string>
#include <string_view>

#include "reports/campaign_report.hpp"

namespace faultline::reports {

// "A follower served a stale read", "A node crashed"
std::string finding_title(std::string_view finding_class, std::string_view cause);
std::string finding_title(const CampaignFinding& finding);
// From a signature such as "one-vote, across a restart": "A node voted twice in one term, across a restart".
std::string broken_rule_title(std::string_view signature);

// What tells findings with one title apart, such as the place of a crash; empty if the title says it all.
std::string finding_detail(std::string_view finding_class, std::string_view cause);
// The title, followed by that detail if there is one. It is for lists that show no sentence.
std::string distinct_title(std::string_view finding_class, std::string_view cause);
std::string distinct_title(const CampaignFinding& finding);

// Its class, except that `diverged` and `invariant` are narrowed to "lag", "different-members", "two-leaders",
// "lost-term" or "lost-commit" where that is what they are.
std::string_view finding_kind(const CampaignFinding& finding);

}  // namespace faultline::reports
