#include "vocabulary.hpp"

#include <algorithm>
#include <array>

#include "base/glob.hpp"
#include "history/base/lower_case.hpp"

namespace faultline::mapped {

std::string word_of(const Value& value) {
  if (value.is_tagged() && value.tag() == "symbol") return word_of(value.tagged_value());
  return is_word(value) ? std::string(value.as_text()) : value.to_string();
}

bool matches(std::string_view pattern, const Value& value) {
  if (value.is_null()) return pattern == "nil" || pattern == "null";
  if (value.is_keyword() && pattern.starts_with(':')) pattern.remove_prefix(1);
  const std::string word = word_of(value);
  if (word.empty() || pattern.find('*') == std::string_view::npos) return word == pattern;
  return glob_matches(pattern, word);
}

bool is_blank(const Value& value) { return value.is_null() || (value.is_string() && value.as_text().empty()); }

std::optional<Role> usual_outcome(const Value& status) {
  constexpr std::string_view ok = " ok success succeeded successful true yes done complete completed ";
  constexpr std::string_view fail = " fail failed failure false no refused rejected aborted conflict ";
  constexpr std::string_view info =
      " info timeout timedout unknown indeterminate error pending open crashed cancelled canceled unavailable ";
  if (status.is_boolean()) return status.as_boolean() ? Role::ok : Role::fail;
  if (!is_word(status)) return std::nullopt;
  // Other signs stay, because "!ok" and "ok?" are not "ok".
  std::string word = lower_case(status.as_text());
  std::erase_if(word, [](char c) { return c == ' ' || c == '_' || c == '-' || c == ':'; });
  if (is_listed(ok, word) || status.as_text() == "1") return Role::ok;
  if (is_listed(fail, word)) return Role::fail;
  if (is_listed(info, word)) return Role::info;
  return std::nullopt;
}

bool says_never(const Value& time) {
  if (time.is_integer()) return time.as_integer() == INT64_MAX;
  const std::string word = squeezed(word_of(time));
  return word.empty() || (is_word(time) && time.as_text().starts_with("0001-01-01")) ||
         word.ends_with("18446744073709551615") ||
         is_listed(" nil null none never inf infinity nan na nat pending timeout unknown open ", word);
}

bool says_no_error(const Value& error) {
  constexpr std::string_view words = " ok success none nil null noerror noerr errnone errok 0 ";
  if (!is_word(error)) return error == Value(0);
  return error.as_text() == "-" || is_listed(words, squeezed(error.as_text()));
}

std::string missing_key_text(const Value& error) {
  if (error.is_list()) {
    for (const Value& part : error.as_list()) {
      if (std::string text = missing_key_text(part); !text.empty()) return text;
    }
  }
  if (error.is_map()) {
    for (const auto& [name, part] : error.as_map()) {
      if (std::string text = missing_key_text(part); !text.empty()) return text;
    }
  }
  if (!is_word(error)) return {};
  // A longer text has to name the key, since "leader not found" says nothing about it.
  constexpr std::string_view whole = " notfound errnotfound nokey missing absent notexist errnotexist redisnil ";
  constexpr std::array parts{"errnokey", "keynotfound", "nosuchkey", "keydoesnotexist", "keynotexist"};
  const std::string word = squeezed(error.as_text());
  const auto is_part = [&](const char* part) { return word.find(part) != std::string::npos; };
  return is_listed(whole, word) || std::ranges::any_of(parts, is_part) ? word_of(error) : std::string();
}

const Value::Entry* missing_key_field(const History& history, OperationIndex operation) {
  for (const EventIndex event : {history.completed(operation), history.invoked(operation)}) {
    if (event == none || !history.extra(event).is_map()) continue;
    for (const Value::Entry& field : history.extra(event).as_map()) {
      if (field.first != Value("error") && is_word(field.second) && !missing_key_text(field.second).empty())
        return &field;
    }
  }
  return nullptr;
}

}  // namespace faultline::mapped
