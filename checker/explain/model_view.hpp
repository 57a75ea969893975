// ModelView: what explanations need of a model, without the type of its state; so that they are compiled once, not per
// model.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <faultline/space.hpp>

#include "models/concrete.hpp"
#include "proof/brute_force.hpp"

namespace faultline {

// Items taken one after the other: indices into Items.
using Order = std::vector<std::uint32_t>;

// The state after an order, to be asked about many calls without replaying that order.
struct ReachedState {
  // Why the call is illegal there, as a fragment of a sentence ("" if the model cannot say); none if it is legal.
  std::function<std::optional<std::string>(const Call&)> refusal;
  // For people: the state after the call. REQUIRES: the call is legal there.
  std::function<std::string(const Call&)> next;
};

struct ModelView {
  std::string name;  // of the catalogue: known calls have their known meaning; any other: nothing is assumed of them
  Value initial;     // as in ModelOptions
  std::function<BruteForceResult(const Items&, std::uint64_t max_steps, const Stop&)> search_until;
  // For people: the state before the order and after each of its steps. REQUIRES: the order is legal.
  std::function<std::vector<std::string>(const Items&, const Order&)> states;
  // The result must not outlive the view. REQUIRES: the order is legal.
  std::function<ReachedState(const Items&, const Order&)> after;
  std::function<bool(const Call&)> observer;
  bool keeps_changes = false;  // Only reads are relaxed; cumulative/cumulative.hpp says why.
  // A core that keeps more changes stays too long to read, so no search tries to leave out its reads.
  std::size_t most_changes_shrunk = SIZE_MAX;

  [[nodiscard]] BruteForceResult search(const Items& items, std::uint64_t max_steps) const {
    return search_until(items, max_steps, {});
  }
  [[nodiscard]] std::optional<std::string> refusal(const Items& items, const Order& order, const Call& call) const {
    return after(items, order).refusal(call);
  }
};

namespace detail {

template <class M>
typename M::State state_after(const M& model, const Items& items, const Order& order) {
  typename M::State state = model.init();
  for (const std::uint32_t i : order) {
    auto next = model.step(state, items[i].call);
    FL_ASSERT(next);
    state = std::move(*next);
  }
  return state;
}

template <class M>
std::vector<std::string> states_along(const M& model, const Items& items, const Order& order) {
  typename M::State state = model.init();
  std::vector<std::string> states{detail::describe(model, state)};
  for (const std::uint32_t i : order) {
    auto next = model.step(state, items[i].call);
    FL_ASSERT(next);
    state = std::move(*next);
    states.push_back(detail::describe(model, state));
  }
  return states;
}

template <class M>
ReachedState reached_after(const M& model, const Items& items, const Order& order) {
  const typename M::State state = state_after(model, items, order);
  const auto refusal = [&model, state](const Call& call) -> std::optional<std::string> {
    if (model.step(state, call)) return std::nullopt;
    if constexpr (Explaining<M>) return model.explain(state, call);
    return std::string();
  };
  const auto next = [&model, state](const Call& call) {
    const auto changed = model.step(state, call);
    FL_ASSERT(changed);
    return detail::describe(model, *changed);
  };
  return {.refusal = refusal, .next = next};
}

template <class M>
bool is_observer(const M& model, const Call& call) {
  if constexpr (Observing<M>) return model.observer(call);
  return false;
}

}  // namespace detail

// Of a Model or of AnyModel. Keeps a copy of it.
template <class M>
ModelView view_of(const M& model, std::string name, Value initial) {
  ModelView view;
  view.name = std::move(name);
  view.initial = std::move(initial);
  view.search_until = [model](const Items& items, std::uint64_t max_steps, const Stop& stop) {
    return with_concrete(model, [&](const auto& m) { return brute_force_with_memo(m, items, max_steps, stop); });
  };
  view.states = [model](const Items& items, const Order& order) {
    return with_concrete(model, [&](const auto& m) { return detail::states_along(m, items, order); });
  };
  view.after = [model](const Items& items, const Order& order) {
    return with_concrete(model, [&](const auto& m) { return detail::reached_after(m, items, order); });
  };
  view.observer = [model](const Call& call) {
    return with_concrete(model, [&](const auto& m) { return detail::is_observer(m, call); });
  };
  return view;
}

}  // namespace faultline
