#include "known_bugs.hpp"

#include "history/notes/fault_record.hpp"
#include "reports/identity.hpp"

#include <fmt/format.h>

namespace faultline::runner {
namespace {

// What a run has done that a known bug may need.
struct Triggers {
  std::vector<FaultRecord> faults;
  Instant first_defragmentation = Instant::max();  // by a client
  bool confirms_reads = false;
};

Triggers triggers_of(const SystemConfig& system, const History& history) {
  Triggers triggers{.faults = fault_records(history), .confirms_reads = system.reads == "linearizable"};
  for (OperationIndex operation = 0; operation < history.operation_count(); ++operation) {
    if (history.functions()[history.operation_function(operation)] != "defragment") continue;
    triggers.first_defragmentation = history.time(history.invoked(operation));
    break;
  }
  return triggers;
}

live::Symptom with_conditions(live::Symptom symptom, const Triggers& triggers, const Nodes& nodes, Instant seen) {
  using enum FaultKind;
  symptom.follows_defragmentation = triggers.first_defragmentation < seen;
  for (const FaultRecord& fault : triggers.faults) {
    if (fault.start.invoked_at > seen || fault.never_fired()) continue;
    const bool is_here = std::ranges::any_of(nodes, [&](const NodeName& node) { return fault.victims.contains(node); });
    symptom.has_lost_power |= fault.cuts_power() && is_here;
    symptom.follows_restart |=
        fault.is_one_of({kill, crash_point, restart, upgrade, mark}) || fault.count("restarted") > 0;
    symptom.follows_stall |= fault.is_one_of({pause, slow_disk, pressure, mark}) || fault.count("held_syncs") > 0;
    symptom.follows_fault = true;
    symptom.follows_defragmentation |= fault.kind == action && fault.parameter("name") == Value("defragment");
    symptom.is_confirmed_after_pause |= fault.kind == pause && triggers.confirms_reads;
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
  const Triggers triggers = triggers_of(system, *input.history);
  for (Anomaly& anomaly : input.verdict->anomalies) {
    const std::string& cause = anomaly.cause.empty() ? anomaly.name : anomaly.cause;
    const bool has_answer =
        anomaly.culprit < input.history->operation_count() && input.history->completed(anomaly.culprit) != none;
    const Instant seen = has_answer ? input.history->time(input.history->completed(anomaly.culprit)) : Instant::max();
    const auto bug =
        system.row->match_known_bug(with_conditions({cause, anomaly.sentence}, triggers, {}, seen), versions->second);
    input.known_bugs.try_emplace(cause, add_to_sentence(bug, anomaly.sentence));
  }
  for (Finding& finding : input.observed) {
    const live::Symptom symptom = with_conditions({finding.cause, finding.sentence, finding.evidence}, triggers,
                                                  finding.nodes, evident_at(finding));
    finding.known_bug = add_to_sentence(system.row->match_known_bug(symptom, versions->second), finding.sentence);
  }
}

}  // namespace faultline::runner
