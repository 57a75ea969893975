#include "declared_rules.hpp"

#include <faultline/assert.hpp>
#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <cstddef>
#include <utility>

#include "encoding.hpp"

namespace faultline::program {

namespace {

constexpr std::size_t longest_described = 240;

std::string described(const Value& value) { return clip(value.to_string(), longest_described); }

}  // namespace

DeclaredRules::DeclaredRules(ModelChannel& channel, const History& history) : conversation_(channel) {
  for (const auto& [name, kind] : declaration().operations) {
    functions_.push_back({.f = name,
                          .argument = kind == OperationKind::write ? argument_of_write(history, name) : Argument::asked,
                          .returns = kind != OperationKind::write,
                          .reads = kind == OperationKind::read});
  }
}

Call DeclaredRules::as_asked(const Call& call) const {
  const FunctionSpec* function = find_function(functions_, call.f);
  FL_ASSERT(function != nullptr);
  const bool has_result = call.result_known && function->returns && !call.failed;
  return {
      .f = function->f, .input = call.input, .output = has_result ? call.output : Value(), .result_known = has_result};
}

Value DeclaredRules::value_of(const PlainModel::State& state) const {
  auto value = parse_json(json_of(state));
  if (value) return std::move(value).value();
  throw Failure{Error::environment("the model program does not work: one of its states is not JSON\n  state: " +
                                   escape_controls(clip(json_of(state), longest_described)))};
}

std::optional<PlainModel::State> DeclaredRules::step(const PlainModel::State& state, const Call& call) const {
  PlainModel::State next = state_after(state, call);
  if (call.failed) {
    // A cas that failed its comparison has seen a state in which the model would not have performed it.
    if (next && !equal(next, state)) return std::nullopt;
    return state;
  }
  if (!next) return std::nullopt;
  return next;
}

bool DeclaredRules::observer(const Call& call) const { return call.failed || find_function(functions_, call.f)->reads; }

std::string DeclaredRules::describe(const PlainModel::State& state) const { return described(value_of(state)); }

std::string DeclaredRules::explain(const PlainModel::State& state, const Call& call) const {
  if (step(state, call)) return {};
  const std::string where = "in the state " + describe(state);
  if (call.failed) return "failed, but the model performs it " + where;
  const Transition transition = refusal_of(state, call);
  const std::string seen = as_asked(call).result_known ? "returned " + described(call.output) : "succeeded";
  if (transition.result)
    return fmt::format("{}, but the model returns {} {}", seen, described(*transition.result), where);
  return fmt::format("{}, but the model refuses that ({}) {}", seen,
                     escape_controls(clip(transition.refusal, longest_described)), where);
}

}  // namespace faultline::program
