// Checks the value of an option against its row of the table.
#include <faultline/context.hpp>
#include <faultline/formats.hpp>
#include <faultline/isolation.hpp>
#include <faultline/text.hpp>
#include <faultline/time.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "choices.hpp"
#include "options.hpp"
#include "suggestions.hpp"
#include "units.hpp"

namespace faultline::cli {
namespace {

// `unknown` is the whole text, or an item of that list.
std::string not_a_choice(const OptionSpec& option, std::string_view unknown, std::string_view text) {
  const std::string meant = meant_value(option, text);
  return fmt::format("unknown value '{}'; {}{}", escape_controls(unknown),
                     meant.empty() ? "the values are " : fmt::format("did you mean '{}'? The values are ", meant),
                     join(split(option.choices, '|'), ", "));
}

std::optional<std::string> why_not_choice(const OptionSpec& option, std::string_view item, std::string_view text) {
  if (std::ranges::count(split(option.choices, '|'), item) > 0) return std::nullopt;
  return not_a_choice(option, item, text);
}

std::optional<std::string> why_not_skew(const OptionSpec& option, std::string_view text) {
  constexpr Duration largest = std::chrono::days(3650);
  if (text == "auto" || text == "random") return std::nullopt;
  if (text.starts_with('-')) return "needs a size without a sign, such as 10s; clocks jump in both directions";
  const auto size = parse_duration(text);
  if (!size) return why_not({.name = option.name, .kind = OptionKind::duration}, text);
  if (size.value() > Duration::zero() && size.value() <= largest) return std::nullopt;
  return "needs a duration of more than 0 and at most 10 years";
}

// Levels and models also have names that their choices do not list.
std::optional<std::string> why_not_text(const OptionSpec& option, std::string_view text) {
  if (text.empty()) return "needs a value";
  if (option.name == "clock-skew") return why_not_skew(option, text);
  if (option.name == "consistency" && find_level(text) == nullptr) return why_not_choice(option, text, text);
  if (option.name == "model" && !is_model_name(text)) return not_a_choice(option, text, text);
  return std::nullopt;
}

std::optional<std::string> why_not_list(const OptionSpec& option, std::string_view text) {
  if (text.empty()) return "is an empty list: remove it";
  if (text.starts_with(',') || text.ends_with(',') || text.find(",,") != std::string_view::npos)
    return "has an empty item";
  if (option.choices.empty()) return std::nullopt;
  for (const std::string& item : split(with_usual_names(option, text), ',')) {
    if (auto problem = why_not_choice(option, item, text)) return problem;
  }
  return std::nullopt;
}

// Of the numbers that something must be left of, and not too much for its addresses or bits.
std::pair<std::uint64_t, std::uint64_t> range_of(std::string_view option) {
  if (option == "nodes" || option == "gomaxprocs") return {1, 100};
  if (option == "concurrency") return {1, static_cast<std::uint64_t>(max_workers)};
  if (option == "keys" || option == "tries") return {1, 1'000'000};
  return {0, std::numeric_limits<std::uint64_t>::max()};
}

std::optional<std::string> why_not_number(const OptionSpec& option, std::string_view text) {
  const auto [least, most] = range_of(option.name);
  const bool has_range = most != std::numeric_limits<std::uint64_t>::max();
  std::uint64_t parsed = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), parsed);
  if (error == std::errc{} && end == text.data() + text.size() && parsed >= least && parsed <= most)
    return std::nullopt;
  if (!has_range && error != std::errc::result_out_of_range) return "needs a whole number, 0 or more";
  return fmt::format("needs a whole number from {} to {}", least, most);
}

// `noun` is "a duration", and `examples` has two that are valid.
std::string lacks_unit(const OptionSpec& option, std::string_view text, std::string_view noun,
                       std::string_view examples) {
  const std::string meant = meant_value(option, text);
  if (meant.empty()) return fmt::format("needs {}, such as {}", noun, examples);
  const bool is_bare_number = text.find_first_not_of("0123456789.") == std::string_view::npos;
  return fmt::format("{} {}; did you mean '{}'?", noun, is_bare_number ? "needs a unit" : "has no such unit", meant);
}

}  // namespace

std::string with_usual_names(const OptionSpec& option, std::string_view text) {
  if (option.kind == OptionKind::flag) {
    if (const auto is_on = parse_flag(text)) return *is_on ? "true" : "false";
  }
  if (option.kind != OptionKind::list || std::ranges::count(split(option.choices, '|'), "clock") == 0)
    return std::string(text);
  std::vector<std::string> items = split(text, ',');
  std::ranges::replace(items, std::string("clock-skew"), std::string("clock"));
  return join(items, ",");
}

std::optional<std::string> why_not(const OptionSpec& option, std::string_view text) {
  switch (option.kind) {
    case OptionKind::text: return why_not_text(option, text);
    case OptionKind::number: return why_not_number(option, text);
    case OptionKind::choice: return why_not_choice(option, text, text);
    case OptionKind::list: return why_not_list(option, text);
    case OptionKind::flag:
      if (parse_flag(text).has_value()) return std::nullopt;
      return "is true or false; yes, on, 1 and no, off, 0 work too";
    case OptionKind::duration:
      if (parse_duration(text).ok()) return std::nullopt;
      return lacks_unit(option, text, "a duration", "30s or 5m");
    case OptionKind::size:
      if (parse_size(text)) return std::nullopt;
      return lacks_unit(option, text, "a size", "512MiB or 4GiB");
    case OptionKind::rate:
      if (parse_rate(text)) return std::nullopt;
      return lacks_unit(option, text, "a rate", "200/s or 0.5/s");
    case OptionKind::share:
      if (parse_share(text)) return std::nullopt;
      return "needs a number from 0 to 1, as 0.01";
    case OptionKind::value:
      if (!opens_collection(text) || !parse_value(text).is_string() || parse_json(text)) return std::nullopt;
      return "is neither JSON nor EDN; to give it as a string, put it in double quotes";
  }
  return std::nullopt;
}

}  // namespace faultline::cli
