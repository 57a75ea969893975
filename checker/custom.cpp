#include "custom.hpp"

#include <faultline/text.hpp>
#include <faultline/verified.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cumulative/cumulative.hpp"
#include "engines.hpp"
#include "history/read/recording/null_argument.hpp"
#include "input_error.hpp"
#include "models/plain.hpp"
#include "parallel.hpp"
#include "proof/digest.hpp"
#include "proof/given_model.hpp"

namespace faultline {
namespace {

// Some recorders give the argument of a write only in its completion. For any other function that value is a result,
// and so it is for these if a completion ever differs from the argument of its invocation.
bool has_arguments_in_completions(const History& history, FunctionId f) {
  constexpr std::array<std::string_view, 7> writing{"write", "put", "append", "cas", "add", "enqueue", "push"};
  if (std::ranges::count(writing, history.functions()[f]) == 0) return false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.operation_function(o) != f || history.outcome(o) != Outcome::ok) continue;
    if (history.extra(history.invoked(o)).get(null_argument_field) == Value(true)) return false;
    const Value& asked = history.value(history.invoked(o));
    if (!asked.is_null() && history.value(history.completed(o)) != asked) return false;
  }
  return true;
}

// A user's `cas` may also name a key.
bool takes_pairs(const History& history, FunctionId f) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.operation_function(o) != f) continue;
    const Value input = history.copy_of_value(history.invoked(o));
    if (!input.is_null() && !input.is_pair()) return false;
  }
  return true;
}

// What a function of the history means to a model of one's own, which does not say. It points into the history.
FunctionSpec custom_function(const History& history, FunctionId f) {
  const std::string_view name = history.functions()[f];
  return {.f = name,
          .argument = has_arguments_in_completions(history, f) ? Argument::restated : Argument::asked,
          .input = name == "cas" && takes_pairs(history, f) ? Shape::pair : Shape::anything,
          .returns = true,
          .reads = name == "read" || name == "get"};
}

// A model of one's own as explanations and the verifier take it. The searches have spaces of their own.
// A state is a number of the space, which lets go of those that nobody
// holds any more: replaying a long order would otherwise keep every state, and compare each with all others.
class SpaceRules final : public PlainModel::Rules {
 public:
  using State = PlainModel::State;

  SpaceRules(const CustomModel& model, const History& history) : space_(model.make_space()) {
    for (std::size_t f = 0; f < history.functions().size(); ++f) {
      if (!model.accepts || model.accepts(history.functions()[f]))
        functions_.push_back(custom_function(history, static_cast<FunctionId>(f)));
    }
  }

  [[nodiscard]] std::span<const FunctionSpec> functions() const override { return functions_; }
  [[nodiscard]] State init() const override { return hold(space_->initial()); }
  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const override {
    const StateId next = space_->step(id_of(state), call);
    return next == refused ? std::nullopt : std::optional(hold(next));
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const override { return id_of(a) == id_of(b); }
  [[nodiscard]] std::uint64_t hash(const State& state) const override { return id_of(state); }
  [[nodiscard]] std::size_t weight(const State& /*state*/) const override { return 0; }
  [[nodiscard]] bool observer(const Call& call) const override { return space_->observer(call); }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const override { return space_->commute(a, b); }
  [[nodiscard]] std::string describe(const State& state) const override { return space_->describe(id_of(state)); }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const override {
    return space_->explain(id_of(state), call);
  }

 private:
  static constexpr std::size_t few_states = 64;

  static StateId id_of(const State& state) { return *static_cast<const StateId*>(state.get()); }

  State hold(StateId id) const {
    holders_.resize(space_->ids());
    State state = holders_[id].lock();
    if (state) return state;
    state = std::make_shared<const StateId>(id);
    holders_[id] = state;
    if (space_->held() > most_held_) forget_unheld();
    return state;
  }

  void forget_unheld() const {
    std::vector<bool> live(holders_.size());
    for (std::size_t id = 0; id < holders_.size(); ++id) live[id] = !holders_[id].expired();
    space_->keep(live);
    most_held_ = std::max({few_states, 2 * space_->held(), space_->ids() / 2});
  }

  std::unique_ptr<Space> space_;
  std::vector<FunctionSpec> functions_;
  mutable std::vector<std::weak_ptr<const void>> holders_;  // by StateId
  mutable std::size_t most_held_ = few_states;
};

GivenModel as_given_model(const CustomModel& model, const History& history) {
  return {.model = PlainModel(custom_model_name, std::make_shared<const SpaceRules>(model, history))};
}

Result<void> refuse_unknown_functions(const History& history, const CustomModel& model) {
  std::vector<bool> is_known;
  for (const std::string& f : history.functions()) is_known.push_back(!model.accepts || model.accepts(f));
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const FunctionId f = history.operation_function(o);
    if (is_known[f]) continue;
    return input_error(
        history, history.invoked(o),
        fmt::format("model {} does not support {}", model.name, escape_controls(history.functions()[f])));
  }
  return {};
}

