// Confirms a fix: replays a finding until it recurs, or as often as its rate requires. If it needs a file call, the
// other calls of that transition are struck first (call_sweep.hpp).
#pragma once

#include "adapters/platform/progress.hpp"
#include "reproducer.hpp"

namespace faultline::triage {

struct ConfirmRequest {
  Reproducer reproducer;
  std::optional<std::size_t> tries;  // instead of the number that its rate requires
  bool measures_rate = false;        // After a recurrence, runs go on until the rate is known well enough.
  std::size_t at_once = 1;
  std::filesystem::path out;  // for the runs that are kept
};

struct Confirmation {
  struct Other {
    std::string run;
    bool is_new = false;
  };

  Recurrence before, after;  // the rate without these runs, and with them
  std::size_t required = 0, wanted = 0;
  std::size_t missed = 0;  // the runs that brought about what the finding needs, and did not have it
  std::size_t recurred = 0, broken = 0;
  std::size_t calls_struck = 0;
  std::optional<std::int64_t> untested_call;  // the sweep of the file calls did not get past this one
  std::optional<std::int64_t> moved_to_call;  // it recurred at this file call, and not at the recorded one
  std::string other_cause;                    // it recurred with this cause, and not with the recorded one
  std::string kept;                           // a run that recurred, or else one that broke
  std::string why_no_evidence = "the replay was interrupted";
  std::map<std::string, Other> others;  // by cause

  [[nodiscard]] bool has_rate() const { return before.recurred > 0; }
  [[nodiscard]] bool has_passed(std::size_t runs) const {
    return has_rate() && recurred == 0 && missed >= runs && !untested_call;
  }
  [[nodiscard]] bool is_gone() const { return has_passed(required); }
  [[nodiscard]] bool is_broken() const { return broken > 1 && broken > missed + recurred + calls_struck; }
  [[nodiscard]] bool has_new_finding() const;
  // "recurred", "gone", "not seen" or "not tested"
  [[nodiscard]] const char* status() const;
  [[nodiscard]] std::string reason() const;
};

Result<Confirmation> confirm(ConfirmRequest request, Progress& console);

}  // namespace faultline::triage
