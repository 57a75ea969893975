// Causes: what tells the anomalies of a history apart, and which anomaly a report is about. Pure.
#pragma once

#include <faultline/report.hpp>

namespace faultline {

// The anomaly that the headline, the proof and minimal.jsonl are about: the first with the cause ReportInput::focus,
// or else the first of all. It is null if there is none, or if the report is about a finding of the nodes.
const Anomaly* leading_anomaly(const ReportInput& input);

}  // namespace faultline