// Each model's own beginning is null, as in ModelOptions.
template <class M>
Value initial_value_of(const M& model) {
  const auto list_or_null = [](std::vector<Value> items) {
    return items.empty() ? Value() : Value::list(std::move(items));
  };
  if constexpr (!requires { model.initial; }) {
    return {};
  } else if constexpr (std::same_as<M, Stack>) {
    std::vector<Value> items = model.initial.items();
    std::ranges::reverse(items);
    return list_or_null(std::move(items));
  } else if constexpr (requires { model.initial.items(); }) {
    return list_or_null(model.initial.items());
  } else if constexpr (requires { model.initial.sorted(); }) {
    return list_or_null(model.initial.sorted());
  } else if constexpr (requires { model.initial.has_value(); }) {
    return model.initial ? Value(*model.initial) : Value();
  } else {
    return model.initial == M().initial ? Value() : Value(model.initial);
  }
}

}  // namespace

CheckOptions options_of(const AnyModel& model, CheckOptions options) {
  if (std::holds_alternative<PlainModel>(model)) return options;
  options.initial = with_concrete(model, [](const auto& concrete) { return initial_value_of(concrete); });
  if (const auto* queue = std::get_if<PriorityQueue>(&model)) options.least_first |= queue->least_first;
  return options;
}

Result<Verdict> detail::check_model(const History& history, const AnyModel& model, const CheckOptions& options) {
  return check(history, model, options_of(model, options));
}

Result<Verdict> detail::check_model(const History& history, const CustomModel& model, const CheckOptions& options) {
  return check(history, model, options);
}

Result<Verdict> check(const History& history, const CustomModel& model, const CheckOptions& options) {
  if (auto known = refuse_unknown_functions(history, model); !known) return known.error();
  auto engine = make_engine(model.make_space, options.engine);
  if (!engine) return engine.error();
  GivenModel given = as_given_model(model, history);
  given.search = std::move(engine).value();
  auto verdict = check_with(given, history, with_clock(options));
  if (!verdict) return verdict;
  verdict.value().model = model.name;
  verdict.value().custom_model = std::make_shared<const CustomModel>(model);
  return verdict;
}

Result<Verification> verify_custom(const History& history, const Verdict& verdict, const CheckOptions& reached_with,
                                   const VerifyOptions& options) {
  Verdict neutral = verdict;
  neutral.model = custom_model_name;
  return verify_with(as_given_model(*verdict.custom_model, history), history, neutral, reached_with, options);
}

Result<Verification> verify(const CustomModel& model, const History& history, const Certificate& certificate,
                            const VerifyOptions& options) {
  if (certificate.model != model.name) {
    return Error::bad_input(fmt::format("this certificate was made with the model {}, not {}",
                                        escape_controls(certificate.model), model.name));
  }
  Certificate neutral = certificate;
  neutral.model = custom_model_name;
  // A digest that does not fit stays, so that the verifier rejects it.
  if (certificate.claim_digest == claim_digest_of(certificate)) neutral.claim_digest = claim_digest_of(neutral);
  return verify_with(as_given_model(model, history), history, neutral, options);
}

}  // namespace faultline
