// Long values that begin alike, such as two versions of a document, are shown from where they differ. Pure.
#pragma once

#include <algorithm>
#include <span>
#include <string>

#include <faultline/history.hpp>

namespace faultline {

// The length of the beginning that the long arguments and results of these operations share, as text. It is 0 unless
// two of them differ.
inline std::size_t first_difference(const History& history, std::span<const OperationIndex> operations) {
  constexpr std::size_t longest_short_value = 24, most_operations = 32;
  if (operations.size() > most_operations) return 0;
  std::string first;
  std::size_t shared = std::string::npos;
  const auto compare = [&](const Value& value) {
    const std::string text = value.to_string();
    if (text.size() <= longest_short_value || text == first) return;
    if (first.empty()) return void(first = text);
    shared = std::min(shared, static_cast<std::size_t>(std::ranges::mismatch(first, text).in1 - first.begin()));
  };
  for (const OperationIndex index : operations) {
    if (index >= history.operation_count()) continue;
    const Operation operation = history.operation(index);
    if (operation.f == "cas" && operation.input.is_pair()) {
      std::ranges::for_each(operation.input.as_list(), compare);
    } else {
      compare(operation.input);
      compare(operation.output);
    }
  }
  return shared == std::string::npos ? 0 : shared;
}

// The text from a little before `difference`, behind an ellipsis, if clipping it to `limit` would hide that place.
inline std::string from_difference(std::string text, std::size_t difference, std::size_t limit) {
  constexpr std::size_t most_context = 24, least_shown = 4;
  if (text.size() <= limit || difference + least_shown <= limit || difference > text.size()) return text;
  std::size_t start = difference - std::min({most_context, limit / 2, difference});
  while (start > 0 && (static_cast<unsigned char>(text[start]) & 0xc0U) == 0x80) --start;
  return "…" + text.substr(start);
}

}  // namespace faultline
