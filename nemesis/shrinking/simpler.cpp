#include "simpler.hpp"

#include <algorithm>
#include <array>

#include "drawing/draw.hpp"
#include "history/value_parts.hpp"

namespace faultline {

namespace {

// Parameters a fault says the same without, more or less.
constexpr std::array<std::string_view, 12> optional_parameters{
    "fallback", "shape", "of", "target", "jitter", "duplicate", "reorder", "corrupt", "rate", "delay", "loss", "file"};
constexpr std::array<std::string_view, 7> packet_effects{"delay",   "jitter",  "loss", "duplicate",
                                                         "reorder", "corrupt", "rate"};

Value map_without(const Value& map, std::string_view name) {
  const Value rest = without_entry(map, name);
  return rest.as_map().empty() ? Value() : rest;
}

Value list_without(const Value& list, std::size_t index) {
  std::vector<Value> items(list.as_list().begin(), list.as_list().end());
  items.erase(items.begin() + static_cast<std::ptrdiff_t>(index));
  return Value::list(std::move(items));
}

bool mentions(const Value& value, const NodeName& node) {
  if (value.is_string()) return value.as_text() == node;
  if (value.is_list())
    return std::any_of(value.as_list().begin(), value.as_list().end(),
                       [&](const Value& v) { return mentions(v, node); });
  return value.is_map() && value.get("node") == Value(node);
}

Value items_without(const Value& list, const NodeName& node) {
  std::vector<Value> items;
  for (const Value& item : list.as_list()) {
    if (!mentions(item, node)) items.push_back(item);
  }
  return Value::list(std::move(items));
}

bool trigger_mentions(const EventTrigger& trigger, const NodeName& node) {
  if (const auto* frame = std::get_if<FrameTrigger>(&trigger.what)) return frame->from == node || frame->to == node;
  if (const auto* call = std::get_if<CallTrigger>(&trigger.what)) return call->node == node;
  if (const auto* log = std::get_if<LogTrigger>(&trigger.what)) return log->node == node;
  const auto* role = std::get_if<RoleTrigger>(&trigger.what);
  return role != nullptr && role->node == node;
}

// A parameter whose absence changes what is asked for, not merely what is told: only once the fault names what it hits.
bool may_go(const Fault& fault, std::string_view name) {
  if (fault.parameters.get(name).is_null()) return false;
  const bool selector = name == "shape" || name == "of" || name == "target";
  if (selector) return !fault.nodes.empty() || !fault.grudge.empty();
  if (fault.kind == "clock" || fault.kind == "partition") return name == "fallback";
  if (fault.kind != "packet") return true;
  const bool effect = std::find(packet_effects.begin(), packet_effects.end(), name) != packet_effects.end();
  const auto effects = std::count_if(packet_effects.begin(), packet_effects.end(),
                                     [&](std::string_view other) { return !fault.parameters.get(other).is_null(); });
  return !effect || effects > 1;
}

// The parameters without the clients that are cut off from the node.
Value without_clients_of(const Value& parameters, std::string_view node) {
  const Value fewer = map_without(parameters.get("clients"), node);
  return fewer.is_null() ? map_without(parameters, "clients") : with_entry(parameters, "clients", fewer);
}

std::vector<Fault> with_fewer_parameters(const Fault& fault) {
  std::vector<Fault> all;
  for (const std::string_view name : optional_parameters) {
    if (may_go(fault, name)) all.emplace_back(fault).parameters = map_without(fault.parameters, name);
  }
  for (const std::string_view name : {"links", "clogs"}) {
    const Value& list = fault.parameters.get(name);
    for (std::size_t i = 0; list.is_list() && list.as_list().size() > 1 && i < list.as_list().size(); ++i)
      all.emplace_back(fault).parameters = with_entry(fault.parameters, name, list_without(list, i));
  }
  for (const auto& [node, names] : entries_in(fault.parameters.get("clients"))) {
    const Value fewer = without_clients_of(fault.parameters, node.as_text());
    if (!fewer.is_null() || !fault.grudge.empty()) all.emplace_back(fault).parameters = fewer;
  }
  return all;
}

std::vector<Fault> with_fewer_nodes(const Fault& fault) {
  std::vector<Fault> all;
  for (std::size_t i = 0; fault.nodes.size() > 1 && i < fault.nodes.size(); ++i) {
    Nodes& nodes = all.emplace_back(fault).nodes;
    nodes.erase(nodes.begin() + static_cast<std::ptrdiff_t>(i));
  }
  std::size_t cuts = 0;
  for (const auto& [node, dropped] : fault.grudge) cuts += dropped.size();
  if (cuts < 2) return all;
  for (const auto& [node, dropped] : fault.grudge) {
    for (const NodeName& from : dropped) {
      Grudge& grudge = all.emplace_back(fault).grudge;
      grudge[node].erase(from);
      if (grudge[node].empty()) grudge.erase(node);
    }
  }
  return all;
}

// Null for a trigger that counts nothing.
std::uint64_t* nth_of(EventTrigger& trigger) {
  const auto nth = [](auto& what) -> std::uint64_t* {
    if constexpr (requires { what.nth; }) return &what.nth;
    return nullptr;
  };
  return std::visit(nth, trigger.what);
}

// An earlier n-th: the first, then half of it, then one less.
std::vector<EventTrigger> earlier_triggers(EventTrigger trigger) {
  std::vector<EventTrigger> all;
  if (trigger.after > Duration::zero()) all.emplace_back(trigger).after = {};
  const std::uint64_t* nth = nth_of(trigger);
  if (nth == nullptr) return all;
  if (*nth > 1) *nth_of(all.emplace_back(trigger)) = 1;
  if (*nth > 3) *nth_of(all.emplace_back(trigger)) = *nth / 2;
  if (*nth > 2) *nth_of(all.emplace_back(trigger)) = *nth - 1;
  return all;
}

// Rounder numbers below or near it, the roundest first; never above it twice.
std::vector<Duration> rounder(Duration duration) {
  std::vector<Duration> all;
  for (Duration::rep unit = 1'000'000'000; unit >= 1'000; unit /= 10) {
    if (duration.count() % unit == 0) break;  // as round already
    const Duration near(duration.count() / unit * unit);
    if (near > Duration::zero()) all.push_back(near);
  }
  return all;
}

}  // namespace

std::optional<Decision> without_node(const Decision& decision, const NodeName& node) {
  if (const auto* trigger = std::get_if<EventTrigger>(&decision.when); trigger && trigger_mentions(*trigger, node))
    return std::nullopt;
  Decision changed = decision;
  Fault& fault = changed.fault;
  std::erase(fault.nodes, node);
  fault.grudge.erase(node);
  for (auto left = fault.grudge.begin(); left != fault.grudge.end();) {
    left->second.erase(node);
    left = left->second.empty() ? fault.grudge.erase(left) : std::next(left);
  }
  bool emptied =
      fault.nodes.empty() != decision.fault.nodes.empty() || fault.grudge.empty() != decision.fault.grudge.empty();
  for (const std::string_view name : {"links", "clogs", "target"}) {
    const Value& list = decision.fault.parameters.get(name);
    if (!list.is_list()) continue;
    const Value fewer = items_without(list, node);
    emptied = emptied || fewer.as_list().empty();
    fault.parameters = with_entry(fault.parameters, name, fewer);
  }
  if (fault.parameters.get("clients").is_map()) {
    fault.parameters = without_clients_of(fault.parameters, node);
    const bool has_clients = !fault.parameters.get("clients").is_null();
    emptied = emptied || (!has_clients && fault.grudge.empty() && fault.parameters.get("shape").is_null());
  }
  if (emptied) return std::nullopt;
  return changed;
}

std::vector<Decision> simpler_faults(const Decision& decision) {
  std::vector<Decision> all;
  if (const auto* trigger = std::get_if<EventTrigger>(&decision.when)) {
    for (const EventTrigger& earlier : earlier_triggers(*trigger)) all.emplace_back(decision).when = earlier;
  }
  const Fault& fault = decision.fault;
  for (const Fault& simpler : with_fewer_nodes(fault)) all.emplace_back(decision).fault = simpler;
  for (const Fault& simpler : with_fewer_parameters(fault)) all.emplace_back(decision).fault = simpler;
  if (fault.kind == "kill" && !fault.parameters.get("disk").is_null())
    all.emplace_back(decision).fault.parameters = map_without(fault.parameters, "disk");
  return all;
}

std::vector<Decision> simpler_times(const Decision& decision) {
  std::vector<Decision> all;
  if (decision.lasts) {
    const Duration lasts = *decision.lasts;
    constexpr Duration shortest = std::chrono::milliseconds(1);
    for (const int part : {10, 4, 2}) {
      if (lasts / part >= shortest) all.emplace_back(decision).lasts = rounded(lasts / part);
    }
    for (const Duration round : rounder(lasts)) all.emplace_back(decision).lasts = round;
  }
  if (const auto* at = std::get_if<Duration>(&decision.when)) {
    for (const Duration round : rounder(*at)) all.emplace_back(decision).when = round;
  }
  return all;
}

}  // namespace faultline
