#include "stored_cases.hpp"

#include <algorithm>

#include "history/notes/raft/raft_rules.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::campaign {

using namespace stored_fields;

void list_fields(auto& io, Incident& incident) {
  io("finding", incident.finding);
  io("findings", incident.all_findings);
  io("known", incident.is_known);
  io("circumstance", as_index(incident.circumstance, Incident::Circumstance::snapshots));
  io("alone", incident.was_alone);
  io("directory", incident.directory);
  io("sentence", incident.sentence);
  io("repeats_write", incident.repeats_write);
  std::optional<std::size_t> harm;
  if (incident.harm) harm = static_cast<std::size_t>(*incident.harm);
  io("harm", harm);
  if (harm && !incident.harm)
    incident.harm = static_cast<suite::Harm>(std::min(*harm, static_cast<std::size_t>(suite::Harm::stall)));
}

void list_fields(auto& io, RuleSighting& sighting) {
  list_fields(io, sighting.incident);
  io("decisive", sighting.is_after_decisive_step);
  io("follows_restart", sighting.follows_restart);
}

void list_fields(auto& io, SuiteCase& one) {
  io("test", one.test);
  io("variant", one.variant);
  io("restart", one.restart);
  io("settings", one.settings);
  io("rare_snapshots", one.rare_snapshots);
  io("avoids_snapshots", one.avoids_snapshots);
  io("named", one.is_named);
  io("runs_alone", one.runs_alone);
  io("lack", one.lack);
  io("missing_fault", one.missing_fault);
  io("failed_before", one.has_failed_before);
  io("extra", one.is_extra);
  io("lease", one.has_lease);
  io("drop_reason", as_index(one.why_dropped, reports::DropReason::left_to_whole_suite));
  io("passes", one.passes);
  io("misses", one.misses);
  io("missed_step", one.missed_step);
  io("refusals", one.refusals);
  io("refused_step", one.refused_step);
  io("undecided", one.is_undecided);
  io("incidents", one.incidents);
  io("blame", as_index(one.blame, Blame::foreign));
  io("repeats", one.repeats);
  io("recurrences", one.recurrences);
  io("recurred_at_once", one.has_recurred_at_once);
  io("controls", one.controls);
  io("clean_controls", one.clean_controls);
  io("met", one.findings_met);
  io("unexpected", one.recheck.is_due);
  io("rechecks", one.recheck.runs);
  io("failed_rechecks", one.recheck.failures);
  io("passed_rechecks", one.recheck.passes);
  io("seconds", one.seconds);
}

namespace {

Value sighting_to_value(const RuleSighting& sighting, Pictures pictures) {
  RuleViolation violation = *sighting.violation;
  if (pictures == Pictures::left_out) {
    violation.rows.clear();
    violation.logs.clear();
    violation.message.clear();
  }
  FieldWriter io;
  io.all(sighting);
  io("violation", violation_note(violation).value);
  return io.object();
}

Value case_to_value(const SuiteCase& one, Pictures pictures) {
  std::vector<Value> sightings;
  sightings.reserve(one.rule_sightings.size());
  for (const RuleSighting& sighting : one.rule_sightings) sightings.push_back(sighting_to_value(sighting, pictures));
  FieldWriter io;
  io.all(one);
  io("rules", sightings);
  return io.object();
}

reports::DropReason drop_reason_in(std::string_view sentence) {
  using reports::DropReason;
  if (sentence.ends_with("ran out")) return DropReason::out_of_budget;
  if (sentence.ends_with("interrupted")) return DropReason::interrupted;
  if (sentence.ends_with("stopped early")) return DropReason::stopped;
  if (sentence.ends_with("already failed")) return DropReason::after_failure;
  if (sentence.ends_with("being examined")) return DropReason::after_suspect;
  return sentence.ends_with("other rules") ? DropReason::foreign_findings : DropReason::absent;
}

Value upgraded_case(Value one) {
  // Version 0.4 stored one incident, among the fields of its case.
  if (items_in(one.get("incidents")).empty() && !as_string(one.get("finding")).empty()) {
    const Blame blame = is_true(one.get("foreign")) ? Blame::foreign : Blame::own;
    one = with_entry(with_entry(one, "incidents", Value::list({one})), "blame", static_cast<std::int64_t>(blame));
  }
  // Versions up to 0.6 stored reasons only as sentences.
  if (!one.get("drop_reason").is_null()) return one;
  one = with_entry(one, "lease", as_string(one.get("lack")).starts_with("reads depend on the clock"));
  return with_entry(one, "drop_reason", static_cast<std::int64_t>(drop_reason_in(as_string(one.get("dropped")))));
}

SuiteCase case_from(const Value& stored) {
  auto one = read_stored<SuiteCase>(stored);
  if (one.incidents.empty()) one.blame = Blame::cleared;
  for (Incident& incident : one.incidents) incident.all_findings.insert(incident.finding);
  for (const Value& rule : items_in(stored.get("rules"))) {
    auto sighting = read_stored<RuleSighting>(rule);
    sighting.violation = std::make_shared<const RuleViolation>(stored_violation(rule.get("violation")));
    sighting.incident.all_findings.insert(sighting.incident.finding);
    if (find_raft_rule(sighting.violation->rule) != nullptr) one.rule_sightings.push_back(std::move(sighting));
  }
  return one;
}

}  // namespace

Value cases_to_value(const SuiteCases& cases, Pictures pictures) {
  return Value::list(cases, [&](const SuiteCase& one) { return case_to_value(one, pictures); });
}

SuiteCases cases_from_value(const Value& value) {
  SuiteCases cases;
  for (const Value& stored : items_in(value)) {
    SuiteCase one = case_from(upgraded_case(stored));
    const auto test = suite::find_test(one.test);
    if (!test) continue;
    if (std::ranges::count(test.value()->variants, one.variant) > 0)
      one.needs = suite::needs_of(*test.value(), one.variant).value();
    cases.push_back(std::move(one));
  }
  return cases;
}

}  // namespace faultline::campaign
