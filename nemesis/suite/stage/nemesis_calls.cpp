#include "nemesis_calls.hpp"

#include <algorithm>

namespace faultline::composed {

Fault fault_on(Nodes nodes, std::string kind, std::vector<Value::Entry> parameters) {
  return {.kind = std::move(kind),
          .nodes = std::move(nodes),
          .grudge = {},
          .parameters = parameters.empty() ? Value() : Value::map(std::move(parameters))};
}

NemesisCalls::Id NemesisCalls::add(Call call) {
  calls_.push_back(std::move(call));
  return open_.emplace_back(calls_.size());
}

NemesisCalls::Id NemesisCalls::start(const Fault& fault, std::optional<Duration> lasts) {
  return add({fault.kind, to_value(fault), lasts});
}

NemesisCalls::Id NemesisCalls::ask(const char* f) { return add({f, {}, {}}); }

void NemesisCalls::stop(Id id) {
  if (id != 0) calls_[id - 1].lasts = Duration();
}

std::vector<Event> NemesisCalls::take(Instant now) {
  std::vector<Event> invocations;
  for (const Id id : open_) {
    Call& call = calls_[id - 1];
    const bool stops = call.stage == Stage::in_force && call.lasts && now - call.started >= *call.lasts;
    if (!stops && call.stage != Stage::wanted) continue;
    call.stage = stops ? Stage::stopping : Stage::starting;
    Event invocation{.process = nemesis_process, .f = call.name, .value = call.fault};
    if (!call.fault.is_null()) invocation.f.insert(0, stops ? "stop-" : "start-");
    invocations.push_back(invocation.with("decision", static_cast<std::int64_t>(id)));
  }
  return invocations;
}

void NemesisCalls::complete(const Event& completion) {
  const auto id = static_cast<Id>(completion.extra.get("decision").as_integer());
  Call& call = calls_.at(id - 1);
  const bool is_fault = !call.fault.is_null();
  call.report = is_fault ? completion.value.get("done") : completion.value;
  for (const Value& reason : {completion.error(), call.report.get("refused")}) {
    if (!call.refusal.empty() || reason.is_null()) continue;
    // A change of members has its reason under the name of the node.
    const Value& text = reason.is_map() && reason.as_map().size() == 1 ? reason.as_map().front().second : reason;
    call.refusal = text.is_string() && !text.as_text().empty() ? std::string(text.as_text()) : reason.to_string();
  }
  call.stage = is_fault && call.stage == Stage::starting ? Stage::in_force : Stage::over;
  call.started = completion.time;
  if (is_fault) last_change_ = completion.time;
  if (call.stage == Stage::over) std::erase(open_, id);
}

bool NemesisCalls::is_settled(Id id) const {
  if (id == 0) return true;
  const Call& call = calls_[id - 1];
  return call.stage == Stage::over || (call.stage == Stage::in_force && call.lasts != Duration());
}

bool NemesisCalls::is_idle() const {
  return std::ranges::all_of(open_, [this](Id id) { return is_settled(id) && !calls_[id - 1].lasts; });
}

bool NemesisCalls::has_succeeded(Id id) const {
  return id != 0 && calls_[id - 1].stage >= Stage::in_force && refusal(id).empty();
}

}  // namespace faultline::composed
