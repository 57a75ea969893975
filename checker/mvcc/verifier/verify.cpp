#include "verify.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "mvcc/violation.hpp"

namespace faultline::mvcc::verifier {

Result<Verification> verify(const History& history, const MvccProof& proof, VerdictKind kind,
                            const VerifyOptions& options) {
  using enum Verification::Outcome;
  const auto all = Operations::of(history);
  if (!all) return all.error();
  const std::function<bool()> stop = [&] { return options.stop && options.stop(); };
  const Verification no_time{not_confirmed, kind, "there was no time to confirm it"};
  if (stop()) return no_time;
  if (kind == VerdictKind::valid) {
    if (all.value().scope.is_partial) return Verification{rejected, kind, "a partial history cannot be valid"};
    const std::string mismatch = replay(Evidence(all.value(), {}), proof.causes);
    if (!mismatch.empty()) return Verification{rejected, kind, mismatch};
    return Verification{confirmed, kind, "the revision log was replayed, and gives every reply and every watch event"};
  }
  if (proof.violations.empty()) return Verification{rejected, kind, "it names no violation"};
  for (const MvccProof::Violation& violation : proof.violations) {
    const std::vector<OperationIndex>& cited = violation.operations;
    const bool are_known = std::ranges::adjacent_find(cited, std::greater_equal()) == cited.end() &&
                           (cited.empty() || cited.back() < history.operation_count());
    if (are_known && confirms(Evidence(all.value(), cited), violation, stop)) continue;
    const bool may_need_search =
        violation.name == name_of(Rule::no_legal_log) || violation.name == name_of(Rule::watch_missed_compacted_delete);
    if (may_need_search && cited.empty() && !all.value().scope.is_partial && !violation.revisions.empty()) {
      const auto outcome =
          exhaust_logs(Evidence(all.value(), {}), violation.revisions.front(), options.max_steps, stop);
      if (outcome == confirmed) continue;
      if (outcome == not_confirmed)
        return Verification{outcome, kind, "there are too many possible logs to try them all"};
    }
    if (stop()) return no_time;
    return Verification{rejected, kind,
                        fmt::format("the cited operations do not show {}", escape_controls(clip(violation.name, 60)))};
  }
  return Verification{confirmed, kind, "the cited operations contradict each other"};
}

}  // namespace faultline::mvcc::verifier
