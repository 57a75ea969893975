// Reading typed data out of Values, refusing whatever is not expected by its name.
#pragma once

#include <faultline/fault.hpp>
#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include <initializer_list>
#include <span>

#include "history/base/unknown_word.hpp"

namespace faultline {

inline std::string in_quotes(std::string_view text) { return "'" + escape_controls(clip(text, 80)) + "'"; }

// What stands where something else was expected, as the file has it.
inline std::string found(const Value& value) { return value.is_null() ? "nothing" : clip(to_json(value), 80); }

inline std::string joined(std::span<const std::string_view> words) { return fmt::to_string(fmt::join(words, ", ")); }

// A map with string keys, all among these.
inline Result<void> only_fields(const Value& map, std::string_view what, std::span<const std::string_view> known) {
  if (!map.is_map()) return Error::bad_input(fmt::format("{} is not an object: {}", what, found(map)));
  for (const auto& [key, field] : map.as_map()) {
    if (!key.is_string())
      return Error::bad_input(fmt::format("{} has a field that is not a string: {}", what, key.to_string()));
    if (std::find(known.begin(), known.end(), key.as_text()) == known.end()) {
      return unknown_word(fmt::format("field of {}:", what), key.as_text(), known);
    }
  }
  return {};
}

inline Result<void> known_node(std::string_view node, const std::vector<NodeName>& nodes) {
  if (nodes.empty() || std::find(nodes.begin(), nodes.end(), node) != nodes.end()) return {};
  const std::vector<std::string_view> known(nodes.begin(), nodes.end());
  return Error::bad_input("unknown node " + in_quotes(node), "known: " + joined(known));  // n7 is no misspelt n1
}

inline Result<std::vector<NodeName>> node_list(const Value& value, std::string_view what) {
  if (!value.is_list()) return Error::bad_input(fmt::format("{} is not a list of nodes: {}", what, found(value)));
  std::vector<NodeName> nodes;
  for (const Value& item : value.as_list()) {
    if (!item.is_string() || item.as_text().empty()) {
      return Error::bad_input(fmt::format("{} holds {}, which is not a node name", what, found(item)));
    }
    if (std::find(nodes.begin(), nodes.end(), item.as_text()) != nodes.end()) {
      return Error::bad_input(fmt::format("{} names {} twice", what, in_quotes(item.as_text())));
    }
    nodes.emplace_back(item.as_text());
  }
  return nodes;
}

}  // namespace faultline
