// Causes: what tells the anomalies of a history apart, and which anomaly a report is about. Pure.
#pragma once

#include <faultline/checker.hpp>
#include <faultline/report.hpp>

namespace faultline {

// Gives the anomalies their causes, and calls lost what is proved to be lost (docs/concepts/findings.md). Afterwards the
// verdict begins with a verified anomaly for the earliest wrong answer of each cause, in order of time. A key may then
// have several anomalies, of which a certificate takes one. Call it once, with the options of the check.
void name_lost_data(const History& history, Verdict& verdict, const CheckOptions& reached_with);

// The anomaly that the headline, the proof and minimal.jsonl are about: the first with the cause ReportInput::focus,
// or else the first of all. It is null if there is none, or if the report is about a finding of the nodes.
const Anomaly* leading_anomaly(const ReportInput& input);

}  // namespace faultline
