#include "judged_model.hpp"

#include "counter_ranges.hpp"
#include "ledgers.hpp"
#include "models/plain.hpp"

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
JudgedModel judged(const M& model, const Value& initial) {
  return {.kind = kind_of(model),
          .functions = model.functions(),
          .begin = [model]() -> Replay {
            return [model, state = model.init()](const Call& call) mutable -> std::optional<std::string> {
              auto next = model.step(state, call);
              if (!next) return model.explain(state, call);
              state = std::move(*next);
              return std::nullopt;
            };
          },
          .observer = [model](const Call& call) { return model.observer(call); },
          .search = [model](const Items& items, std::uint64_t max_steps,
                            const Stop& stop) { return brute_force_with_memo(model, items, max_steps, stop); },
          .proves_itself = [model, initial](const Items& items) { return counts_out(model, items, initial); }};
}

}  // namespace

Result<JudgedModel> judged_model(const Certificate& certificate, const History& history) {
  const auto named = make_model(
      certificate.model,
      {.initial = certificate.initial, .least_first = certificate.least_first, .capacity = certificate.capacity});
  if (!named) return named.error();
  return std::visit([&](const auto& model) { return judged(model, certificate.initial); },
                    fitted(named.value(), history, {.returns = certificate.returns}));
}

}  // namespace faultline
