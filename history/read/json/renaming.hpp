// Renaming: a mapping of JSON events that only renames fields, types and operations, as the text to look for in a line.
// With it FastJsonl reads such events without the Mapper. Private to history/.
//
// It knows only the entries that the Mapper has used, so the first line with each field or word goes through the Mapper,
// and the account of the mapping stays exact.
#pragma once

#include <string>
#include <vector>

#include "read/mapping/mapping.hpp"

namespace faultline {

struct Renaming {
  struct Name {
    std::string text;  // with its quotes and the colon
    mapped::Role role;
  };
  struct Type {
    std::string text;  // with its quotes
    EventType type;
  };

  // It has no names if the mapping does more than rename.
  static Renaming of(const mapped::Mapping& mapping);

  std::vector<Name> names;
  std::vector<Type> types;
};

}  // namespace faultline
