// The exit rule, and the outcome that a stored verdict records.
#include <faultline/text.hpp>

#include <algorithm>

#include "conclusion.hpp"
#include "history/notes/stored_fields.hpp"
#include "properties/program_properties.hpp"
#include "reports/identity.hpp"
#include "reports/outcome.hpp"
#include "stored/fields.hpp"
#include "stored/verdict.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using stored_fields::as_string;

namespace {

std::vector<Finding> stored_findings(const Value& verdict) {
  std::vector<Finding> found;
  for (const Value& entry : items_in(verdict.get("findings"))) {
    auto finding = stored_fields::read_stored<Finding>(entry);
    const bool is_new = std::ranges::count(found, finding_name(finding), finding_name) == 0;
    if (is_new && !finding.detector.empty()) found.push_back(std::move(finding));
  }
  return found;
}

}  // namespace

int exit_code(const OutcomeFlags& flags) {
  if (flags.is_interrupted) return 130;
  if (flags.has_finding) return 1;
  if (flags.has_harness_error) return 3;
  return flags.is_undecided ? 2 : 0;
}

int exit_code(const RunOutcome& outcome) {
  // A run that was broken off is judged on what it recorded. Unlike a campaign, it cannot be resumed.
  return exit_code(OutcomeFlags{.is_interrupted = outcome.is_interrupted && outcome.findings.empty(),
                                .has_finding = !outcome.findings.empty(),
                                .has_harness_error = !outcome.harness_error.empty(),
                                .is_undecided = !outcome.unknown_reason.empty()});
}

int exit_code(const ReportInput& input) { return exit_code(outcome_of(input)); }

RunOutcome outcome_of(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  RunOutcome outcome{.is_interrupted = input.ending == Ending::interrupted};
  if (input.verdict) outcome.history_verdict = reports::history_verdict(input);
  if (input.run) outcome.directory = input.run->directory;
  const VerdictKind kind = reports::effective_verdict(input);
  if (kind == VerdictKind::invalid) outcome.findings = conclusion.findings;
  for (Finding& finding : outcome.findings) finding.anomaly = nullptr;
  if (input.ending == Ending::harness_failure) {
    outcome.harness_error = input.failure.empty() ? conclusion.sentence : input.failure;
  } else if (kind == VerdictKind::unknown) {
    outcome.unknown_reason = conclusion.sentence;
  } else if (!input.unwritten.empty()) {
    outcome.harness_error = input.unwritten.front();
  }
  return outcome;
}

RunOutcome stored::outcome_in(const Value& verdict) {
  if (!verdict.is_map()) return {.harness_error = "it left no result"};
  const std::string ending = as_string(verdict.get("ending")), reason = as_string(verdict.get("reason"));
  RunOutcome outcome{.findings = stored_findings(verdict),
                     .harness_error = as_string(verdict.get("error")),
                     .is_interrupted = ending == "interrupted",
                     .directory = as_string(verdict.get("run"))};
  for (const VerdictKind kind : {VerdictKind::valid, VerdictKind::unknown, VerdictKind::invalid}) {
    if (as_string(verdict.get("history_verdict")) == to_string(kind)) outcome.history_verdict = kind;
  }
  const Value& unwritten = verdict.get("unwritten");
  if (ending == "harness-failure") {
    if (outcome.harness_error.empty()) outcome.harness_error = reason;
  } else if (as_string(verdict.get("verdict")) == "unknown") {
    outcome.unknown_reason = reason.empty() ? "It is undecided." : reason;
  } else if (unwritten.is_list() && !unwritten.as_list().empty() && unwritten.as_list().front().is_string()) {
    outcome.harness_error = unwritten.as_list().front().as_text();
  }
  return outcome;
}

Result<void> keep_findings_named(RunOutcome& outcome, std::string_view name) {
  std::string names;
  for (const Finding& finding : outcome.findings)
    names += (names.empty() ? "" : ", ") + shell_word(reports::harmless(finding_name(finding)));
  // A class can be the cause of one finding and the class of others.
  const bool is_cause = std::ranges::count(outcome.findings, name, &Finding::cause) > 0;
  std::erase_if(outcome.findings, [&](const Finding& finding) {
    if (is_cause) return finding.cause != name;
    // Campaigns have an older name for a violation that could not be explained.
    const bool is_unexplained = name == "not-linearizable" && finding.detector == "no-legal-order";
    return finding.detector != name && finding.detector + ":" + finding.signature != name && !is_unexplained;
  });
  if (!outcome.findings.empty()) return {};
  return Error::bad_input("--finding " + std::string(name) + ": the run has no such finding",
                          "it has: " + (names.empty() ? "none" : names));
}

}  // namespace faultline
