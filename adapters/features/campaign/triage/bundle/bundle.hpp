// A bundle is a copy of a failing live run that a maintainer of the system can read and replay.
//
// Only the run's inputs are copied, with secrets masked. The pages and the certificate are then written anew from the
// copy, so nothing that was derived from a secret remains.
#pragma once

#include "adapters/features/campaign/triage/reproducer.hpp"
#include "adapters/platform/progress.hpp"

namespace faultline::triage {

struct BundleRequest {
  std::filesystem::path run, out;
  std::string finding;    // as for read_reproducer()
  bool replaces = false;  // a bundle that is at `out`
};

// Its texts are masked.
struct Bundle {
  Finding finding;
  std::string faults;
  std::vector<std::string> steps;
};

Result<Bundle> write_bundle(const BundleRequest& request, Progress& console);

}  // namespace faultline::triage
