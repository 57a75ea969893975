// An HTTP response as plain data, for the pure codecs.
#pragma once

#include <string>

namespace faultline::http {

// A whole HTTP response: chunks joined, trailers dropped.
struct Reply {
  unsigned status = 0;
  std::string content_type;
  std::string body;
};

}  // namespace faultline::http
