#include <faultline/time.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <limits>

namespace faultline {

namespace {
struct Unit {
  std::string_view name;
  double nanoseconds;
};
constexpr std::array<Unit, 6> units{{{"ns", 1}, {"us", 1e3}, {"ms", 1e6}, {"s", 1e9}, {"m", 60e9}, {"h", 3600e9}}};
constexpr std::size_t units_below_minutes = 4;  // "90 s" reads better than "1.5 m"
}  // namespace

std::string to_text(Duration duration) {
  const double total = static_cast<double>(duration.count());
  std::size_t unit = 0;
  while (unit + 1 < units_below_minutes && std::fabs(total) >= units[unit + 1].nanoseconds * 0.9995) ++unit;
  const double amount = total / units[unit].nanoseconds;
  const double size = std::fabs(amount);
  const int decimals = unit == 0 || size >= 99.95 ? 0 : size >= 9.995 ? 1 : 2;
  std::array<char, 48> buffer{};
  std::snprintf(buffer.data(), buffer.size(), "%.*f", decimals, amount);
  std::string digits = buffer.data();
  if (decimals > 0) {
    while (digits.back() == '0') digits.pop_back();
    if (digits.back() == '.') digits.pop_back();
  }
  return digits + " " + std::string(units[unit].name);
}

Result<Duration> parse_duration(std::string_view text) {
  const auto bad = [&] {
    return Error::bad_input("'" + std::string(text) + "' is not a duration",
                            "write a number and a unit (ns, us, ms, s, m, h): \"30s\", \"250ms\", \"5m\"");
  };
  double total = 0, larger_unit = std::numeric_limits<double>::infinity();
  std::string_view rest = text;
  // As in "9m30s", each further part has a smaller unit.
  do {
    double amount = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), amount);
    if (error != std::errc{} || !std::isfinite(amount) || amount < 0) return bad();
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    while (rest.starts_with(' ')) rest.remove_prefix(1);
    const std::string_view name = rest.substr(0, rest.find_first_of("0123456789"));
    const auto* const unit = std::ranges::find(units, name, &Unit::name);
    if (unit == units.end() || unit->nanoseconds >= larger_unit) return bad();
    rest.remove_prefix(name.size());
    larger_unit = unit->nanoseconds;
    total += amount * unit->nanoseconds;
  } while (!rest.empty());
  if (total >= static_cast<double>(std::numeric_limits<Duration::rep>::max())) return bad();
  return Duration(std::llround(total));
}

}  // namespace faultline
