// Lets a built-in target name the known bugs that the findings of a run match. Only their sentences change.
#pragma once

#include <faultline/report.hpp>

#include "run_config.hpp"

namespace faultline::runner {

inline void name_known_bugs(const SystemConfig& system, ReportInput& input) {
  if (system.is_described || system.row->with_known_bug == nullptr || !input.verdict) return;
  const auto versions = input.run->versions.find(std::string(system.row->facts.name));
  if (versions == input.run->versions.end()) return;
  for (Anomaly& anomaly : input.verdict->anomalies) {
    const std::string& cause = anomaly.cause.empty() ? anomaly.name : anomaly.cause;
    anomaly.sentence = system.row->with_known_bug({cause, anomaly.sentence}, versions->second);
  }
  for (Finding& finding : input.observed)
    finding.sentence =
        system.row->with_known_bug({finding.cause, finding.sentence, finding.evidence}, versions->second);
}

}  // namespace faultline::runner
