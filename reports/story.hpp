// Story: what a report says first: tone, verdict, one sentence, and the findings in the order they are told.
//
// Every format takes its words from here or from the checker's own sentences, so that all of them say the same.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/report.hpp>

#include "reports/causes.hpp"

namespace faultline {
struct Conclusion;
}

namespace faultline::reports {

enum class Tone : std::uint8_t { good, bad, unknown, broken };
Tone tone(const ReportInput& input);
std::string_view glyph(Tone tone);
std::string_view tone_class(Tone tone);  // also its colour in the palette

// The report is about something that went wrong inside the system, and not about the history.
bool went_unnoticed(const ReportInput& input);
// The finding of the nodes that the report is about; null if it is about something else.
const Finding* leading_node_finding(const ReportInput& input);
// "✗ Node crashed". REQUIRES: it is of the nodes.
std::string node_headline(const Finding& finding);
// What follows the headline. `found` are its findings().
std::string first_sentence(const Conclusion& conclusion);
// The headline of any of findings(), whichever of them leads.
std::string headline_of(const ReportInput& input, const Finding& finding);
// "Log of n2". REQUIRES: it is of the nodes.
std::string evidence_title(const Finding& finding);
// Where to look for the bug that broke a rule. It is empty for null, and for a rule that does not exist.
std::string rule_advice(const RuleViolation* violation);
// Every format prints this beside a violation that is a guess.
inline constexpr std::string_view guessed_fields_caveat =
    "The fields of these messages were recognised by their names, and this run did not confirm all of them.";
// The advice and that caveat as one line, for the formats that are text. It is empty unless a rule was broken,
// or a clock was skewed.
std::string advice_line(const Finding& finding);
// What the check of the history alone says: "linearizable", "undecided".
std::string history_words(const ReportInput& input);
// "Operations are linearizable". REQUIRES: the input has a verdict.
std::string consistency_claim(const ReportInput& input);
// A sentence for each excused failure: which node ended or did not restart, why that is no finding, and its fatal line.
std::vector<std::string> excused_failures(const History& history);
// Their causes, each once and with its excuse. They name no node, so the runs of a campaign can be compared.
std::vector<std::string> excused_causes(const History& history);
// The theory or the option that explains a violation; else empty.
std::string caveat(const ReportInput& input);
// How often the run reached situations that some bugs need, zeros included. Empty for most models.
std::vector<Exercised> counters(const ReportInput& input);
std::string counters_text(const ReportInput& input);
// "not linearizable; sequentially consistent"; empty if nobody has asked.
std::string still_holding(const ReportInput& input);

// Whether a program has made the check through the library.
bool is_of_library(const ReportInput& input);
// Whether the history holds no operation although the system has clients.
bool is_empty(const ReportInput& input);
std::string without_full_stop(std::string text);

// The verdict that counts: valid only if the run was judged to its end, and each required goal is met.
VerdictKind effective_verdict(const ReportInput& input);

// "linearizability", "consistency", "isolation", "invariant", "convergence" or "nodes": what the verdict is about.
std::string property(const ReportInput& input);

// What is said of a key: valid only in a history that shows something.
VerdictKind key_verdict(const ReportInput& input, const KeyVerdict& key);

struct KeyCounts {
  std::size_t valid = 0, invalid = 0, unknown = 0, total = 0;
};
KeyCounts key_counts(const ReportInput& input);

// One finding for each cause of anomalies, then those that were observed; but ReportInput::focus comes first. Each has
// its origin and a cause that is not empty. The list is empty unless the verdict is invalid.
std::vector<Finding> findings(const ReportInput& input);
// All anomalies of the verdict, with the leading one first.
std::vector<const Anomaly*> ordered_anomalies(const ReportInput& input);
// Whether its class is one of those in which a read lacks a write or an element.
bool is_about_missed_write(const Anomaly& anomaly);
// The cause that findings() gives. Where none is known it is the class, or "CLASS: SIGNATURE".
std::string reported_cause(const Anomaly& anomaly);
std::string reported_cause(const Finding& finding);
// The cause, escaped. It is empty if it only repeats the class.
std::string cause_beyond_class(const Finding& finding);
// Says that a status probe would help, if a cluster missed a write and no role is known. Else it is empty.
std::string probe_hint(const ReportInput& input);
// Why the search has left the history, or its first undecided key, without a verdict. Empty if it has not.
std::string stop_reason(const Verdict& verdict);
// The first lines of the stack, escaped, and one that counts the rest.
std::vector<std::string> top_of_stack(const Finding& finding, std::size_t most_lines);

// How much of the history says something about the system under faults.
struct Coverage {
  std::size_t operations = 0, ok = 0, fail = 0, open = 0, under_fault = 0;
};
Coverage coverage(const History& history);
// "612 succeeded, 20 failed, 6 indeterminate".
std::string outcomes_text(const History& history);
// The same for the operations that ran under one kind of fault.
struct FaultCoverage {
  std::string kind;
  std::size_t count = 0;  // how often it was on
  Coverage under;
};
// In order of first appearance.
std::vector<FaultCoverage> fault_coverage(const History& history);

// "report.html" of the run, or what the caller wrote; empty if there is none.
std::string report_file(const ReportInput& input);
std::string minimal_file(const ReportInput& input);
std::string certificate_file(const ReportInput& input);
std::string history_file(const ReportInput& input);

// Something that a reader has to know to weigh the verdict.
struct Qualification {
  std::string_view label;  // "input" or "not checked"
  std::string text;
  [[nodiscard]] std::string line() const { return std::string(label) + ": " + text; }
};
// How the input was read, and what was not checked. Every format shows exactly these.
std::vector<Qualification> qualifications(const ReportInput& input);

// The finding that a running cluster went back to older data, or null.
const Finding* rollback_in(const ReportInput& input);

}  // namespace faultline::reports
