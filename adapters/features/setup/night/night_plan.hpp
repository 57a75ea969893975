// What `faultline init --ci` makes of its options and of the user's repository. It reads files, and writes none.
#pragma once

#include "adapters/options/request.hpp"
#include "night_files.hpp"

namespace faultline::cli {

struct NightPlan {
  std::filesystem::path root;  // the top of the repository; absolute
  Night night;
  std::vector<std::string> warnings = {};  // what the user has to change before the job can pass
};

// Bad input: the options name no system, or one that the job would not find in its checkout.
Result<NightPlan> plan_night(const Request& asked);

}  // namespace faultline::cli
