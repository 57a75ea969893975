#include "unreadable.hpp"

#include <faultline/formats.hpp>

#include <algorithm>
#include <array>
#include <cctype>

#include "history/base/lower_case.hpp"

namespace faultline::systems {
namespace {

bool is_letter(unsigned char c) { return std::isalpha(c) != 0; }

bool has_binary_bytes(std::string_view body) {
  return std::ranges::any_of(body, [](unsigned char c) { return std::iscntrl(c) != 0 && std::isspace(c) == 0; });
}

bool is_broken_json(std::string_view body) {
  const std::size_t first = body.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos) return false;
  // A refusal may begin with a tag, as in "[ERROR] no leader".
  const bool is_tag = body[first] == '[' && first + 1 < body.size() && is_letter(body[first + 1]);
  return std::string_view("{[\"").contains(body[first]) && !is_tag && !parse_json(body);
}

}  // namespace

void mark_unreadable(Answer& answer, std::string_view body) {
  const bool has_words = std::ranges::any_of(body, is_letter) && !has_binary_bytes(body) && !is_broken_json(body);
  answer.unreadable = has_words ? Answer::Unreadable::unclear : Answer::Unreadable::damaged;
}

bool may_be_beginning(std::string_view body) { return !has_binary_bytes(body) && !parse_json(body); }

bool reads_like_a_failure(std::string_view line) {
  constexpr std::array parts{"err",   "fail",    "timeout", "timed out", "unavailable", "leader", "retry",
                             "again", "unknown", "busy",    "maybe",     "redirect",    "moved"};
  const std::string text = lower_case(line);
  const std::string first_word(text.begin(), std::ranges::find_if_not(text, is_letter));
  return !has_binary_bytes(line) && (first_word == "no" || first_word == "not" ||
                                     std::ranges::any_of(parts, [&](const char* part) { return text.contains(part); }));
}

}  // namespace faultline::systems
