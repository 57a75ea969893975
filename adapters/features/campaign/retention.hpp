// Retention decides which run directories a campaign or hunt keeps.
//
// The first run of each finding is always kept, whatever the budget. budget.disk limits the others. What is expected or only
// in doubt may take half of it, so that further runs of new findings still have space. Of a run that passed, nothing is kept.
#pragma once

#include <filesystem>
#include <set>

#include "ledger/tally.hpp"

namespace faultline::campaign {

class Retention {
 public:
  // `working_bytes` is the disk space that the runs in progress need. REQUIRES: `matrix` and `tally` outlive it.
  Retention(const Matrix& matrix, const FindingTally& tally, std::filesystem::path campaign,
            std::uint64_t working_bytes);

  // Whether to keep runs/ID, which then counts against the budget. `is_needed`: the caller has a use for it.
  // REQUIRES: the run is in the matrix, and not yet in the tally.
  bool keeps(const Record& record, bool is_needed = false);

 private:
  // The bytes that all kept runs may take if this one is to be among them; 0 if it is not worth keeping.
  std::uint64_t allowance_for(const Record& record);

  const Matrix& matrix_;
  const FindingTally& tally_;
  std::filesystem::path runs_;
  std::uint64_t working_bytes_, kept_bytes_;
  std::set<std::string> finding_ids_, excused_causes_;  // of the runs that were kept
  std::size_t doubtful_runs_ = 0;
};

}  // namespace faultline::campaign
