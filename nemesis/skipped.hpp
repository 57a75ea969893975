// Nodes that could not take a fault, in words, for the errors that tell of them.
#pragma once

#include <faultline/value.hpp>

#include <string>

namespace faultline {

// Of {"n1": "is down (killed)", "n2": "is down"}: "n1: is down (killed), n2: is down". REQUIRES: a map from texts to texts.
inline std::string in_words(const Value& reasons_by_node) {
  std::string text;
  for (const auto& [node, reason] : reasons_by_node.as_map())
    text += (text.empty() ? "" : ", ") + std::string(node.as_text()) + ": " + std::string(reason.as_text());
  return text;
}

}  // namespace faultline
