// Models that are given as objects instead of names: those of a user's own, and those of the catalogue with the state
// in which they begin. Private to checker/.
#pragma once

#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>

namespace faultline {

// As verify(). REQUIRES: verdict.custom_model.
Result<Verification> verify_custom(const History& history, const Verdict& verdict, const CheckOptions& reached_with,
                                   const VerifyOptions& options);

// The options with which the model's name makes this model. Explanations and the verifier know a model only by those.
CheckOptions options_of(const AnyModel& model, CheckOptions options);

}  // namespace faultline
