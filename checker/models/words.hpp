// Words that the models share: how values are shown, and how functions are listed. Private to checker/.
#pragma once

#include <faultline/models.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <string>

namespace faultline::models {

inline constexpr std::size_t clip_limit = 80;

inline std::string shown(const Value& value) { return clip(value.to_string(), clip_limit); }

inline std::string shown(std::span<const Value> values, char open, char close) {
  std::string text(1, open);
  for (const Value& value : values) {
    if (text.size() > clip_limit) {
      text += fmt::format(" … {} in all", values.size());
      break;
    }
    if (text.size() > 1) text += ' ';
    text += value.to_string();
  }
  return text + close;
}

// REQUIRES: fits(Shape::elements, value).
inline std::span<const Value> elements_of(const Value& value) {
  return value.is_tagged() ? value.tagged_value().as_list() : value.as_list();
}

// A set, counter or bank whose key is missing reads as nil. This is what that stands for; nil for other functions.
inline const Value& result_if_missing(const FunctionSpec& spec) {
  static const Value nothing, zero(0), no_elements = Value::list(std::vector<Value>()), no_accounts = Value::map({});
  if (!spec.reads) return nothing;
  switch (spec.output) {
    case Shape::elements: return no_elements;
    case Shape::integer: return zero;
    case Shape::balances: return no_accounts;
    default: return nothing;
  }
}

constexpr FunctionSpec reading(std::string_view f, Shape output) {
  return {.f = f, .returns = true, .output = output, .reads = true};
}
constexpr FunctionSpec changing(std::string_view f, Argument argument, Shape input, Answer answer = Answer::done,
                                Sense sense = Sense::plain) {
  return {.f = f, .argument = argument, .input = input, .answer = answer, .sense = sense};
}

inline constexpr FunctionSpec sizing{.f = "size", .returns = true, .output = Shape::integer};

// Whether the call only looks at a collection.
inline bool inspects(const Call& call) { return call.f == "peek" || call.f == "size"; }

inline std::string wrong_size(const Call& call, const std::string& state) {
  return fmt::format("returned {}, but the elements are {}", models::shown(call.output), state);
}

}  // namespace faultline::models
