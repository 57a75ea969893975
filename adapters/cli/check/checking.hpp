// What `check` and `shrink` share: a history's file, its model, and what the options say it means.
#pragma once

#include <faultline/checker.hpp>
#include <faultline/formats.hpp>

#include <string>
#include <vector>

#include "adapters/cli/judge.hpp"
#include "adapters/options/request.hpp"
#include "adapters/platform/read_file.hpp"
#include "console.hpp"
#include "history/read/mapping/layout.hpp"

namespace faultline::cli {

struct Loaded {
  ReadResult read;
  std::string model;
  std::string unfinished;  // not empty: the limit that ended the reading; nothing can be judged then
  mapped::Layout layout = {};
  bool is_of_run = false;  // Faultline has recorded it, so its words are not in doubt.
};

// Reads a history and tells what was noticed; `--model auto` is decided by the operations, and said. Several paths are one
// history that several clients recorded (--together).
Result<Loaded> load(const std::vector<std::string>& paths, const Request& asked, const Limits& limits,
                    Console& console);
// What is said of a history that could not be read within its limits.
Verdict unread(const Loaded& loaded);

CheckOptions check_options(const Request& asked);
// The same for a second check of a history, without explanations and within what is left of the limits, which must
// outlive the result.
CheckOptions recheck_options(const Request& asked, const Limits& limits);

// The options of `check` that change the meaning of a history, as the reproduce command must repeat them, with the other
// files that belong to it: of the file itself, and of its native rewriting, where keys are keys.
std::vector<std::string> meaning_of(const Request& asked);
std::vector<std::string> meaning_of_native(const Request& asked);

}  // namespace faultline::cli
