#include "differing_key.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "reports/run/faults.hpp"
#include "reports/words.hpp"

namespace faultline::runner {
namespace {

constexpr std::size_t most_value_characters = 40;

struct KeyAnswers {
  std::map<std::string, std::set<Value>> by_node;
  bool may_have_changed = false, was_deleted = false;
};

std::map<Value, KeyAnswers> answers_since(const History& history, Instant since) {
  std::map<Value, KeyAnswers> answers;
  for (OperationIndex index = 0; index < history.operation_count(); ++index) {
    const Operation operation = history.operation(index);
    if (operation.outcome == Outcome::fail) continue;
    KeyAnswers& key = answers[operation.key];
    if (operation.f != "read" && operation.f != "get") {
      key.may_have_changed = key.may_have_changed || !operation.is_ok() || history.time(operation.completed) >= since;
      key.was_deleted = operation.f == "delete";
      continue;
    }
    const std::string node = reports::node_text(history, index);
    if (operation.is_ok() && !node.empty() && history.time(operation.invoked) >= since)
      key.by_node[node].insert(operation.output);
  }
  return answers;
}

struct AgreeingNodes {
  Value value;
  std::vector<std::string> nodes;
};

// The smallest group comes first. There is none if a node has contradicted itself.
std::vector<AgreeingNodes> groups_by_answer(const KeyAnswers& key) {
  std::vector<AgreeingNodes> groups;
  for (const auto& [node, values] : key.by_node) {
    if (values.size() > 1) return {};
    auto group = std::ranges::find(groups, *values.begin(), &AgreeingNodes::value);
    if (group == groups.end()) group = groups.insert(group, {*values.begin(), {}});
    group->nodes.push_back(node);
  }
  std::ranges::stable_sort(groups, {}, [](const AgreeingNodes& group) { return group.nodes.size(); });
  return groups;
}

std::string nodes_in_words(const std::vector<std::string>& nodes) {
  return reports::node_names({nodes.begin(), nodes.end()});
}

bool is_absent(const Value& value) { return value.is_null() || value == Value(""); }

// The evidence has the status of each node. It is empty unless they all have applied the same index.
std::string common_index(const Finding& finding) {
  constexpr std::string_view field = "applied ";
  std::set<std::string> indexes;
  for (const std::string& line : finding.evidence) {
    const std::size_t at = line.find(field);
    const std::string rest = at == std::string::npos ? "" : line.substr(at + field.size());
    indexes.insert(rest.substr(0, rest.find_first_not_of("0123456789")));
  }
  return indexes.size() == 1 ? *indexes.begin() : "";
}

DifferingKey in_words(const Value& key, const KeyAnswers& answers, std::span<const AgreeingNodes> groups,
                      const std::string& index) {
  const std::string name = reports::show_key(key, most_value_characters);
  const AgreeingNodes& odd = groups.front();
  const std::string label =
      is_absent(odd.value) ? "no " + name : name + " = " + reports::show(odd.value, most_value_characters);
  std::string sentences = fmt::format("{}{} {} {}.", index.empty() ? "" : "At index " + index + ", ",
                                      nodes_in_words(odd.nodes), odd.nodes.size() == 1 ? "has" : "have", label);
  for (const AgreeingNodes& other : groups.subspan(1)) {
    std::string state = "is " + reports::show(other.value, most_value_characters);
    if (is_absent(other.value)) state = answers.was_deleted ? "is deleted" : "has no value";
    sentences += fmt::format(" On {}, that key {}.", nodes_in_words(other.nodes), state);
  }
  return {odd.nodes, label, sentences};
}

}  // namespace

std::optional<DifferingKey> differing_key(const History& history, const Finding& finding) {
  if (!finding.is_of_digests() || finding.time == no_time) return std::nullopt;
  const std::map<Value, KeyAnswers> answers = answers_since(history, finding.time);
  // An operation without a key, such as a transaction, may have changed any.
  if (answers.contains(Value()) && answers.at(Value()).may_have_changed) return std::nullopt;
  for (const auto& [key, of_key] : answers) {
    const std::vector<AgreeingNodes> groups = groups_by_answer(of_key);
    if (key.is_null() || of_key.may_have_changed || groups.size() < 2) continue;
    const bool fits_digests = finding.outlier.empty() || groups.front().nodes == std::vector{finding.outlier};
    if (fits_digests) return in_words(key, of_key, groups, common_index(finding));
  }
  return std::nullopt;
}

void name_differing_keys(const History& history, std::vector<Finding>& findings) {
  for (Finding& finding : findings) {
    if (const auto key = differing_key(history, finding)) finding.sentence += " " + key->sentences;
  }
}

}  // namespace faultline::runner
