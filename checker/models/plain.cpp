// Plain models, and which histories need them.
#include <faultline/assert.hpp>

#include <algorithm>
#include <array>

#include "kv_register.hpp"
#include "plain.hpp"
#include "set_answers.hpp"

namespace faultline {

PlainModel::PlainModel(std::string_view called, std::shared_ptr<const Rules> rules)
    : name(called), rules_(std::move(rules)) {
  FL_ASSERT(rules_ != nullptr);
}

std::span<const FunctionSpec> PlainModel::functions() const { return rules_->functions(); }
bool PlainModel::accepts(std::string_view f) const { return find_function(functions(), f) != nullptr; }
PlainModel::State PlainModel::init() const { return rules_->init(); }
std::optional<PlainModel::State> PlainModel::step(const State& state, const Call& call) const {
  return rules_->step(state, call);
}
bool PlainModel::equal(const State& a, const State& b) const { return rules_->equal(a, b); }
std::uint64_t PlainModel::hash(const State& state) const { return rules_->hash(state); }
std::size_t PlainModel::weight(const State& state) const { return rules_->weight(state); }
bool PlainModel::observer(const Call& call) const { return rules_->observer(call); }
bool PlainModel::commute(const Call& a, const Call& b) const { return rules_->commute(a, b); }
std::string PlainModel::describe(const State& state) const { return rules_->describe(state); }
std::string PlainModel::explain(const State& state, const Call& call) const { return rules_->explain(state, call); }

namespace {

bool does(const History& history, std::initializer_list<std::string_view> functions) {
  return std::any_of(history.functions().begin(), history.functions().end(), [&](const std::string& f) {
    return std::find(functions.begin(), functions.end(), f) != functions.end();
  });
}

// Whether a kv holds something else than strings, or forgets keys by itself.
bool needs_store(const History& history) {
  for (EventIndex i = 0; i < history.size(); ++i) {
    if (history.operation_of(i) == none) continue;
    const Value& value = history.value(i);
    const bool speaks = history.type(i) == EventType::invoke || history.type(i) == EventType::ok;
    if (speaks && !value.is_string() && !value.is_null()) return true;
    if (!history.extra(i).is_null() && !history.extra(i).get("ttl").is_null()) return true;
  }
  return false;
}

// Whether nil is put into a queue: an insertion has no value, neither asked nor answered.
bool inserts_nil(const History& history) {
  if (!does(history, {"enqueue", "push"})) return false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!history.value(history.invoked(o)).is_null()) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    const bool told = history.outcome(o) == Outcome::ok && !history.value(history.completed(o)).is_null();
    if ((f == "enqueue" || f == "push") && !told) return true;
  }
  return false;
}

bool has_nil(const std::vector<Value>& values) {
  return std::any_of(values.begin(), values.end(), [](const Value& value) { return value.is_null(); });
}

std::vector<Value> first_elements(const FifoQueue& queue) { return queue.initial.items(); }
std::vector<Value> first_elements(const Stack& stack) { return stack.initial.items(); }
std::vector<Value> first_elements(const PriorityQueue& queue) { return queue.initial.sorted(); }
std::vector<Value> first_elements(const UnorderedQueue& queue) { return queue.initial.sorted(); }

template <class M>
AnyModel holding_nil(M model) {
  if constexpr (!std::is_same_v<M, UnorderedQueue>) model.holds_nil = true;
  return plain(M::name, std::move(model));
}

template <class M>
AnyModel fit(const M& model, const History& history, const CheckOptions& options) {
  if constexpr (std::is_same_v<M, PlainModel>) {
    if (model.name.starts_with("bank-total") && fits(Shape::balances, options.initial)) {
      const Overdraft overdraft = model.name == "bank-total" ? Overdraft::forbidden : Overdraft::allowed;
      return make_bank_total(options.initial, overdraft, history);
    }
  }
  if constexpr (std::is_same_v<M, Kv>) {
    const bool more = options.returns == Returns::previous || does(history, {"cas", "cad"}) || needs_store(history);
    if (more) return make_store(Value::string(model.initial));
  }
  if constexpr (std::is_same_v<M, Set>) {
    if (does(history, {"remove", "size"}) || has_set_answers(history)) return plain(M::name, model);
  }
  if constexpr (is_container_model<M>) {
    if (options.capacity) return make_bounded(model, *options.capacity);
    const bool is_inspected = does(history, {"peek", "size"});
    if (is_inspected && std::is_same_v<M, UnorderedQueue>) return make_bounded(model, UINT64_MAX);
    if (has_nil(first_elements(model)) || inserts_nil(history)) return holding_nil(model);
    if (is_inspected) return plain(M::name, model);
  }
  return model;
}

}  // namespace

AnyModel fitted(const AnyModel& model, const History& history, const CheckOptions& options) {
  if (const auto initial = kv_initial(model)) {
    if (const EmptyTextUse use = use_of_empty_text(history); use != EmptyTextUse::missing)
      return make_store(*initial, use);
  }
  const auto* queue = std::get_if<PriorityQueue>(&model);
  if (queue != nullptr && options.least_first && !queue->least_first) {
    PriorityQueue turned = *queue;
    turned.least_first = true;
    return fit(turned, history, options);
  }
  return with_concrete(model, [&](const auto& concrete) { return fit(concrete, history, options); });
}

bool speaks_in_columns(const History& history, Returns returns) {
  return returns == Returns::ignored && !does(history, {"delete", "cad", "swap"});
}

AnyModel fitted_to_any(const AnyModel& model) {
  return with_concrete(model, [](const auto& concrete) -> AnyModel {
    using M = std::decay_t<decltype(concrete)>;
    if constexpr (std::is_same_v<M, Kv>) return make_store(Value::string(concrete.initial));
    if constexpr (is_container_model<M>) return holding_nil(concrete);
    return concrete;
  });
}

std::string_view kind_of(const AnyModel& model) {
  if (std::holds_alternative<PlainModel>(model)) return {};
  return with_concrete(model, [](const auto& concrete) { return std::string_view(concrete.name); });
}

}  // namespace faultline
