// Runs a test on the concrete type of a model that is chosen by name.
#pragma once

#include "checker/models/plain.hpp"

namespace faultline {

// Calls `callable` with the concrete model of that name. The error is that of make_model().
template <class Callable>
auto with_any_model(std::string_view name, const ModelOptions& options, Callable&& callable)
    -> Result<std::invoke_result_t<Callable, const Register&>> {
  auto model = make_model(name, options);
  if (!model) return model.error();
  return with_concrete(model.value(), callable);
}

}  // namespace faultline
