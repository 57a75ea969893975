#include "judged_model.hpp"

#include "counter_ranges.hpp"
#include "cumulative/cumulative.hpp"
#include "ledgers.hpp"
#include "models/kv_register.hpp"
#include "models/plain.hpp"
#include "sweep.hpp"

namespace faultline {

namespace {

template <class M>
bool counts_out([[maybe_unused]] const M& model, [[maybe_unused]] const Items& items,
                [[maybe_unused]] const Value& initial) {
  if constexpr (std::same_as<M, Counter>) return counter_out_of_range(items, model.initial);
  if constexpr (std::same_as<M, Mutex>) return mutex_is_overdrawn(items, model.initial);
  if constexpr (std::same_as<M, FencedMutex>) return mutex_is_overdrawn(items, false) || tokens_are_overdrawn(items);
  if constexpr (std::same_as<M, Set>) return set_is_contradicted(items, initial);
  return false;
}

template <class M>
Replay begun(const M& model) {
  return [model, state = model.init()](const Call& call) mutable -> std::optional<std::string> {
    auto next = model.step(state, call);
    if (!next) return model.explain(state, call);
    state = std::move(*next);
    return std::nullopt;
  };
}

JudgedModel judged(const AnyModel& model, const Value& initial, const History& history) {
  JudgedModel judged{.kind = kind_in(model, history), .functions = known_functions(model)};
  judged.begin = [model] { return with_concrete(model, [](const auto& m) { return begun(m); }); };
  judged.observer = [model](const Call& call) { return observes(model, call); };
  judged.search = [model](const Items& items, std::uint64_t max_steps, const Stop& stop) {
    if (const PlainModel* cumulative = as_cumulative(model)) return sweep(*cumulative, items, max_steps, stop);
    return with_concrete(model, [&](const auto& m) { return brute_force_with_memo(m, items, max_steps, stop); });
  };
  judged.proves_itself = [model, initial](const Items& items) {
    return with_concrete(model, [&](const auto& m) { return counts_out(m, items, initial); });
  };
  judged.initial = kv_initial(model).value_or(initial);
  return judged;
}

}  // namespace

Result<JudgedModel> judged_model(const Certificate& certificate, const History& history) {
  const auto named = make_model(
      certificate.model,
      {.initial = certificate.initial, .least_first = certificate.least_first, .capacity = certificate.capacity});
  if (!named) return named.error();
  return judged(fitted(named.value(), history, {.initial = certificate.initial, .returns = certificate.returns}),
                certificate.initial, history);
}

JudgedModel judged_model(const GivenModel& given, const History& history) {
  JudgedModel model = judged(given.model, {}, history);
  if (given.confirm_core) model.search = given.confirm_core;
  return model;
}

CheckOptions meaning_of(const Certificate& certificate, const VerifyOptions& options) {
  return {.initial = certificate.initial,
          .failed_cas = certificate.failed_cas,
          .nil_read = certificate.nil_read,
          .cancelled = options.stop,
          .explain = false,
          .returns = certificate.returns};
}

}  // namespace faultline
