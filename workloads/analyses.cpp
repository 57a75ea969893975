#include "analyses.hpp"

#include <fmt/format.h>

#include <map>
#include <set>

#include "history/base/phrases.hpp"

namespace faultline {
namespace {

bool accumulates(const WorkloadInfo& workload) { return workload.objects == Objects::sets || workload.model == "kv"; }

// The elements of a set, or the tokens of a string, each of which ends with a comma.
std::vector<Value> parts_of(const Value& value) {
  const Value& plain = value.is_tagged() ? value.tagged_value() : value;
  if (plain.is_list()) return {plain.as_list().begin(), plain.as_list().end()};
  std::vector<Value> tokens;
  for (const std::string& token : split(plain.is_string() ? plain.as_text() : "", ',')) {
    if (!token.empty()) tokens.emplace_back(token + ",");
  }
  return tokens;
}

struct FinalState {
  std::set<Value> parts;      // of any final read
  std::set<Value> firsts;     // their first parts; nil for an empty one
  bool has_put = false;       // or a delete
  std::set<Value> once_held;  // parts that were read on top of the same first part, so that no put replaced them

  [[nodiscard]] bool has_lost(const Value& part) const {
    return !parts.contains(part) && (!has_put || once_held.contains(part));
  }
};

bool only_reads(const Operation& operation) { return operation.f == "read" || operation.f == "get"; }

// Of the keys that were read after every write had been invoked and, unless it stayed open, had completed.
std::map<Value, FinalState> final_states(const History& history) {
  std::map<Value, FinalState> states;
  for (auto event = static_cast<EventIndex>(history.size()); event-- > 0;) {
    if (history.operation_of(event) == none) continue;
    const Operation operation = history.operation(history.operation_of(event));
    if (!only_reads(operation)) break;
    if (event != operation.invoked || !operation.is_ok()) continue;
    const std::vector<Value> parts = parts_of(operation.output);
    FinalState& state = states[operation.key];
    state.parts.insert(parts.begin(), parts.end());
    state.firsts.insert(parts.empty() ? Value() : parts.front());
  }
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    const auto state = states.find(operation.key);
    if (state == states.end() || history.outcome(o) == Outcome::fail) continue;
    state->second.has_put = state->second.has_put || operation.f == "put" || operation.f == "delete";
    if (operation.f != "get" || !operation.is_ok()) continue;
    const std::vector<Value> parts = parts_of(operation.output);
    if (!parts.empty() && state->second.firsts == std::set{parts.front()})
      state->second.once_held.insert(parts.begin(), parts.end());
  }
  return states;
}

}  // namespace

std::vector<Analysis> analyses_of(const WorkloadInfo& workload, std::string_view consistency) {
  std::vector<Analysis> analyses{Analysis::model, Analysis::nodes, Analysis::raft};
  // A lost write is never linearizable, so the model reports it there.
  const bool is_weak = !consistency.empty() && consistency != "linearizable";
  if (workload.objects == Objects::transactions || (is_weak && accumulates(workload)))
    analyses.push_back(Analysis::durability);
  return analyses;
}

std::map<std::string, std::vector<bool>> losses_by_node(const History& history) {
  std::map<Value, std::map<std::string, std::set<Value>>> held;  // by key and node
  bool is_final = true;
  for (auto event = static_cast<EventIndex>(history.size()); event-- > 0;) {
    if (history.operation_of(event) == none) continue;
    const Operation operation = history.operation(history.operation_of(event));
    is_final = is_final && only_reads(operation);
    if (!only_reads(operation) && operation.f != "add" && operation.f != "append") held.erase(operation.key);
    if (!is_final || event != operation.invoked || !operation.is_ok()) continue;
    const Value& node = history.extra(operation.completed).get("node");
    const std::vector<Value> parts = parts_of(operation.output);
    if (node.is_string()) held[operation.key].try_emplace(std::string(node.as_text()), parts.begin(), parts.end());
  }
  std::map<std::string, std::vector<bool>> losses;
  for (EventIndex event = 0; event < history.size(); ++event) {
    if (history.type(event) != EventType::ok || history.operation_of(event) == none) continue;
    const Operation write = history.operation(history.operation_of(event));
    if (only_reads(write) || !held.contains(write.key)) continue;
    for (const auto& [node, parts] : held.at(write.key)) losses[node].push_back(!parts.contains(write.input));
  }
  return losses;
}

LostAppends lost_writes(const WorkloadInfo& workload, const History& history) {
  constexpr std::size_t most_listed = 20;
  if (workload.objects == Objects::transactions) return lost_appends(history);
  if (!accumulates(workload)) return {};
  const std::string noun = workload.objects == Objects::sets ? "addition" : "append";
  const std::map<Value, FinalState> states = final_states(history);
  LostAppends lost{.keys = {}, .event = {.kind = SystemEvent::Kind::lost_writes, .line = noun + "s"}};
  std::set<Value> keys;
  for (EventIndex event = 0; event < history.size(); ++event) {
    if (history.type(event) != EventType::ok || history.operation_of(event) == none) continue;
    const Operation write = history.operation(history.operation_of(event));
    const auto state = write.f == "add" || write.f == "append" ? states.find(write.key) : states.end();
    if (state == states.end() || !state->second.has_lost(write.input)) continue;
    keys.insert(write.key);
    if (lost.count++ == 0) lost.event.time = history.time(event);
    if (lost.count <= most_listed)
      lost.event.log.push_back(fmt::format("{} {} to key {}, acknowledged in line {}", write.f, write.input.to_string(),
                                           write.key.to_string(), event + 1));
  }
  lost.keys.assign(keys.begin(), keys.end());
  lost.event.what =
      fmt::format("{} acknowledged {}{} in no final read", lost.count, noun, lost.count == 1 ? " is" : "s are");
  return lost;
}

}  // namespace faultline
