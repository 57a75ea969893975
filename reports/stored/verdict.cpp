#include "verdict.hpp"

#include <faultline/formats.hpp>

#include "history/notes/stored_fields.hpp"

namespace faultline::stored {
namespace {

using stored_fields::as_string;

// Versions up to 0.6 stored a goal without its check, which then follows from its name. A hunt has added " in WORKLOAD" to
// some names.
Value upgraded_goal(const Value& goal) {
  constexpr std::pair<std::string_view, const char*> by_name[] = {
      {"model", "consistency"}, {"recovery", "recovery"}, {"durability", "durability"},    {"failover", "failover"},
      {"episodes", "episodes"}, {"status", "raft"},       {"check commands", "assertions"}};
  constexpr std::pair<std::string_view, const char*> by_beginning[] = {
      {"the command", "command"},  {"a healthy cluster", "command"},  {"action ", "command"},
      {"an effect of ", "effect"}, {"a fault of your own", "effect"}, {"the comparison of ", "replicas"},
      {"member ", "replicas"}};
  if (goal.get("check").is_string() || goal.get("area") == Value("operation")) return goal;
  const std::string name = as_string(goal.get("name"));
  for (const auto& [whole, id] : by_name) {
    if (name.substr(0, name.find(" in ")) == whole) return with_entry(goal, "check", id);
  }
  for (const auto& [beginning, id] : by_beginning) {
    if (name.starts_with(beginning)) return with_entry(goal, "check", id);
  }
  return goal;
}

// They stored a change of the voters as "3 → 2", and left the noun to the report.
Value upgraded_property(const Value& property) {
  const std::string evidence = as_string(property.get("evidence"));
  const bool is_change = property.get("id") == Value("voters") && stored_fields::as_number(property.get("count")) > 0 &&
                         evidence.contains(" → ") && !evidence.starts_with("voters ");
  return is_change ? with_entry(property, "evidence", "voters " + evidence) : property;
}

// The earliest versions wrote no `findings`.
Value findings_of(const Value& verdict) {
  if (!items_in(verdict.get("findings")).empty()) return verdict.get("findings");
  std::vector<Value> findings(std::from_range, items_in(verdict.get("anomalies")));
  for (const Value& seen : items_in(verdict.get("observed")))
    findings.push_back(with_entry(seen, "class", seen.get("detector")));
  return Value::list(std::move(findings));
}

}  // namespace

Value parse_verdict(std::string_view json) {
  const auto parsed = parse_json(json);
  if (!parsed || !parsed.value().is_map()) return {};
  Value verdict = with_entry(parsed.value(), "findings", findings_of(parsed.value()));
  for (const auto& [list, upgraded] : {std::pair("tested", &upgraded_goal), {"properties", &upgraded_property}}) {
    verdict = with_entry(verdict, list, Value::list(items_in(verdict.get(list)), upgraded));
  }
  return verdict;
}

}  // namespace faultline::stored
