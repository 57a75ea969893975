#include "phrases.hpp"

#include <faultline/text.hpp>

#include <algorithm>

namespace faultline {

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> items;
  while (!text.empty()) {
    const std::size_t end = text.find(separator);
    items.emplace_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return items;
}

std::string join(const std::vector<std::string>& items, std::string_view separator) {
  std::string out;
  for (const std::string& item : items) out += (out.empty() ? "" : std::string(separator)) + item;
  return out;
}

std::string join_non_empty(std::vector<std::string> items, std::string_view separator) {
  std::erase(items, "");
  return join(items, separator);
}

std::string join_as_prose(const std::vector<std::string>& items, std::string_view last_separator) {
  std::string text;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i > 0) text += i + 1 == items.size() ? last_separator : ", ";
    text += items[i];
  }
  return text;
}

std::string replace_each(std::string text, std::string_view from, std::string_view to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

std::string capitalised(std::string text) {
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - 'a' + 'A');
  return text;
}

std::string escape_all_but_backslashes(std::string_view text) {
  std::string out;
  while (true) {
    const std::size_t backslash = text.find('\\');
    out += escape_controls(text.substr(0, backslash));
    if (backslash == std::string_view::npos) return out;
    out += '\\';
    text.remove_prefix(backslash + 1);
  }
}

std::string without_nuls(std::string_view text) {
  std::string kept(text);
  std::erase(kept, '\0');
  return kept;
}

std::string without_escapes(std::string_view description) {
  std::string text(description);
  for (const std::string_view escaped : {"'\\n'", "'\\r'"}) {
    for (std::size_t at = 0; (at = text.find(escaped, at)) != std::string::npos;)
      text.replace(at, escaped.size(), "the end of the line");
  }
  return text;
}

}  // namespace faultline
