// Asking a model whose kind is known at run time alone. Private to checker/.
//
// What is the same for every kind is best written once, around with_concrete(): a std::function or a std::visit for each of the kinds
// is a good part of what the checker takes to compile.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <variant>

#include <faultline/models.hpp>
#include <faultline/space.hpp>

namespace faultline {

// What `callable` returns for the model that `model` holds.
template <std::size_t kind = 0, class Callable>
auto with_concrete(const AnyModel& model, const Callable& callable) {
  if constexpr (kind + 1 < std::variant_size_v<AnyModel>) {
    if (model.index() != kind) return with_concrete<kind + 1>(model, callable);
  }
  return callable(*std::get_if<kind>(&model));
}

// So that one function serves AnyModel and the models themselves.
template <Model M, class Callable>
auto with_concrete(const M& model, const Callable& callable) {
  return callable(model);
}

// As make_unique, without a kind of unique_ptr for each kind of space.
template <class Kind, class... Arguments>
std::unique_ptr<Space> new_space(const Arguments&... arguments) {
  return std::unique_ptr<Space>(static_cast<Space*>(new Kind(arguments...)));
}

inline std::span<const FunctionSpec> known_functions(const AnyModel& model) {
  return with_concrete(model, [](const auto& concrete) { return std::span<const FunctionSpec>(concrete.functions()); });
}

inline bool observes(const AnyModel& model, const Call& call) {
  return with_concrete(model, [&](const auto& concrete) { return concrete.observer(call); });
}

}  // namespace faultline
