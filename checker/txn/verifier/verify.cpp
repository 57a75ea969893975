#include "verify.hpp"

#include <fmt/format.h>

#include "history/read/mapping/inferences.hpp"

namespace faultline::txn::verifier {

Result<Verification> verify(const History& history, const Isolation& isolation, VerdictKind kind, const Value& initial,
                            bool all, const VerifyOptions& options) {
  using enum Verification::Outcome;
  const auto reader = StepReader::of(history, initial);
  if (!reader) return reader.error();
  const Level* asked = find_level(isolation.asked);
  const LevelProof* deciding = asked == nullptr ? nullptr : isolation.proof_of(*asked);
  if (deciding == nullptr || deciding->refutation.has_value() != (kind == VerdictKind::invalid))
    return Verification{rejected, kind, "none of its proofs gives that verdict on the level that was asked for"};
  for (const LevelProof& proof : isolation.proofs) {
    if (!all && !proof.refutation && &proof != deciding) continue;
    const Level* level = find_level(proof.level);
    if (level == nullptr) return Verification{rejected, kind, "a proof is about an unknown level"};
    if (level->timing == Level::strict && lacks_invocations(history))
      return Verification{rejected, kind, "a proof depends on real time, but the transactions have no invocations"};
    const Objection objection = proof.refutation ? look_up(reader.value(), *level, *proof.refutation, options)
                                                 : replay(reader.value(), *level, proof, options);
    if (objection == out_of_time && (all || &proof == deciding)) return Verification{not_confirmed, kind, objection};
    if (!objection.empty() && objection != out_of_time)
      return Verification{rejected, kind, fmt::format("{}: {}", level->name, objection)};
  }
  return Verification{confirmed, kind,
                      fmt::format("{} {}", asked->name,
                                  deciding->refutation ? "is broken: the history shows what is cited"
                                                       : "holds: an order was replayed")};
}

}  // namespace faultline::txn::verifier
