#include "json_text.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "history/unicode.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {

namespace {

bool must_escape(std::uint32_t code) {
  return (code >= 0x7f && code < 0xa0) || code == 0x061c || code == 0x200e || code == 0x200f ||
         (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069) || code == 0xfeff;
}

}  // namespace

std::string json_text(const Json& json) {
  const std::string dumped = json.dump(2, ' ', false, Json::error_handler_t::replace);
  // dump() has escaped only the controls below the space.
  const auto is_plain = [](unsigned char c) { return c < 0x7f; };
  std::string out;
  for (std::string_view rest = dumped;;) {
    const std::string_view plain(rest.begin(), std::ranges::find_if_not(rest, is_plain));
    out += plain;
    rest.remove_prefix(plain.size());
    if (rest.empty()) return out + "\n";
    const std::string_view character = rest.substr(0, utf8_length(rest));
    const std::uint32_t code = character_code(character);
    out += must_escape(code) ? fmt::format("\\u{:04x}", code) : std::string(character);
    rest.remove_prefix(character.size());
  }
}

Json json_of(const Value& value) { return Json::parse(to_json(value)); }

Json coverage_json(const Coverage& c) {
  return {
      {"operations", c.operations}, {"under_fault", c.under_fault}, {"ok", c.ok}, {"fail", c.fail}, {"info", c.open}};
}

Json text_or_null(std::string_view text) { return text.empty() ? Json() : Json(text); }

double json_seconds(double seconds) { return std::isfinite(seconds) ? std::round(seconds * 1e6) / 1e6 : 0.0; }

}  // namespace faultline::reports
