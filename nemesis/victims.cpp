#include "victims.hpp"

#include <algorithm>

namespace faultline {
namespace {

Nodes all_but(const Nodes& all, const Nodes& some) {
  Nodes rest = all;
  std::erase_if(rest, [&](const NodeName& node) { return std::ranges::count(some, node) > 0; });
  return rest;
}

std::vector<Value::Entry> without_selectors(const Value& parameters) {
  constexpr std::array<std::string_view, 7> selectors{"target", "shape", "of", "clients", "pairs", "links", "fallback"};
  std::vector<Value::Entry> rest;
  if (!parameters.is_map()) return rest;
  for (const Value::Entry& entry : parameters.as_map()) {
    if (!entry.first.is_string() || std::ranges::count(selectors, entry.first.as_text()) == 0) rest.push_back(entry);
  }
  return rest;
}

}  // namespace

HealTrigger::Victims victims_in(const Decision& decision) {
  const auto* earlier = trigger_of<HealTrigger>(decision);
  return earlier == nullptr ? HealTrigger::Victims::own : earlier->victims;
}

Nodes nodes_hit_by(const Fault& resolved) {
  if (resolved.grudge.empty()) return resolved.nodes;
  std::size_t most = 0;
  for (const auto& [node, dropped] : resolved.grudge) most = std::max(most, dropped.size());
  Nodes hit;
  for (const auto& [node, dropped] : resolved.grudge) {
    if (dropped.size() == most) hit.push_back(node);
  }
  // A cut without a smaller side.
  if (hit.size() == resolved.grudge.size()) hit.resize(1);
  return hit;
}

Fault aimed_at_nodes(Fault fault, const Nodes& victims, const Nodes& all) {
  std::vector<Value::Entry> parameters = without_selectors(fault.parameters);
  fault.parameters = parameters.empty() ? Value() : Value::map(std::move(parameters));
  if (fault.kind != "partition") {
    fault.nodes = victims;
    return fault;
  }
  const std::array<Nodes, 2> sides{victims, all_but(all, victims)};
  fault.grudge = sides[1].empty() ? isolate(all, all) : cut(sides);
  return fault;
}

Fault aimed_relative_to(Fault fault, HealTrigger::Victims victims, Nodes earlier, const Nodes& all, Rng& rng) {
  using enum HealTrigger::Victims;
  if (victims == own) return fault;
  if (earlier.empty()) earlier = {rng.pick(all)};
  Nodes rest = all_but(all, earlier);
  if (victims == inbound) {
    std::vector<Value> links;
    for (const NodeName& to : earlier) {
      for (const NodeName& from : all_but(all, {to})) links.push_back(Value::list({from, to}));
    }
    std::vector<Value::Entry> parameters = without_selectors(fault.parameters);
    parameters.emplace_back("links", Value::list(std::move(links)));
    return {.kind = fault.kind, .nodes = {}, .grudge = {}, .parameters = Value::map(std::move(parameters))};
  }
  if (victims == same || rest.empty()) return aimed_at_nodes(std::move(fault), earlier, all);
  return aimed_at_nodes(std::move(fault), victims == others ? rest : Nodes{rng.pick(rest)}, all);
}

}  // namespace faultline
