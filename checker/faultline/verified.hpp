// A check that includes the verification of its own verdict. Pure, as check() is.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>

namespace faultline {

struct VerifiedVerdict {
  Verdict verdict;
  std::optional<Certificate> certificate = {};  // of a decided verdict, if one was asked for
  bool certificate_verified = false;            // the independent verifier confirmed the verdict
  std::vector<std::string> warnings = {};       // those of `verdict.ignored` that weaken the verdict
};

// check(), then verify() within the same limits. A legal order that there was no time to replay proves nothing: the verdict
// is then unknown. A violation whose core is too large to search again stays one, with a warning. An error if the verifier
// rejects the verdict, which is a defect of the checker.
Result<VerifiedVerdict> check_and_verify(const History& history, std::string_view model, CheckOptions options,
                                         bool wants_certificate = false);
// The same with a model as an object, which also says how the object begins.
Result<VerifiedVerdict> check_and_verify(const History& history, const AnyModel& model, CheckOptions options,
                                         bool wants_certificate = false);
Result<VerifiedVerdict> check_and_verify(const History& history, const CustomModel& model, CheckOptions options,
                                         bool wants_certificate = false);
template <Model M>
Result<VerifiedVerdict> check_and_verify(const History& history, const M& model, CheckOptions options = {},
                                         bool wants_certificate = false) {
  return check_and_verify(history, detail::erased(model), std::move(options), wants_certificate);
}

// As verify() of certificate.hpp. A certificate holds only the name of a model of one's own, so the model is given.
Result<Verification> verify(const CustomModel& model, const History& history, const Certificate& certificate,
                            const VerifyOptions& options = {});
template <Model M>
  requires(!detail::OfCatalogue<M>)
Result<Verification> verify(const M& model, const History& history, const Certificate& certificate,
                            const VerifyOptions& options = {}) {
  return verify(detail::erased(model), history, certificate, options);
}

}  // namespace faultline
