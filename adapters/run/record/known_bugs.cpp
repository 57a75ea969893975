#include "known_bugs.hpp"

#include "history/notes/fault_record.hpp"
#include "reports/identity.hpp"

#include <fmt/format.h>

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

// The name comes first, because lists of findings clip their sentences.
KnownBug add_to_sentence(const live::MatchedBug& bug, std::string& sentence) {
  if (bug.name.empty()) return {};
  const std::string fix = bug.fixed_in.empty() ? "with no known fix" : fmt::format("fixed in {}", bug.fixed_in);
  sentence = fmt::format("Matches {}, {}. {}{} That bug affects {}.", bug.name, fix, sentence,
                         sentence.ends_with('.') ? "" : ".", bug.affects);
  return {std::string(bug.name), fix};
}

}  // namespace

void name_known_bugs(const SystemConfig& system, ReportInput& input) {
  if (system.is_described || system.row->match_known_bug == nullptr || !input.verdict) return;
  const auto versions = input.run->versions.find(std::string(system.row->facts.name));
  if (versions == input.run->versions.end()) return;
  const std::vector<FaultRecord> faults = fault_records(*input.history);
  for (Anomaly& anomaly : input.verdict->anomalies) {
    const std::string& cause = anomaly.cause.empty() ? anomaly.name : anomaly.cause;
    const bool has_answer =
        anomaly.culprit < input.history->operation_count() && input.history->completed(anomaly.culprit) != none;
    const Instant seen = has_answer ? input.history->time(input.history->completed(anomaly.culprit)) : Instant::max();
    const auto bug =
        system.row->match_known_bug(with_conditions({cause, anomaly.sentence}, faults, {}, seen), versions->second);
    input.known_bugs.try_emplace(cause, add_to_sentence(bug, anomaly.sentence));
  }
  for (Finding& finding : input.observed) {
    const live::Symptom symptom = with_conditions({finding.cause, finding.sentence, finding.evidence}, faults,
                                                  finding.nodes, evident_at(finding));
    finding.known_bug = add_to_sentence(system.row->match_known_bug(symptom, versions->second), finding.sentence);
  }
}

}  // namespace faultline::runner
