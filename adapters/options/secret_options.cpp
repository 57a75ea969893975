#include "secret_options.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>

#include <faultline/formats.hpp>

#include "adapters/live/secrets/secret_variables.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "adapters/platform/toml_text.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

// The other options are numbers, words from a list, or paths.
constexpr std::array<std::string_view, 8> free_text_options{"command",   "server-flags",  "etcd",      "with",
                                                            "endpoints", "model-program", "maelstrom", "parameters"};

struct ConcealedValue {
  toml::source_position end;
  std::string text;
};
// The last one comes first, so that replacing it moves none of the others.
using ConcealedValues = std::map<toml::source_position, ConcealedValue, std::greater<>>;

// `parent` and `key` are the last two keys on the way to the node.
void find_concealed(const toml::node& node, const std::string& parent, const std::string& key, ConcealedValues& found) {
  if (const toml::table* table = node.as_table()) {
    for (const auto& [name, value] : *table) find_concealed(value, key, std::string(name.str()), found);
  } else if (const toml::array* array = node.as_array()) {
    for (const toml::node& item : *array) find_concealed(item, parent, key, found);
  } else if (const auto value = scalar_text(node)) {
    const bool is_nested = std::ranges::contains(free_text_options, parent);
    const std::string concealed = concealed_value(is_nested ? parent + "." + key : key, *value);
    // A string of JSON is one of TOML too.
    if (concealed != *value) found[node.source().begin] = {node.source().end, to_json(Value(concealed))};
  }
}

// toml++ counts lines and code points from 1.
std::size_t offset_of(const std::string& text, toml::source_position position) {
  std::size_t at = 0;
  for (std::size_t line = 1; line < position.line; ++line) at = text.find('\n', at) + 1;
  for (std::size_t column = 1; column < position.column && at < text.size(); ++column) {
    do ++at;
    while (at < text.size() && (text[at] & 0xC0) == 0x80);
  }
  return at;
}

}  // namespace

std::string concealed_value(std::string_view key, const std::string& value) {
  if (!std::ranges::contains(free_text_options, key.substr(0, key.find('.')))) return value;
  const bool is_command = key == "command" || key == "model-program";
  return live::conceal_secrets(key.substr(key.rfind('.') + 1), value,
                               is_command ? live::TextKind::configuration : live::TextKind::literal);
}

std::string concealed_toml(const std::string& text) try {
  std::string concealed = text;
  ConcealedValues values;
  find_concealed(parse_toml(concealed), "", "", values);
  if (values.empty()) return text;
  for (const auto& [position, value] : values) {
    const std::size_t begin = offset_of(concealed, position);
    concealed.replace(begin, offset_of(concealed, value.end) - begin, value.text);
  }
  std::vector<std::string> lines = std::views::split(concealed, '\n') | std::ranges::to<std::vector<std::string>>();
  for (std::string& line : lines) {
    const std::size_t comment = line.find_first_not_of(" \t");
    if (comment != line.npos && line[comment] == '#') line = live::mask_secrets(line);
  }
  return join(lines, "\n");
} catch (const toml::parse_error&) {
  return text;
}

}  // namespace faultline::cli
