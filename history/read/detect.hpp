// Which format a file is in, by its first bytes. Private to history/.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include <faultline/formats.hpp>

#include "read/mapping/mapping.hpp"

namespace faultline {

struct Detected {
  Format format = Format::jsonl;
  std::string reason;  // "the first line is a JSON object"
};
// `given`: names of columns, see ReadOptions. REQUIRES: `head` is clean, see clean.hpp.
Result<Detected> detect_format(std::string_view head, std::string_view file, const mapped::Mapping& given);
// That no format fits, with what the file begins with.
Error unrecognised_format(std::string_view head, std::string_view file);

}  // namespace faultline
