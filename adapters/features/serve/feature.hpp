// The feature `serve`: a web server for the reports in a directory.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature serve_feature();

int serve_command(const Request& asked, Console& console);

}  // namespace faultline::cli
