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
