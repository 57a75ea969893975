#include "broken_rules.hpp"

#include <faultline/identity.hpp>

#include <algorithm>
#include <array>

#include "history/base/phrases.hpp"
#include "history/raft/rule_notes.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

Finding finding_of_violation(const RuleViolation& violation) {
  return {.detector = std::string(broken_rule_class),
          .sentence = outside(violation.sentence, 600),
          .signature = signature_of(violation),
          .nodes = {violation.node},
          .time = violation.time,
          .evidence = split(violation.message, '\n'),
          .origin = Origin::nodes,
          .cause = std::string(broken_rule_class) + ": " + signature_of(violation),
          .consequences = violation.followed,
          .violation = std::make_shared<const RuleViolation>(violation)};
}

}  // namespace

bool explains(const RuleViolation& violation, const Finding& harm) {
  // A status or a client may show the harm just before the node sends the message that gives its cause away.
  constexpr Duration head_start = std::chrono::seconds(1);
  if (!violation.did_damage || harm.violation || evident_at(harm) < violation.time - head_start) return false;
  // These have a cause of their own, which no message shows.
  constexpr std::array<std::string_view, 3> of_reads{"stale-read: follower", "stale-read: deposed-leader",
                                                     "stale-read: restarted"};
  return std::ranges::count(of_reads, harm.cause) == 0;
}

void add_broken_rules(ReportInput& input) {
  if (!input.verdict) return;
  const std::vector<RuleViolation> violations = rule_violations(*input.history);
  const std::vector<Finding> harms = violations.empty() ? std::vector<Finding>() : findings(input);
  for (const RuleViolation& violation : violations) {
    Finding finding = finding_of_violation(violation);
    bool explains_harm = false;
    for (const Finding& harm : harms) {
      if (!harm.symptom_of.empty() || !explains(violation, harm)) continue;
      finding.consequences.push_back(harm.sentence);
      explains_harm = true;
    }
    if (explains_harm && input.focus.empty()) input.focus = finding.cause;
    if (explains_harm || !violation.is_guess) input.observed.push_back(std::move(finding));
  }
}

}  // namespace faultline::reports
