// The number of random cases of a test that would take seconds in the quick build.
#pragma once

#include <cstdlib>
#include <string_view>

namespace faultline {

// `all`, or a tenth of it where tests/run sets FL_FEWER_CASES. A test that counts how many of its cases were of some
// kind scales that bound too.
template <class Number>
Number scaled(Number all) {
  const char* const fewer = std::getenv("FL_FEWER_CASES");
  return fewer != nullptr && std::string_view(fewer) == "1" ? all / 10 : all;
}

}  // namespace faultline
