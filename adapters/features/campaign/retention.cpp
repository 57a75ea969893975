#include "retention.hpp"

#include <algorithm>

#include "folder.hpp"

namespace faultline::campaign {

Retention::Retention(const Matrix& matrix, const FindingTally& tally, std::filesystem::path campaign,
                     std::uint64_t working_bytes)
    : matrix_(matrix),
      tally_(tally),
      runs_(std::move(campaign) / "runs"),
      working_bytes_(working_bytes),
      kept_bytes_(folder_bytes(runs_)) {}

bool Retention::keeps(const Record& record, bool is_needed) {
  for (const Sighting& seen : tally_.identify(record)) {
    // A run in which a finding is expected or accepted does not stand for the runs in which that finding counts.
    is_needed = finding_ids_.insert(seen.id + (seen.is_accounted_for() ? " expected" : "")).second || is_needed;
  }
  const std::uint64_t allowance = allowance_for(record);
  if (!is_needed && allowance == 0) return false;
  const std::uint64_t bytes = folder_bytes(runs_ / record.run);
  const bool fits = kept_bytes_ + bytes <= allowance && free_bytes(runs_) > 2 * working_bytes_;
  if (!is_needed && !fits) return false;
  kept_bytes_ += bytes;
  return true;
}

std::uint64_t Retention::allowance_for(const Record& record) {
  // A hunt has many more runs than a campaign, and is content with some examples.
  constexpr std::size_t examples_in_a_hunt = 3, doubtful_in_a_hunt = 10;
  const std::uint64_t whole = matrix_.budget.disk, half = whole / 2;
  const bool is_hunt = matrix_.hunt.has_value();
  // An excuse can hide a bug.
  if (add_excused_causes(excused_causes_, record)) return whole;
  if (record.outcome == Outcome::invalid) {
    const auto has_examples = [&](const Sighting& seen) { return tally_.runs_with(seen.id) >= examples_in_a_hunt; };
    if (is_hunt && std::ranges::all_of(tally_.identify(record), has_examples)) return 0;
    return tally_.is_accounted_for(record) ? half : whole;
  }
  // Nothing but its directory can explain a run without a verdict.
  if (record.outcome != Outcome::valid && !record.vacuous) return half;
  const bool is_doubtful = record.measured.attempts > 1 || (is_hunt && record.vacuous);
  return is_doubtful && (!is_hunt || doubtful_runs_++ < doubtful_in_a_hunt) ? half : 0;
}

}  // namespace faultline::campaign
