// The checker and the verifier of the levels of consistency.hpp. Pure.
//
// What holds has one LevelProof, with the sources of the reads. What is broken has one for each *case*: a path of choices of sources, with
// its refutation; together, in depth-first order, they leave no choice out.
#pragma once

#include <faultline/certificate.hpp>

#include "accesses.hpp"

namespace faultline::weak {

// What the checker of one of the message_models found.
struct Decision {
  VerdictKind kind = VerdictKind::unknown;
  std::string reason;                    // unless it is valid
  std::optional<Refutation> refutation;  // if it is invalid
  std::vector<Event> excerpt;            // see Anomaly
};
bool has_messages(std::string_view model);
Result<Decision> decide_echo(const History& history);

// See check(). REQUIRES: has_weaker_levels(model), has_updates(model) or has_messages(model).
Result<Verdict> judge(const History& history, std::string_view model, const CheckOptions& options);
inline constexpr std::uint64_t full_effort = 2'000'000;
// Empty: undecided. `effort`: how many operations it may look at while it tries sources.
std::vector<LevelProof> decide(const Accesses& accesses, std::string_view level, std::uint64_t effort,
                               const std::function<bool()>& stop);
LevelProof decide_regular(const Accesses& accesses);
Result<Verification> verify(const History& history, std::string_view model, const CheckOptions& meaning,
                            const Isolation& proofs, VerdictKind kind, const VerifyOptions& options);
Verification verify(const Accesses& accesses, const Isolation& proofs, VerdictKind kind, const VerifyOptions& options);
// The anomaly that the proofs refute the level with. REQUIRES: they do.
Anomaly tell(const Accesses& accesses, const Isolation& claim);
// A change that failed, and would have written or added the value to the read's key; none if there is none.
OperationIndex failed_writer(const History& history, OperationIndex read, const Value& value);
// "read x = 1 (line 4)"
std::string deed_text(const History& history, OperationIndex o);
// "client 2 ACTION (line 4)"
std::string client_did(const History& history, OperationIndex o, std::string_view action);

}  // namespace faultline::weak
