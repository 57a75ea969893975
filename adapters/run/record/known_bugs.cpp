#include "known_bugs.hpp"

#include "history/notes/fault_record.hpp"
#include "reports/identity.hpp"

namespace faultline::runner {
namespace {

live::Symptom with_conditions(live::Symptom symptom, const std::vector<FaultRecord>& faults, const Nodes& nodes,
                              Instant seen) {
  using enum FaultKind;
  for (const FaultRecord& fault : faults) {
    if (fault.start.invoked_at > seen || fault.never_fired()) continue;
    const bool cuts_power = fault.parameter("disk").is_string() && fault.parameter("disk") != Value("keep");
    const bool is_here = std::ranges::any_of(nodes, [&](const NodeName& node) { return fault.victims.contains(node); });
    symptom.has_lost_power |= cuts_power && is_here;
    symptom.follows_restart |=
        fault.is_one_of({kill, crash_point, restart, upgrade, mark}) || fault.count("restarted") > 0;
    symptom.follows_stall |= fault.is_one_of({pause, slow_disk, pressure, mark}) || fault.count("held_syncs") > 0;
    symptom.follows_fault = true;
  }
  return symptom;
}

}  // namespace

void name_known_bugs(const SystemConfig& system, ReportInput& input) {
  if (system.is_described || system.row->with_known_bug == nullptr || !input.verdict) return;
  const auto versions = input.run->versions.find(std::string(system.row->facts.name));
  if (versions == input.run->versions.end()) return;
  const std::vector<FaultRecord> faults = fault_records(*input.history);
  for (Anomaly& anomaly : input.verdict->anomalies) {
    const std::string& cause = anomaly.cause.empty() ? anomaly.name : anomaly.cause;
    const bool has_answer =
        anomaly.culprit < input.history->operation_count() && input.history->completed(anomaly.culprit) != none;
    const Instant seen = has_answer ? input.history->time(input.history->completed(anomaly.culprit)) : Instant::max();
    anomaly.sentence =
        system.row->with_known_bug(with_conditions({cause, anomaly.sentence}, faults, {}, seen), versions->second);
  }
  for (Finding& finding : input.observed)
    finding.sentence = system.row->with_known_bug(with_conditions({finding.cause, finding.sentence, finding.evidence},
                                                                  faults, finding.nodes, evident_at(finding)),
                                                  versions->second);
}

}  // namespace faultline::runner
