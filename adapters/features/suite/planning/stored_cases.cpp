#include "stored_cases.hpp"

#include <algorithm>

#include "history/raft/raft_rules.hpp"
#include "history/raft/rule_notes.hpp"
#include "nemesis/fields.hpp"
#include "reports/suite/stored_cases.hpp"

namespace faultline::campaign {

using namespace stored_fields;

namespace {

// The enumerations are stored as numbers, so their order must not change.
template <class Enum>
Enum stored_enum(const Value& value, Enum last) {
  return static_cast<Enum>(std::min(as_count(value), static_cast<std::uint64_t>(last)));
}

std::vector<Value::Entry> incident_fields(const Incident& incident) {
  return {{"finding", incident.finding},
          {"findings", list_of_strings(incident.all_findings)},
          {"known", incident.is_known},
          {"harm", incident.harm ? Value(static_cast<int>(*incident.harm)) : Value()},
          {"circumstance", static_cast<int>(incident.circumstance)},
          {"alone", incident.was_alone},
          {"directory", incident.directory},
          {"sentence", incident.sentence},
          {"repeats_write", incident.repeats_write}};
}

Incident incident_from(const Value& stored) {
  Incident incident{.finding = as_string(stored.get("finding")),
                    .all_findings = strings_in<std::set<std::string>>(stored.get("findings")),
                    .is_known = stored.get("known") == Value(true),
                    .circumstance = stored_enum(stored.get("circumstance"), Incident::Circumstance::power_loss),
                    .was_alone = stored.get("alone") == Value(true),
                    .directory = as_string(stored.get("directory")),
                    .sentence = as_string(stored.get("sentence")),
                    .repeats_write = stored.get("repeats_write") == Value(true)};
  incident.all_findings.insert(incident.finding);
  if (stored.get("harm").is_integer()) incident.harm = stored_enum(stored.get("harm"), suite::Harm::stall);
  return incident;
}

Value sighting_to_value(const RuleSighting& sighting, Pictures pictures) {
  RuleViolation violation = *sighting.violation;
  if (pictures == Pictures::left_out) {
    violation.rows.clear();
    violation.logs.clear();
    violation.message.clear();
  }
  std::vector<Value::Entry> fields = incident_fields(sighting.incident);
  fields.emplace_back("violation", violation_note(violation).value);
  fields.emplace_back("decisive", sighting.is_after_decisive_step);
  fields.emplace_back("follows_restart", sighting.follows_restart);
  return Value::map(std::move(fields));
}

Value case_to_value(const SuiteCase& one, Pictures pictures) {
  std::vector<Value> incidents, sightings;
  incidents.reserve(one.incidents.size());
  sightings.reserve(one.rule_sightings.size());
  for (const Incident& incident : one.incidents) incidents.push_back(Value::map(incident_fields(incident)));
  for (const RuleSighting& sighting : one.rule_sightings) sightings.push_back(sighting_to_value(sighting, pictures));
  const Incident main = one.blame == Blame::cleared ? Incident() : one.main_incident();
  return Value::map({{"test", one.test},
                     {"variant", one.variant},
                     {"restart", one.restart},
                     {"settings", Value::map(std::vector<Value::Entry>(one.settings.begin(), one.settings.end()))},
                     {"named", one.is_named},
                     {"runs_alone", one.runs_alone},
                     {"lack", one.lack},
                     {"missing_fault", one.missing_fault},
                     {"failed_before", one.has_failed_before},
                     {"extra", one.is_extra},
                     {"lease", one.has_lease},
                     {"dropped", drop_reason_text(one.why_dropped)},
                     {"drop_reason", static_cast<int>(one.why_dropped)},
                     {"passes", count_value(one.passes)},
                     {"misses", count_value(one.misses)},
                     {"missed_step", one.missed_step},
                     {"refusals", count_value(one.refusals)},
                     {"refused_step", one.refused_step},
                     {"undecided", one.is_undecided},
                     {"finding", main.finding},
                     {"known", main.is_known},
                     {"foreign", one.blame == Blame::foreign},
                     {"incidents", Value::list(std::move(incidents))},
                     {"blame", static_cast<int>(one.blame)},
                     {"repeats", count_value(one.repeats)},
                     {"recurrences", count_value(one.recurrences)},
                     {"recurred_at_once", one.has_recurred_at_once},
                     {"controls", count_value(one.controls)},
                     {"clean_controls", count_value(one.clean_controls)},
                     {"rules", Value::list(std::move(sightings))},
                     {"met", list_of_strings(one.findings_met)},
                     {"unexpected", one.recheck.is_due},
                     {"rechecks", count_value(one.recheck.runs)},
                     {"failed_rechecks", count_value(one.recheck.failures)},
                     {"passed_rechecks", count_value(one.recheck.passes)},
                     {"seconds", one.seconds}});
}

SuiteCase case_from(const Value& stored) {
  SuiteCase one{.test = as_string(stored.get("test")),
                .variant = as_string(stored.get("variant")),
                .restart = as_string(stored.get("restart")),
                .is_named = stored.get("named") == Value(true),
                .runs_alone = stored.get("runs_alone") == Value(true),
                .lack = as_string(stored.get("lack")),
                .missing_fault = as_string(stored.get("missing_fault")),
                .has_failed_before = stored.get("failed_before") == Value(true),
                .is_extra = stored.get("extra") == Value(true),
                .has_lease = stored.get("lease") == Value(true),
                .why_dropped = stored_enum(stored.get("drop_reason"), reports::DropReason::left_to_whole_suite),
                .passes = as_count(stored.get("passes")),
                .misses = as_count(stored.get("misses")),
                .missed_step = as_string(stored.get("missed_step")),
                .refusals = as_count(stored.get("refusals")),
                .refused_step = as_string(stored.get("refused_step")),
                .is_undecided = stored.get("undecided") == Value(true),
                .repeats = as_count(stored.get("repeats")),
                .recurrences = as_count(stored.get("recurrences")),
                .has_recurred_at_once = stored.get("recurred_at_once") == Value(true),
                .controls = as_count(stored.get("controls")),
                .clean_controls = as_count(stored.get("clean_controls")),
                .findings_met = strings_in<std::set<std::string>>(stored.get("met")),
                .recheck = {.is_due = stored.get("unexpected") == Value(true),
                            .runs = as_count(stored.get("rechecks")),
                            .failures = as_count(stored.get("failed_rechecks")),
                            .passes = as_count(stored.get("passed_rechecks"))},
                .seconds = as_seconds(stored.get("seconds"))};
  if (stored.get("drop_reason").is_null()) {
    one.has_lease = stored::tells_of_lease(one.lack);
    one.why_dropped = stored::drop_reason_in(as_string(stored.get("dropped")));
  }
  for (const auto& [name, text] : entries_in(stored.get("settings"))) one.settings[as_string(name)] = as_string(text);
  for (const Value& rule : items_in(stored.get("rules"))) {
    const auto violation = std::make_shared<const RuleViolation>(stored_violation(rule.get("violation")));
    if (find_raft_rule(violation->rule) != nullptr)
      one.rule_sightings.push_back({violation, incident_from(rule), rule.get("decisive") == Value(true),
                                    rule.get("follows_restart") == Value(true)});
  }
  std::ranges::transform(items_in(stored.get("incidents")), std::back_inserter(one.incidents), incident_from);
  if (!one.incidents.empty()) {
    one.blame = stored_enum(stored.get("blame"), Blame::foreign);
  } else if (!as_string(stored.get("finding")).empty()) {
    // Version 0.4 stored only the main incident.
    one.incidents = {incident_from(stored)};
    one.blame = stored.get("foreign") == Value(true) ? Blame::foreign : Blame::own;
  }
  return one;
}

}  // namespace

Value cases_to_value(const SuiteCases& cases, Pictures pictures) {
  std::vector<Value> list;
  for (const SuiteCase& one : cases) list.push_back(case_to_value(one, pictures));
  return Value::list(std::move(list));
}

SuiteCases cases_from_value(const Value& value) {
  SuiteCases cases;
  for (const Value& stored : items_in(value)) {
    SuiteCase one = case_from(stored);
    const auto test = suite::find_test(one.test);
    if (!test) continue;
    if (std::ranges::count(test.value()->variants, one.variant) > 0)
      one.needs = suite::needs_of(*test.value(), one.variant).value();
    cases.push_back(std::move(one));
  }
  return cases;
}

}  // namespace faultline::campaign
