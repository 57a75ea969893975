// Keeps the secrets in a run's options out of the files that store those options.
//
// Each secret moves into an environment variable of this process, and a reference such as <FAULTLINE_SECRET_PASSWORD>
// takes its place. Child runs inherit the variable. A later replay needs the user to set it.
// Thread rules: conceal_…() change the environment, so call them before other threads start.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "secrets.hpp"

namespace faultline::live {

inline constexpr std::string_view secret_variable_prefix = "FAULTLINE_SECRET_";

// The value of the option or parameter `name`, with a reference in place of each secret. It declares them, too.
std::string conceal_secrets(std::string_view name, const std::string& value, TextKind kind);
// The inverse. A reference stays if its variable is not set.
std::string reveal_secrets(std::string text);
// The variables to which the text refers, and which are not set.
std::vector<std::string> unset_secret_variables(const std::string& text);

}  // namespace faultline::live
