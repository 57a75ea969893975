// The checker and the verifier of the levels of consistency.hpp. Pure.
//
// What holds has one LevelProof, with the sources of the reads. What is broken has one for each *case*: a path of choices of sources, with
// its refutation; together, in depth-first order, they leave no choice out.
#pragma once

#include <faultline/certificate.hpp>

#include "accesses.hpp"

namespace faultline::weak {

// See check(). REQUIRES: has_weaker_levels(model).
Result<Verdict> judge(const History& history, std::string_view model, const CheckOptions& options);
// Empty: undecided. `effort`: how many operations it may look at while it tries sources.
std::vector<LevelProof> decide(const Accesses& accesses, std::string_view level, std::uint64_t effort,
                               const std::function<bool()>& stop);
Result<Verification> verify(const History& history, std::string_view model, const CheckOptions& meaning,
                            const Isolation& proofs, VerdictKind kind, const VerifyOptions& options);

}  // namespace faultline::weak
