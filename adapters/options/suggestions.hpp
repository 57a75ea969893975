// Guesses what a wrong word of a command line or a configuration was meant to be: by its spelling, and by what other
// tools call the same thing. Each function returns an empty text if nothing comes to mind.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "options.hpp"

namespace faultline::cli {

// One of the names of options or keys.
std::string_view meant_option(std::string_view word, std::span<const std::string_view> names);
// A valid value for the option: "30s" for "30 sec", "kill,pause" for "sigkill pause".
std::string meant_value(const OptionSpec& option, std::string_view text);

// These return the clause that follows an error, such as "did you mean '--time-limit 30s'?".
std::string advice_for_subcommand(std::string_view word);
// `name` has no dashes, and `value` is the word that follows it, if any.
std::string advice_for_option(const VerbSpec& verb, std::string_view name, std::string_view value);
// For a value that is not valid, and belongs to another option or subcommand. why_not() covers misspelt ones.
std::string advice_for_value(const VerbSpec& verb, const OptionSpec& option, std::string_view text);
// For an argument that the verb does not take. `previous` is the option just before it, or null.
std::string advice_for_argument(const VerbSpec& verb, std::string_view word, const OptionSpec* previous);

}  // namespace faultline::cli
