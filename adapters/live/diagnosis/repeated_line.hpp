// Finds the line that the logs of a stuck cluster keep repeating. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace faultline::live {

// Two parts of one node's log.
struct StallLog {
  std::string node;
  bool is_stuck = false;
  std::string healthy;  // before the first fault
  std::string recent;   // while the run waited for recovery
};

struct RepeatedLine {
  std::string node, line;
  std::size_t count = 0;  // of recent lines with its template
};

// Prefers a line that the healthy cluster did not log, then an error or a warning, then a line of a stuck node. A line
// that names one of the `absent` addresses is about a node that is not meant to run, and is passed over.
std::optional<RepeatedLine> find_repeated_line(const std::vector<StallLog>& logs,
                                               const std::vector<std::string>& absent = {},
                                               const std::function<bool()>& is_stopping = {});

}  // namespace faultline::live
