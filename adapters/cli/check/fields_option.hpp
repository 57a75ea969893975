// The option --fields. Each of its items is an entry of a mapping (history/read/mapping/mapping.hpp) or, if it has no =, the
// name of a file of such entries.
#pragma once

#include <faultline/formats.hpp>

#include <string>

#include "adapters/options/request.hpp"

namespace faultline::cli {

// How --format, --independent, --fields and --order say that a history is to be read.
Result<ReadOptions> history_options(const Request& asked);

// The option as it was given, for a command that works in any directory.
std::string repeated_fields(const Request& asked);
// The option as it was given, with further entries.
std::string fields_with(const Request& asked, std::string_view additions);

// For Certificate::read_with. It has the entries of a mapping file, and never its path.
Value reading_of(const Request& asked);
// The options of the command line, and for the rest those of the certificate.
Result<ReadOptions> history_options(const Request& asked, const Value& read_with);

}  // namespace faultline::cli
