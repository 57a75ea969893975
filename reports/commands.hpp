// The commands of a run or history: repeat the run, check the counterexample, verify the certificate. Pure.
#pragma once

#include <string>
#include <vector>

#include <faultline/report.hpp>

namespace faultline::reports {

inline constexpr std::string_view in_page_directory = "Run it in the directory of this page.";

struct CommandLine {
  std::string line;  // ready for a POSIX shell
  std::string note;  // "exit 1", "same schedule only"
};

struct Commands {
  // Those that make sense, the best first. Empty only for a check through the library, whose history no command has.
  std::vector<CommandLine> lines;
  std::string directory = {},
              directory_of_others = {};  // They say where to run the first and the others, if that matters.
};

// The directory of the run, as its commands name it.
std::string run_folder(const ReportInput& input);
// With whole paths.
Commands commands_from_anywhere(const ReportInput& input);
// With paths relative to the page, which are short, and still work when the result has been downloaded or moved.
Commands commands_from_page(const ReportInput& input);

}  // namespace faultline::reports
