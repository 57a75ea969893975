#include "broken_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "history/base/phrases.hpp"
#include "reports/identity.hpp"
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
  // These stale reads have a cause of their own, which no message shows.
  constexpr std::array<std::string_view, 3> of_reads{"follower", "deposed-leader", "restarted"};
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

Property message_property(const MessageSummary& summary, const std::vector<RuleViolation>& violations) {
  Property property = usual_property("messages");
  property.unit = "message";
  if (!violations.empty()) {
    property.lack = fmt::format("they seem to break {}, but the reading is not confirmed", violations.front().rule);
  } else if (summary.checks.empty() || !summary.problem.empty()) {
    property.lack = outside(summary.problem.empty() ? summary.untested().begin()->first : summary.problem, 400);
  } else {
    property.count = static_cast<std::uint64_t>(summary.messages);
    property.evidence = fmt::format("tested {} of {} rules", summary.checks.size(), raft_rules().size());
    if (!summary.suspended.empty())
      property.evidence += fmt::format("; {} suspended, because {}", summary.suspended.size(),
                                       outside(summary.suspended.begin()->second));
  }
  return property;
}

std::vector<std::string> main_message_notes(const MessageSummary& summary, const std::vector<RuleViolation>& guesses) {
  if (summary.messages == 0) return {"No rule was tested on the messages: " + outside(summary.problem, 400) + "."};
  std::vector<std::string> notes{fmt::format("{} messages were read as {}, and checked against {} of {} message rules.",
                                             grouped(static_cast<std::uint64_t>(summary.messages)),
                                             outside(summary.format), summary.checks.size(), raft_rules().size())};
  if (!summary.problem.empty())
    notes.push_back("Not everything was understood: " + outside(summary.problem, 400) + ".");
  for (const RuleViolation& guess : guesses)
    notes.push_back(
        fmt::format("The rule {} seems broken, but no harm showed: {}", guess.rule, outside(guess.sentence, 600)));
  if (guesses.empty()) return notes;
  notes.emplace_back(
      "The traffic did not confirm the fields that this rests on. If these names are right, add them, and that is a "
      "finding:");
  for (const std::string& line : split(summary.confirmation, '\n')) notes.back() += "\n" + outside(line, 1000);
  return notes;
}

std::vector<std::string> message_notes(const MessageSummary& summary, const std::vector<RuleViolation>& guesses) {
  std::vector<std::string> notes = main_message_notes(summary, guesses), gaps;
  if (summary.messages == 0) return notes;
  for (const auto& [reason, rules] : summary.untested())
    gaps.push_back(fmt::format("Not tested: {}, because {}.", join(rules, ", "), outside(reason, 400)));
  std::map<std::string, std::size_t> suspensions;
  for (const auto& [rule, reason] : summary.suspended) {
    if (summary.checks.contains(rule) && reason != summary.problem) ++suspensions[reason];
  }
  for (const auto& [reason, rules] : suspensions)
    gaps.push_back(
        fmt::format("Suspended for part of the time: {}, because {}.", counted(rules, "rule"), outside(reason, 400)));
  // They come before the notes on the guesses, of which the last ends in TOML.
  const std::ptrdiff_t notes_on_guesses = guesses.empty() ? 0 : std::ssize(guesses) + 1;
  notes.insert(notes.end() - notes_on_guesses, gaps.begin(), gaps.end());
  return notes;
}

}  // namespace faultline::reports
