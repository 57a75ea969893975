#include "padding.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/base/parse_number.hpp"
#include "workloads/proposed.hpp"

namespace faultline {
namespace {

// Letters at random keep a store from compressing the value away.
std::string padded_token(std::string_view token, std::size_t size) {
  std::string text = fmt::format("{}_{}_", token, size);
  Rng rng = Rng(size).fork(token);
  for (std::uint64_t bits = 0; text.size() < size; bits /= 26) {
    if (bits < 26) bits = rng.next();
    text += static_cast<char>('a' + bits % 26);
  }
  return text;
}

std::string unpadded_token(std::string_view text) {
  if (!looks_padded(text)) return std::string(text);
  const std::string token(text.substr(0, text.find('_')));
  const std::size_t size = leading_number<std::size_t>(text.substr(token.size() + 1)).value_or(0);
  return size <= text.size() && padded_token(token, size) == text ? token : token + " (damaged)";
}

template <class Change>
std::string with_each_token(std::string_view text, Change change) {
  std::string changed;
  while (!text.empty()) {
    const std::string_view token = text.substr(0, text.find(','));
    changed += change(token);
    if (token.size() < text.size()) changed += ',';
    text.remove_prefix(std::min(token.size() + 1, text.size()));
  }
  return changed;
}

template <class Change>
Value with_each_item(const Value& list, Change change) {
  std::vector<Value> items;
  std::ranges::transform(list.as_list(), std::back_inserter(items), change);
  return Value::list(std::move(items));
}

Value padded_values(const Value& value, std::size_t size) {
  if (value.is_integer()) return padded_token(value.to_string(), size);
  if (value.is_list()) return with_each_item(value, [size](const Value& item) { return padded_values(item, size); });
  if (!value.is_string()) return value;
  return with_each_token(value.as_text(), [size](std::string_view token) { return padded_token(token, size); });
}

}  // namespace

bool takes_value_size(const WorkloadInfo& workload) {
  return !is_proposed(workload) && !are_held(workload.objects) && workload.objects != Objects::accounts &&
         workload.objects != Objects::revisions && workload.model != "log";
}

bool looks_padded(std::string_view text) {
  const std::size_t end = text.find_first_not_of("-0123456789");
  return end > 0 && end < text.size() && text[end] == '_';
}

Value padded(const std::string& f, const Value& argument, std::size_t size) {
  if (f != "txn") return padded_values(argument, size);
  return with_each_item(argument, [size](const Value& step) {
    return Value::list({step.as_list()[0], step.as_list()[1], padded_values(step.as_list()[2], size)});
  });
}

Value unpadded(const Value& result) {
  if (result.is_list()) return with_each_item(result, unpadded);
  if (!result.is_string() || result.as_text().find('_') == std::string_view::npos) return result;
  std::string text = with_each_token(result.as_text(), unpadded_token);
  const auto number = parse_number<std::int64_t>(text);
  return number ? Value(*number) : Value(std::move(text));
}

}  // namespace faultline
