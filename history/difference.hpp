// Long values that begin alike, such as two versions of a document, are shown from where they differ. Pure.
#pragma once

#include <algorithm>
#include <optional>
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
  const auto compare_step = [&](const Value& step) {
    if (!step.is_list() || step.as_list().empty()) return;
    const Value& value = step.as_list().back();
    value.is_list() ? void(std::ranges::for_each(value.as_list(), compare)) : compare(value);
  };
  for (const OperationIndex index : operations) {
    if (index >= history.operation_count()) continue;
    const Operation operation = history.operation(index);
    for (const Value* value : {&operation.input, &operation.output}) {
      if (operation.f == "cas" && value->is_pair()) {
        std::ranges::for_each(value->as_list(), compare);
      } else if (operation.f == "txn" && value->is_list()) {
        std::ranges::for_each(value->as_list(), compare_step);
      } else {
        compare(*value);
      }
    }
  }
  return shared == std::string::npos ? 0 : shared;
}

// "…er: 2, na… (300 bytes)": the text around `difference`, if clipping the value to `limit` would hide that place.
inline std::optional<std::string> around_difference(const Value& value, std::size_t difference, std::size_t limit) {
  constexpr std::size_t most_context = 24, least_shown = 4;
  if (difference + least_shown <= limit) return std::nullopt;
  const std::string text = value.to_string();
  if (text.size() <= limit || difference > text.size()) return std::nullopt;
  const auto character_at = [&text](std::size_t at) {
    while (at > 0 && at < text.size() && (static_cast<unsigned char>(text[at]) & 0xc0U) == 0x80) --at;
    return std::min(at, text.size());
  };
  const std::size_t context = std::min(most_context, limit / 2);
  const std::size_t start = character_at(difference - context), end = character_at(difference + context);
  return "…" + text.substr(start, end - start) + (end < text.size() ? "…" : "") + " (" + std::to_string(text.size()) +
         " bytes)";
}

}  // namespace faultline
