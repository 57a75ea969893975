// The examples with which the help of a subcommand opens, and the groups in which it lists its options.
#pragma once

#include <string_view>
#include <vector>

namespace faultline::cli {

struct HelpExample {
  std::string_view purpose, command;
};

struct OptionGroup {
  std::string_view heading;
  // Separated by spaces. Of options that share a description, only the first is named.
  std::string_view names;
};

struct HelpLayout {
  std::string_view verb;
  std::vector<HelpExample> examples = {};  // They follow VerbSpec::example.
  std::vector<OptionGroup> groups = {};  // The common options come first. A subcommand with few options has no groups.
};

// The layout is empty for a subcommand that has none.
HelpLayout help_layout(std::string_view verb);

}  // namespace faultline::cli
