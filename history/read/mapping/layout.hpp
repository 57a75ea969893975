// Layout: how a file was read, for a caller that weighs other readings of it. Not installed.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "inferences.hpp"
#include "mapping.hpp"

namespace faultline::mapped {

// The name of an extra field on a completion whose outcome no entry states. It maps each path that might state it to the
// word that stands there: a status such as false, a missing status, or a value of a flag that has no entry.
inline constexpr std::string_view assumed_outcome = "file:assumed";

// The name of an extra field on the completion of a delete whose status or flag says whether the key was there.
inline constexpr std::string_view found_key = "file:found";

// The name of the extra field that says where an event is in etcd's report, such as "client-7/operations.json:1".
inline constexpr std::string_view source_in_report = "file:source";

// By path and operation: a status or flag with which such an operation said that it succeeded.
using StatedSuccesses = std::map<std::string, std::map<std::string, Value, std::less<>>>;

struct Layout {
  Mapping mapping;         // the user's entries, and the guesses and defaults that were used
  bool is_mapped = false;  // Otherwise the file has events with the standard names.
  bool has_indices = false;
  bool results_are_outcomes = false;
  bool fills_in_flags = false;      // Even writes have the flag that says whether a key was found.
  std::vector<std::string> unread;  // the paths that no entry takes in some line
  std::vector<Entry> implied;       // for the fields that are understood without an entry, such as the node
  StatedSuccesses successes;
  // Set if values seem to be in a field that is not read. The history must then not be checked.
  std::optional<Error> misplaced;
  // If returns are sums of a call and a duration: the most that the rounding of both can have taken from one.
  Duration rounding = {};
};

struct LaidOut {
  ReadResult read;
  Layout layout;
};

// As read_history_file() or read_history_files(), except for Layout::misplaced, which they return as an error.
Result<LaidOut> read_with_layout(std::span<const std::string> paths, const ReadOptions& options,
                                 const InferenceFilter& filter = {});

}  // namespace faultline::mapped
