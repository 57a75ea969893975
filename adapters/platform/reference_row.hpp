// One row of a table that `faultline reference` prints. Rows with the same group stand together, under one heading.
#pragma once

#include <string_view>

namespace faultline {

struct ReferenceRow {
  std::string_view group, name;
  std::string_view meaning;  // in Markdown
};

}  // namespace faultline
