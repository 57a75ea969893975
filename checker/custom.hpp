// Models that are given as objects instead of names: those of a user's own, and those of the catalogue with the state
// in which they begin. Private to checker/.
#pragma once

#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>

namespace faultline {

// What a function of the history means to a model of one's own, which does not say. It points into the history.
FunctionSpec custom_function(const History& history, FunctionId f);

// The search of check(). It takes the name of the model for one of the catalogue.
Result<Verdict> search_custom(const History& history, const CustomModel& model, const CheckOptions& options);

// As verify(). REQUIRES: verdict.custom_model.
Result<Verification> verify_custom(const History& history, const Verdict& verdict, const CheckOptions& reached_with,
                                   const VerifyOptions& options);

// The options with which the model's name makes this model. Explanations and the verifier know a model only by those.
CheckOptions options_of(const AnyModel& model, CheckOptions options);

}  // namespace faultline
