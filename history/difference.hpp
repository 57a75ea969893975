// Long values that begin alike, such as two versions of a document, are shown from where they differ. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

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

inline constexpr std::size_t least_shown_of_difference = 4;

// Where the character of UTF-8 begins that has the byte `at`; the size of the text if that is beyond it.
inline std::size_t start_of_character(std::string_view text, std::size_t at) {
  while (at > 0 && at < text.size() && (static_cast<unsigned char>(text[at]) & 0xc0U) == 0x80) --at;
  return std::min(at, text.size());
}

// "…er: 2, na… (300 bytes)": the text around `difference`, if clipping the value to `limit` would hide that place.
inline std::optional<std::string> around_difference(const Value& value, std::size_t difference, std::size_t limit) {
  constexpr std::size_t most_context = 24;
  if (difference + least_shown_of_difference <= limit) return std::nullopt;
  const std::string text = value.to_string();
  if (text.size() <= limit || difference > text.size()) return std::nullopt;
  const std::size_t context = std::min(most_context, limit / 2);
  const std::size_t start = start_of_character(text, difference - context),
                    end = start_of_character(text, difference + context);
  return "…" + text.substr(start, end - start) + (end < text.size() ? "…" : "") + " (" + std::to_string(text.size()) +
         " bytes)";
}

// Clips long texts so that those which begin alike stay distinct: each keeps the place where it differs from the one that
// is most like it.
class LongTexts {
 public:
  explicit LongTexts(std::size_t limit) : limit_(limit) {}

  // Beyond a bound on their total size, further texts are not told apart.
  void add(std::string text) {
    constexpr std::size_t most_bytes = 64 << 20;
    if (text.size() <= limit_ || bytes_ + text.size() > most_bytes) return;
    const std::size_t size = text.size();
    if (texts_.insert(std::move(text)).second) bytes_ += size;
  }

  // "accounts/3f2b…0c5d2e8f9a10/current". Nothing if the text is short, or if its beginning is enough.
  [[nodiscard]] std::optional<std::string> clipped(const std::string& text) const {
    const auto own = texts_.find(text);
    if (own == texts_.end()) return std::nullopt;
    const auto shared_with = [&text](const std::string& other) {
      return static_cast<std::size_t>(std::ranges::mismatch(text, other).in1 - text.begin());
    };
    std::size_t difference = own == texts_.begin() ? 0 : shared_with(*std::prev(own));
    if (std::next(own) != texts_.end()) difference = std::max(difference, shared_with(*std::next(own)));
    if (difference + least_shown_of_difference <= limit_) return std::nullopt;
    const std::size_t part = limit_ / 3;
    const std::size_t start = start_of_character(text, difference - part),
                      end = start_of_character(text, difference + part);
    return text.substr(0, start_of_character(text, part)) + "…" + text.substr(start, end - start) +
           (end < text.size() ? "…" : "");
  }

 private:
  std::size_t limit_, bytes_ = 0;
  std::set<std::string> texts_;
};

inline constexpr std::size_t longest_key_shown = 40;

// The keys of these transactions that are texts.
inline LongTexts long_keys_of(const History& history, std::span<const OperationIndex> transactions) {
  LongTexts keys(longest_key_shown);
  for (const OperationIndex index : transactions) {
    if (index >= history.operation_count()) continue;
    const Value steps = history.operation(index).input;
    for (const Value& step : steps.is_list() ? steps.as_list() : std::span<const Value>()) {
      if (!step.is_list() || step.as_list().size() < 2) continue;
      if (const Value& key = step.as_list()[1]; key.is_string() || key.is_keyword())
        keys.add(std::string(key.as_text()));
    }
  }
  return keys;
}

}  // namespace faultline
