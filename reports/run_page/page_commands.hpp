// The commands of a run or history as its page shows them. Their paths are relative to the page, so they are short, and
// still work when the result has been downloaded or moved.
#pragma once

#include <string>
#include <vector>

#include <faultline/report.hpp>

#include "story.hpp"

namespace faultline::reports {

struct PageCommands {
  std::vector<Command> commands;  // those of commands(), in the same order
  std::string directory;          // says where to run the first; empty if it is unchanged
  std::string directory_of_others = {};
};
PageCommands page_commands(const ReportInput& input);

}  // namespace faultline::reports
