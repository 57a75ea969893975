// clean(): takes away what terminals, web pages and word processors add to a text. Private to history/.
//
// Colour codes and other escape sequences of terminals go, blanks of other widths become ordinary ones, and those
// without a width go. Within quotes all stays, but for escape sequences in JSON, which has them nowhere.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace faultline {

// What a quote means to a format.
enum class Quoting : std::uint8_t {
  json,   // "a \" b", on one line
  edn,    // the same over lines; ; begins a comment, \" is a character
  lines,  // as in EDN, but a line ends whatever it began
  table   // "a "" b", over lines
};

struct Cleaned {
  std::size_t size = 0;       // of what is left
  std::string unfinished;     // the end of the text, if more of it must tell what it is; not in `size`
  std::uint64_t colours = 0;  // escape sequences taken away
};

// In place. `last`: no more text follows. REQUIRES: the text begins outside of quotes.
Cleaned clean(char* text, std::size_t size, Quoting quoting, bool last);
std::string cleaned(std::string_view text, Quoting quoting);

// False: clean() would change nothing. Much faster than it.
bool may_need_cleaning(std::string_view text);

}  // namespace faultline
