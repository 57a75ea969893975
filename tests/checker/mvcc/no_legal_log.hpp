// Asks the verifier alone whether a history has a legal log.
#pragma once

#include <faultline/certificate.hpp>

namespace faultline::testing {

// The verifier tries every assignment of causes. It rejects the claim only if it would accept one of them as a
// certificate of validity, so this also shows whether such a certificate can be forged.
inline Verification::Outcome claim_no_legal_log(const History& history) {
  Verdict claim{.kind = VerdictKind::invalid, .model = std::string(mvcc_model)};
  claim.mvcc = MvccProof{.violations = {{.name = "no-legal-log", .culprit = 0, .revisions = {4}}}};
  return verify(history, claim, {}).value().outcome;
}

}  // namespace faultline::testing
