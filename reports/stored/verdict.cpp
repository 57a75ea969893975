#include "verdict.hpp"

#include <faultline/formats.hpp>

#include <map>

#include "history/notes/stored_fields.hpp"

namespace faultline::stored {
namespace {

using stored_fields::as_string;

// Versions up to 0.6 stored a goal without its check, which then follows from its name. A hunt has added " in WORKLOAD" to
// some names.
Value with_check(const Value& goal) {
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

// Versions up to 0.9 stored no ids of goals. The name of a fault is one word, or that of an action.
Value upgraded_goal(const Value& goal) {
  static const std::map<std::string, const char*> ids{
      {"model", "model"},
      {"enough answers", "answers"},
      {"any fault", "any-fault"},
      {"the requested rate", "rate"},
      {"the scheduled actions", "scheduled-actions"},
      {"episodes", ""},
      {"snapshots", ""},
  };
  if (goal.get("id").is_string()) return goal;
  const std::string name = as_string(goal.get("name"));
  const bool is_fault = goal.get("area") == Value("fault") && (!name.contains(' ') || name.starts_with("action "));
  const char* const usual = is_fault ? "fault" : "";
  return with_entry(with_check(goal), "id", ids.contains(name) ? ids.at(name) : usual);
}

// They stored a known bug only as the opening of the sentence: "Matches NAME, FIX. ".
Value upgraded_finding(const Value& finding) {
  constexpr std::string_view opening = "Matches ";
  const std::string text = as_string(finding.get("sentence"));
  const std::size_t comma = std::min(text.find(", fixed in "), text.find(", with no known fix"));
  if (finding.get("known_bug").is_map() || !text.starts_with(opening) || comma == std::string::npos) return finding;
  const std::size_t fix = comma + 2;
  return with_entry(finding, "known_bug",
                    Value::map({{"name", text.substr(opening.size(), comma - opening.size())},
                                {"fix", text.substr(fix, text.find(". ", fix) - fix)}}));
}

// They stored a change of the voters as "3 → 2", and left the noun to the report.
Value upgraded_property(const Value& property) {
  const std::string evidence = as_string(property.get("evidence"));
  const bool is_change = property.get("id") == Value("voters") && stored_fields::as_number(property.get("count")) > 0 &&
                         evidence.contains(" → ") && !evidence.starts_with("voters ");
  return is_change ? with_entry(property, "evidence", "voters " + evidence) : property;
}

// Up to version 0.9, a campaign's line had two lists of findings. That of a simulated run had only their classes, and
// so had that of version 0.1 for anomalies.
Value findings_of_line(const Value& line) {
  const auto classes = items_in(line.get("classes"));
  std::vector<Value> findings;
  for (const Value& name : classes) {
    const auto has_class = [&name](const Value& finding) { return finding.get("class") == name; };
    const auto is_in = [&](const char* list) { return std::ranges::any_of(items_in(line.get(list)), has_class); };
    Value finding = Value::map({{"class", name}, {"sentence", line.get("sentence")}});
    if (!line.get("hash").is_null())
      finding = with_entry(with_entry(finding, "origin", "simulator"), "cause", classes.front());
    if (!is_in("of_history") && !is_in("of_nodes")) findings.push_back(std::move(finding));
  }
  findings.append_range(items_in(line.get("of_history")));
  for (const Value& finding : items_in(line.get("of_nodes")))
    findings.push_back(with_entry(finding, "origin", "nodes"));
  return Value::list(std::move(findings));
}

// The earliest versions wrote no `findings`.
Value findings_of(const Value& verdict) {
  if (!items_in(verdict.get("findings")).empty()) return verdict.get("findings");
  if (verdict.get("classes").is_list()) return findings_of_line(verdict);
  std::vector<Value> findings(std::from_range, items_in(verdict.get("anomalies")));
  for (const Value& seen : items_in(verdict.get("observed")))
    findings.push_back(with_entry(seen, "class", seen.get("detector")));
  return Value::list(std::move(findings));
}

}  // namespace

Value parse_verdict(std::string_view json) {
  const auto parsed = parse_json(json);
  if (!parsed || !parsed.value().is_map()) return {};
  Value findings = findings_of(parsed.value());
  // Only etcd had known bugs, and the sentences of other systems may begin with any words.
  if (as_string(parsed.value().get("target")).starts_with("etcd") || parsed.value().get("findings").is_null())
    findings = Value::list(items_in(findings), upgraded_finding);
  Value verdict = with_entry(parsed.value(), "findings", findings);
  for (const auto& [list, upgraded] : {std::pair("tested", &upgraded_goal), {"properties", &upgraded_property}}) {
    verdict = with_entry(verdict, list, Value::list(items_in(verdict.get(list)), upgraded));
  }
  return verdict;
}

}  // namespace faultline::stored
