// The verifier of proofs about transactions. With the checker it shares the reading of steps and the table of levels, and nothing else.
#pragma once

#include <faultline/certificate.hpp>

#include "history/txn/steps.hpp"

namespace faultline::txn::verifier {

// Why a proof is none; empty: it is one.
using Objection = std::string;
inline constexpr std::string_view out_of_time = "there was no time to confirm it";
inline constexpr std::string_view wrong_name = "what is cited is not the anomaly that it names";

// Runs the transactions in the order.
Objection replay(const StepReader& reader, const Level& level, const LevelProof& proof, const VerifyOptions& options);
// Looks up what the refutation cites.
Objection look_up(const StepReader& reader, const Level& level, const Refutation& refutation,
                  const VerifyOptions& options);

// Whether the cited transactions or cycles are an instance of the named anomaly. REQUIRES: they exist.
bool is_named_rightly(const StepReader& reader, const Level& level, const Refutation& refutation);
// Whether two of these reads of a list disagree about its order.
bool have_forked(std::initializer_list<std::span<const Step>> steps);

// That the proofs decide the level asked for as `kind` says, and that each is right; unless `all`, of orders only the one that decides it.
Result<Verification> verify(const History& history, const Isolation& isolation, VerdictKind kind, const Value& initial,
                            bool all, const VerifyOptions& options);

}  // namespace faultline::txn::verifier
