// Writes histories in each format that Faultline reads, so that the tests of the readers can make their inputs.
#pragma once

#include <string>
#include <vector>

#include <faultline/formats.hpp>

namespace faultline {

struct Written {
  std::string text;
  std::vector<std::string> warnings;  // what the format cannot carry, each named once
};

// Reading the text gives the history back, except for what the warnings name. Formats without keys write [key value]
// pairs, to be read with `independent`. It is an error if the format cannot express an event at all, such as a cas in
// kv-log. REQUIRES: format != auto_.
Result<Written> write_history(const History& history, Format format);
Result<Written> write_records(const History& history);

}  // namespace faultline
