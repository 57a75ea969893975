// Process -1 at work.
#include <faultline/grudge.hpp>
#include <faultline/nemesis.hpp>

#include <algorithm>

#include "history/value_parts.hpp"
#include "strict.hpp"

namespace faultline {

namespace {

Value with_done(const Fault& fault, Value done) { return with_entry(to_value(fault), "done", std::move(done)); }

Event completion(const Event& invocation, Value value, const Error* error = nullptr) {
  Event event{.type = EventType::info,
              .process = invocation.process,
              .f = invocation.f,
              .key = invocation.key,
              .value = std::move(value),
              .extra = invocation.extra};
  return error == nullptr ? event : event.with("error", error->to_string());
}

// What was done, or null and the error.
Event completion(const Event& invocation, const Fault& fault, const Result<Value>& done) {
  return done ? completion(invocation, with_done(fault, done.value()))
              : completion(invocation, to_value(fault), &done.error());
}

bool is_power_loss(const Fault& fault) {
  const Value& disk = fault.parameters.get("disk");
  return fault.kind == "kill" && disk.is_string() && disk != Value("keep");
}

// A power loss can undo nothing on a node without data. If chance has picked only such nodes, it picks again among the
// others. The first pick stands wherever it can, so that the faults of a seed do not depend on who has written.
Result<Fault> resolve_power_loss(const Fault& asked, const Nodes& nodes, const Nodes& with_data, Rng& rng) {
  auto resolved = resolve(asked, nodes, {}, rng);
  if (!resolved || with_data.empty() || asked.parameters.get("target").is_list()) return resolved;
  const Nodes& victims = resolved.value().nodes;
  if (std::ranges::find_first_of(victims, with_data) != victims.end()) return resolved;
  return resolve(asked, with_data, {}, rng);
}

constexpr std::string_view start_prefix = "start-", stop_prefix = "stop-";

}  // namespace

Event NemesisProcess::perform(const Event& invocation, FaultPort& port) {
  const std::string_view f = invocation.f;
  if (f == "heal-all") return heal_all(invocation, port);
  if (f == await_replicas_f) {
    const auto seen = port.await_replicas();
    return seen ? completion(invocation, seen.value()) : completion(invocation, Value(), &seen.error());
  }
  if (f == find_leaders_f) {
    const Nodes leaders = port.primaries();
    return completion(invocation, Value::list({leaders.begin(), leaders.end()}));
  }
  if (f.starts_with(start_prefix)) return start(invocation, port);
  if (f.starts_with(stop_prefix)) return stop(invocation, port);
  const Error unknown =
      Error::bad_input(fmt::format("the nemesis cannot {}", in_quotes(f)), "start-KIND, stop-KIND or heal-all");
  return completion(invocation, invocation.value, &unknown);
}

Event NemesisProcess::start(const Event& invocation, FaultPort& port) {
  Rng rng = rng_.fork(decisions_++);
  const auto refuse = [&](const Error& error) { return completion(invocation, invocation.value, &error); };
  const auto asked = fault_from_value(invocation.value);
  if (!asked) return refuse(asked.error());
  if (asked.value().kind != invocation.f.substr(start_prefix.size())) {
    return refuse(
        Error::bad_input(fmt::format("{} with a fault of kind {}", invocation.f, in_quotes(asked.value().kind))));
  }
  const Nodes primaries = needs_primaries(asked.value()) ? port.primaries() : Nodes();
  Nodes nodes = port.nodes();
  if (is_explicit(asked.value())) std::ranges::copy(port.spares(), std::back_inserter(nodes));
  const bool seeks_data = is_power_loss(asked.value()) && !is_explicit(asked.value()) && primaries.empty();
  const auto resolved = seeks_data ? resolve_power_loss(asked.value(), nodes, port.nodes_with_data(), rng)
                                   : resolve(asked.value(), nodes, primaries, rng);
  if (!resolved) return refuse(resolved.error());
  const Fault& fault = resolved.value();
  if (const auto supported = port.supports(fault); !supported)
    return completion(invocation, to_value(fault), &supported.error());
  active_.push_back({invocation.value, invocation.extra.get("decision"), fault});
  return completion(invocation, fault, port.apply(fault));
}

Event NemesisProcess::stop(const Event& invocation, FaultPort& port) {
  const auto found = std::find_if(active_.begin(), active_.end(), [&](const Active& active) {
    return active.asked == invocation.value && active.decision == invocation.extra.get("decision");
  });
  if (found != active_.end()) {
    const Fault fault = found->fault;
    active_.erase(found);
    return completion(invocation, fault, port.heal(fault));
  }
  const auto asked = fault_from_value(invocation.value);
  if (!asked) return completion(invocation, invocation.value, &asked.error());
  if (is_explicit(asked.value())) return completion(invocation, asked.value(), port.heal(asked.value()));
  const Error inactive = Error::environment(fmt::format("no such {} is active", asked.value().kind));
  return completion(invocation, invocation.value, &inactive);
}

Event NemesisProcess::heal_all(const Event& invocation, FaultPort& port) {
  // One by one first, for the counters; whatever resists is left to the port's own healing, whose probes decide.
  std::vector<Value> stopped;
  for (const Active& active : active_) {
    if (const auto done = port.heal(active.fault); done) stopped.push_back(with_done(active.fault, done.value()));
  }
  active_.clear();
  const auto done = port.heal_all();
  std::vector<Value::Entry> value;
  if (!stopped.empty()) value.emplace_back("stopped", Value::list(std::move(stopped)));
  if (done) value.emplace_back("done", done.value());
  Value told = value.empty() ? Value() : Value::map(std::move(value));
  return done ? completion(invocation, std::move(told)) : completion(invocation, std::move(told), &done.error());
}

Result<Fault> fault_of_note(const Value& value) { return fault_from_value(without_entry(value, "done")); }

}  // namespace faultline
