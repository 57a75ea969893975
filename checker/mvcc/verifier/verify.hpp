// The verifier of `mvcc` certificates. With the checker it shares the reading of operations, the names of the rules
// and schedule.hpp.
#pragma once

#include <faultline/certificate.hpp>

#include "evidence.hpp"

namespace faultline::mvcc::verifier {

Result<Verification> verify(const History& history, const MvccProof& proof, VerdictKind kind,
                            const VerifyOptions& options);

// Why the history does not replay with these causes; empty if it does.
std::string replay(const Evidence& whole, std::span<const MvccProof::Cause> causes);
// Whether the evidence has this violation. False also after `stop`.
bool confirms(const Evidence& evidence, const MvccProof::Violation& violation, const std::function<bool()>& stop);
// Tries every assignment of causes around that revision. `confirmed`: none gives all replies. `rejected`: one does.
Verification::Outcome exhaust_logs(const Evidence& whole, Revision failed_at, std::uint64_t steps,
                                   const std::function<bool()>& stop);

}  // namespace faultline::mvcc::verifier
