// Lists of words as text, and messages of libraries in plain words. Pure; not installed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace faultline {

std::vector<std::string> split(std::string_view text, char separator);  // empty text: no items
std::string join(const std::vector<std::string>& items, std::string_view separator);
std::string join_non_empty(std::vector<std::string> items, std::string_view separator);
// "n1", "n1 and n2", "n1, n2 and n3".
std::string join_as_prose(const std::vector<std::string>& items, std::string_view last_separator = " and ");

std::string capitalised(std::string text);
// REQUIRES: `from` is not empty.
std::string replace_each(std::string text, std::string_view from, std::string_view to);

// As escape_controls(), but backslashes stay, so that text which was escaped once does not change.
std::string escape_all_but_backslashes(std::string_view text);

// A server may pad its reply with NUL bytes, which a message would spell out one by one.
std::string without_nuls(std::string_view text);

// What the reader of TOML says of a mistake, without the escapes of a programmer.
std::string without_escapes(std::string_view description);

}  // namespace faultline
