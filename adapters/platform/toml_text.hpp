// Conversions from TOML to text that options and descriptions share. Pure.
#pragma once

#include <fmt/format.h>
#include <toml++/toml.h>

#include <optional>
#include <sstream>
#include <string>

namespace faultline {

// A string, number or boolean as a command line would have it.
inline std::optional<std::string> scalar_text(const toml::node& node) {
  if (node.is_integer()) return std::to_string(**node.as_integer());
  if (node.is_floating_point()) return fmt::format("{}", **node.as_floating_point());
  if (node.is_boolean()) return **node.as_boolean() ? "true" : "false";
  return node.value_exact<std::string>();
}

// Strings are quoted and escaped: the library's other ways of writing a string fail where it holds their own quotes.
inline std::string toml_text(const toml::table& table) {
  constexpr auto unsafe = toml::format_flags::allow_multi_line_strings | toml::format_flags::allow_literal_strings;
  std::ostringstream out;
  out << toml::toml_formatter(table, toml::toml_formatter::default_flags & ~unsafe) << "\n";
  return out.str();
}

}  // namespace faultline
