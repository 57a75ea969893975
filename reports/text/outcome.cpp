// The exit rule, and the one reader of verdict.json; verdict_json.cpp writes it.
#include <algorithm>

#include <faultline/formats.hpp>
#include <faultline/outcome.hpp>

#include "story.hpp"

namespace faultline {
namespace {

std::string text_field_of(const Value& object, std::string_view field) {
  return object.get(field).is_string() ? std::string(object.get(field).as_text()) : std::string();
}

std::vector<Finding> stored_findings(const Value& verdict) {
  std::vector<Finding> found;
  const auto read = [&](std::string_view list, std::string_view class_field) {
    const Value& entries = verdict.get(list);
    for (const Value& entry : entries.is_list() ? entries.as_list() : std::span<const Value>()) {
      Finding finding{.detector = text_field_of(entry, class_field),
                      .sentence = text_field_of(entry, "sentence"),
                      .signature = text_field_of(entry, "signature")};
      const bool is_new = std::ranges::none_of(found, [&](const Finding& earlier) {
        return earlier.detector == finding.detector && earlier.signature == finding.signature;
      });
      if (is_new && !finding.detector.empty()) found.push_back(std::move(finding));
    }
  };
  // `findings` is missing in what earlier versions wrote. The anomalies come first in both.
  read("anomalies", "class");
  verdict.get("findings").is_list() ? read("findings", "class") : read("observed", "detector");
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
  return exit_code(OutcomeFlags{.is_interrupted = outcome.is_interrupted,
                                .has_finding = !outcome.findings.empty(),
                                .has_harness_error = !outcome.harness_error.empty(),
                                .is_undecided = !outcome.unknown_reason.empty()});
}

int exit_code(const ReportInput& input) { return exit_code(outcome_of(input)); }

RunOutcome outcome_of(const ReportInput& input) {
  RunOutcome outcome{.is_interrupted = input.ending == Ending::interrupted};
  if (input.verdict) outcome.history_verdict = input.verdict->kind;
  if (input.run) outcome.directory = input.run->directory;
  const VerdictKind kind = reports::effective_verdict(input);
  if (kind == VerdictKind::invalid) outcome.findings = reports::findings(input);
  for (Finding& finding : outcome.findings) finding.anomaly = nullptr;
  if (input.ending == Ending::harness_failure) {
    outcome.harness_error = input.failure.empty() ? contradiction(input) : input.failure;
  } else if (kind == VerdictKind::unknown) {
    outcome.unknown_reason = contradiction(input);
  } else if (!input.unwritten.empty()) {
    outcome.harness_error = input.unwritten.front();
  }
  return outcome;
}

RunOutcome read_outcome(std::string_view verdict_json) {
  const auto parsed = parse_json(verdict_json);
  if (!parsed || !parsed.value().is_map()) return {.harness_error = "it left no result"};
  const Value& verdict = parsed.value();
  const std::string ending = text_field_of(verdict, "ending"), reason = text_field_of(verdict, "reason");
  RunOutcome outcome{.findings = stored_findings(verdict),
                     .harness_error = text_field_of(verdict, "error"),
                     .is_interrupted = ending == "interrupted",
                     .directory = text_field_of(verdict, "run")};
  for (const VerdictKind kind : {VerdictKind::valid, VerdictKind::unknown, VerdictKind::invalid}) {
    if (text_field_of(verdict, "history_verdict") == to_string(kind)) outcome.history_verdict = kind;
  }
  const Value& unwritten = verdict.get("unwritten");
  if (ending == "harness-failure") {
    if (outcome.harness_error.empty()) outcome.harness_error = reason;
  } else if (text_field_of(verdict, "verdict") == "unknown") {
    outcome.unknown_reason = reason.empty() ? "It is undecided." : reason;
  } else if (unwritten.is_list() && !unwritten.as_list().empty() && unwritten.as_list().front().is_string()) {
    outcome.harness_error = unwritten.as_list().front().as_text();
  }
  return outcome;
}

std::vector<Finding> read_findings(std::string_view verdict_json) { return read_outcome(verdict_json).findings; }

Result<void> keep_findings_named(RunOutcome& outcome, std::string_view name) {
  std::string classes;
  for (const Finding& finding : outcome.findings) classes += (classes.empty() ? "" : ", ") + finding.detector;
  std::erase_if(outcome.findings, [name](const Finding& finding) {
    // Campaigns have an older name for a violation that could not be explained.
    const bool is_unexplained = name == "not-linearizable" && finding.detector == "no-legal-order";
    return finding.detector != name && finding.detector + ":" + finding.signature != name && !is_unexplained;
  });
  if (!outcome.findings.empty()) return {};
  return Error::bad_input("--finding " + std::string(name) + ": the run has no such finding",
                          "it has: " + (classes.empty() ? "none" : classes));
}

bool share_a_finding(const RunOutcome& a, const RunOutcome& b) {
  // Whether a missed write is known to be lost depends on who happens to read afterwards.
  const auto kind = [](const Finding& one) {
    return std::pair(one.detector == "lost-write" ? "stale-read" : one.detector, one.signature);
  };
  return std::ranges::find_first_of(a.findings, b.findings, {}, kind, kind) != a.findings.end();
}

}  // namespace faultline
