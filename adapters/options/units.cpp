#include "units.hpp"

#include <faultline/formats.hpp>

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "history/base/lower_case.hpp"
#include "history/base/parse_number.hpp"

namespace faultline::cli {

namespace {

std::optional<double> leading_number(std::string_view& text) {
  double amount = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), amount);
  if (error != std::errc{} || !std::isfinite(amount) || amount < 0) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  while (!text.empty() && text.front() == ' ') text.remove_prefix(1);
  return amount;
}

constexpr std::array<std::pair<std::string_view, double>, 3> size_units{
    {{"KiB", 1024.0}, {"MiB", 1048576.0}, {"GiB", 1073741824.0}}};
constexpr std::array<std::pair<std::string_view, double>, 5> decimal_units{
    {{"B", 1}, {"kB", 1e3}, {"KB", 1e3}, {"MB", 1e6}, {"GB", 1e9}}};

}  // namespace

std::optional<bool> parse_flag(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> opposites[] = {
      {"true", "false"}, {"yes", "no"}, {"on", "off"}, {"1", "0"}, {"t", "f"}, {"y", "n"}};
  const std::string word = lower_case(text);
  for (const auto& [on, off] : opposites) {
    if (word == on || word == off) return word == on;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  const auto amount = leading_number(text);
  if (!amount) return std::nullopt;
  for (const auto& [name, bytes] : size_units) {
    if (text == name && *amount * bytes < 9e18) return static_cast<std::uint64_t>(*amount * bytes);
  }
  for (const auto& [name, bytes] : decimal_units) {
    if (text == name && *amount * bytes < 9e18) return static_cast<std::uint64_t>(*amount * bytes);
  }
  return std::nullopt;
}

std::optional<double> parse_rate(std::string_view text) {
  const auto amount = leading_number(text);
  if (!amount || *amount <= 0 || text != "/s") return std::nullopt;
  return amount;
}

std::optional<double> parse_share(std::string_view text) {
  const auto amount = leading_number(text);
  if (!amount || *amount < 0 || *amount > 1 || !text.empty()) return std::nullopt;
  return amount;
}

bool opens_collection(std::string_view text) {
  return text.starts_with('[') || text.starts_with('{') || text.starts_with("#{");
}

Value parse_value(std::string_view text) {
  if (opens_collection(text)) {
    if (auto json = parse_json(text)) return std::move(json).value();
    // In EDN, the colons of mistyped JSON would be read as keywords.
    if (auto edn = parse_edn(text); edn && text.find("\":") == std::string_view::npos) return std::move(edn).value();
  }
  if (text.empty() || text == "nil" || text == "null") return {};
  if (text == "true") return true;
  if (text == "false") return false;
  if (const auto integer = parse_number<std::int64_t>(text)) return *integer;
  if (const auto real = parse_number<double>(text)) return *real;
  if (text.size() >= 2 && text.front() == '"' && text.back() == '"')
    return Value::string(text.substr(1, text.size() - 2));
  if (text.size() > 1 && text.front() == ':') return Value::keyword(text.substr(1));
  return Value::string(text);
}

}  // namespace faultline::cli
