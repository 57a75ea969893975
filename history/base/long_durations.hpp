// Durations of minutes or hours, such as the steps of a clock, as text. Pure.
#pragma once

#include <faultline/time.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace faultline {

// Reads the step of a clock, such as "2s" or "-86400s".
inline std::optional<Duration> parse_clock_step(std::string_view text) {
  const bool is_back = text.starts_with('-');
  const auto size = parse_duration(text.substr(is_back ? 1 : 0));
  if (!size) return std::nullopt;
  return is_back ? -size.value() : size.value();
}

// "1 h", "5 min". Any other duration is written as to_text() does.
inline std::string long_duration_text(Duration duration) {
  constexpr std::chrono::hours hour(1);
  constexpr std::chrono::minutes minute(1);
  if (duration >= hour && duration % hour == Duration()) return std::to_string(duration / hour) + " h";
  if (duration > minute && duration % minute == Duration()) return std::to_string(duration / minute) + " min";
  return to_text(duration);
}

}  // namespace faultline
