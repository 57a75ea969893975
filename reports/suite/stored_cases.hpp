// Reads the reasons that suites and hunts up to version 0.6 stored only as sentences. Pure.
#pragma once

#include "reports/suite/drop_reason.hpp"

namespace faultline::stored {

inline reports::DropReason drop_reason_in(std::string_view sentence) {
  using reports::DropReason;
  if (sentence.ends_with("ran out")) return DropReason::out_of_budget;
  if (sentence.ends_with("interrupted")) return DropReason::interrupted;
  if (sentence.ends_with("stopped early")) return DropReason::stopped;
  if (sentence.ends_with("already failed")) return DropReason::after_failure;
  if (sentence.ends_with("being examined")) return DropReason::after_suspect;
  return sentence.ends_with("other rules") ? DropReason::foreign_findings : DropReason::absent;
}

inline bool tells_of_lease(std::string_view lack) { return lack.starts_with("reads depend on the clock"); }

}  // namespace faultline::stored
