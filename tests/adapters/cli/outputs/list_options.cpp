// Prints the option table for files_test.py: the subcommand, the option, whether it names an output, and its help.
#include <fmt/format.h>

#include "adapters/options/options.hpp"

int main() {
  using namespace faultline;
  for (const cli::VerbSpec& verb : cli::verbs()) {
    for (const cli::OptionSpec& option : verb.options)
      fmt::print("{}\t{}\t{}\t{}\t{}\n", verb.name, option.name, option.writes != Output::nothing, option.placeholder,
                 option.help);
  }
}
