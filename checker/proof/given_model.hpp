// Checking and verifying with a model that no name can make, such as a model program. Private to checker/.
#pragma once

#include <cstdint>
#include <functional>

#include <faultline/verified.hpp>

#include "../problem.hpp"
#include "brute_force.hpp"

namespace faultline {

struct GivenModel {
  using CoreSearch = std::function<BruteForceResult(const Items&, std::uint64_t max_steps, const Stop&)>;

  PlainModel model;
  // Each takes the place of the usual search, unless it is empty.
  std::function<SearchResult(const Items&, const Budget&)> search = {};
  CoreSearch find_prefix = {};                 // For the explanation.
  CoreSearch confirm_core = {};                // For the verifier. It may refute a core without naming a prefix.
  std::size_t most_changes_shrunk = SIZE_MAX;  // As in ModelView.
};

// As check().
Result<Verdict> check_with(const GivenModel& model, const History& history, const CheckOptions& options);

// As the functions of certificate.hpp and verified.hpp. REQUIRES: the certificate or verdict names this model.
Result<Verification> verify_with(const GivenModel& model, const History& history, const Certificate& certificate,
                                 const VerifyOptions& options);
Result<Verification> verify_with(const GivenModel& model, const History& history, const Verdict& verdict,
                                 const CheckOptions& reached_with, const VerifyOptions& options);
// `before_verifying` is called between the search and the verification of a decided verdict.
Result<VerifiedVerdict> check_and_verify_with(const GivenModel& model, const History& history, CheckOptions options,
                                              bool wants_certificate,
                                              const std::function<void(const Verdict&)>& before_verifying);

}  // namespace faultline
