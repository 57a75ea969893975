#include "moments.hpp"
#include "numbers.hpp"
#include "shown.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>

#include "read/bytes/ascii.hpp"

namespace faultline {

namespace {

constexpr std::string_view how_to_write_times =
    "times are nanoseconds since the run began, seconds with a fraction, or dates with a zone "
    "(2026-11-20T02:14:06.123+01:00), the same throughout a file";

// Times stay well above no_time, which is the lowest integer.
constexpr std::int64_t lowest_time = -9 * billion * billion;

// Takes a text apart from left to right.
class Cursor {
 public:
  explicit Cursor(std::string_view text) : rest_(text) {}

  [[nodiscard]] std::string_view rest() const { return rest_; }
  bool skip(std::string_view any_of) {
    if (rest_.empty() || any_of.find(rest_.front()) == std::string_view::npos) return false;
    rest_.remove_prefix(1);
    return true;
  }
  // Exactly `count` digits with a value of at most `most`.
  std::optional<std::int64_t> digits(std::size_t count, std::int64_t most) {
    if (rest_.size() < count) return std::nullopt;
    std::int64_t value = 0;
    for (const char c : rest_.substr(0, count)) {
      if (!is_digit(c)) return std::nullopt;
      value = value * 10 + (c - '0');
    }
    if (value > most) return std::nullopt;
    rest_.remove_prefix(count);
    return value;
  }
  // Digits behind a point or comma, in billionths; further ones do not count. Nothing there: 0.
  std::optional<std::int64_t> fraction() {
    if (!skip(".,")) return 0;
    std::int64_t value = 0;
    std::size_t count = 0;
    for (; !rest_.empty() && is_digit(rest_.front()); ++count) {
      if (count < 9) value = value * 10 + (rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    if (count == 0) return std::nullopt;
    for (; count < 9; ++count) value *= 10;
    return value;
  }

 private:
  std::string_view rest_;
};

// Days since 1970-01-01 in the Gregorian calendar; years are counted from March, so that leap days come last.
std::int64_t days_since_1970(std::int64_t year, std::int64_t month, std::int64_t day) {
  if (month <= 2) --year;
  const std::int64_t from_march = (month + 9) % 12;
  const std::int64_t before_month = (153 * from_march + 2) / 5;
  return 365 * year + year / 4 - year / 100 + year / 400 + before_month + day - 1 - 719'468;
}

std::int64_t days_in_month(std::int64_t year, std::int64_t month) {
  const std::int64_t next_year = month == 12 ? year + 1 : year;
  return days_since_1970(next_year, month % 12 + 1, 1) - days_since_1970(year, month, 1);
}

struct Zone {
  bool named = false;
  std::int64_t seconds = 0;  // east of Greenwich
};

// "", "Z", " UTC", "+01:00", " +0100 CET", "+01"; what else may follow an offset is its name.
std::optional<Zone> read_zone(Cursor text) {
  while (text.skip(" ")) {
  }
  if (text.rest().empty()) return Zone{};
  for (const std::string_view greenwich : {"Z", "z", "UTC", "GMT"}) {
    if (text.rest() == greenwich) return Zone{true, 0};
  }
  const bool west = text.rest().front() == '-';
  if (!text.skip("+-")) return std::nullopt;
  const auto hours = text.digits(2, 18);
  if (!hours) return std::nullopt;
  const bool colon = text.skip(":");
  const auto minutes = text.digits(2, 59);
  if (!minutes && (colon || (!text.rest().empty() && is_digit(text.rest().front())))) return std::nullopt;
  if (!text.rest().empty() && text.rest().front() != ' ' && text.rest().front() != '[') return std::nullopt;
  const std::int64_t seconds = *hours * 3600 + minutes.value_or(0) * 60;
  return Zone{true, west ? -seconds : seconds};
}

}  // namespace

Moments::Found Moments::find_date(std::string_view text) {
  Cursor at(text);
  const auto year = at.digits(4, 9999);
  if (!year || !at.skip("-")) return {};
  const auto month = at.digits(2, 12);
  if (!month || *month == 0 || !at.skip("-")) return {};
  const auto day = at.digits(2, days_in_month(*year, *month));
  if (!day || *day == 0 || !at.skip("Tt ")) return {};
  const auto hour = at.digits(2, 23);
  if (!hour || !at.skip(":")) return {};
  const auto minute = at.digits(2, 59);
  if (!minute) return {};
  std::optional<std::int64_t> second = 0;
  std::optional<std::int64_t> billionths = 0;
  if (at.skip(":")) {
    second = at.digits(2, 60);  // 60: a leap second
    billionths = at.fraction();
  }
  const auto zone = second && billionths ? read_zone(at) : std::nullopt;
  if (!zone) return {};
  const std::int64_t seconds =
      ((days_since_1970(*year, *month, *day) * 24 + *hour) * 60 + *minute) * 60 + *second - zone->seconds;
  return {zone->named ? Kind::date : Kind::local_date, {seconds, *billionths}};
}

Moments::Found Moments::find_number(std::string_view text) {
  std::int64_t whole = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), whole);
  if (error != std::errc{} || whole < lowest_time) return {};
  Cursor at(text.substr(static_cast<std::size_t>(end - text.data())));
  if (at.rest().empty()) return {Kind::integer, {whole, 0}};
  const auto billionths = at.fraction();
  if (!billionths || !at.rest().empty()) return {};
  return {Kind::fraction, {whole, text.starts_with('-') ? -*billionths : *billionths}};
}

Moments::Found Moments::find(const Value& time) {
  if (time.is_integer() && time.as_integer() >= lowest_time) return {Kind::integer, {time.as_integer(), 0}};
  if (time.is_real()) {
    const double real = time.as_real();
    if (!(real >= static_cast<double>(lowest_time) && real < 9e18)) return {};
    const double whole = std::floor(real);
    return {
        Kind::fraction,
        {static_cast<std::int64_t>(whole), static_cast<std::int64_t>((real - whole) * static_cast<double>(billion))}};
  }
  const bool tagged = time.is_tagged() && time.tag() == "inst" && time.tagged_value().is_string();
  if (!time.is_string() && !tagged) return {};
  const std::string_view text = ascii::without_blanks(tagged ? time.tagged_value().as_text() : time.as_text());
  const Found number = find_number(text);
  return number.kind == Kind::undecided ? find_date(text) : number;
}

Moments Moments::with_fractions() {
  Moments moments;
  moments.kind_ = Kind::fraction;
  return moments;
}

std::variant<Instant, Complaint> Moments::since_first(Number number, const Value& time, std::size_t at) {
  if (!std::exchange(begun_, true)) {
    const bool is_date = kind_ != Kind::fraction;
    // Seconds since 1970 have ten digits for centuries to come, and each finer unit three more.
    if (!is_date && !unit_known_) {
      for (std::int64_t size = number.whole; unit_ > 1 && size >= 100 * billion; size /= 1000) unit_ /= 1000;
    }
    const bool since_1970 = number.whole >= billion * billion / unit_;
    if (is_date || (since_1970 && unit_ > 1)) first_ = number;  // else they count from the start of the run
  }
  std::int64_t whole = 0;
  const bool overflows = __builtin_sub_overflow(number.whole, first_.whole, &whole);
  const std::int64_t most = std::numeric_limits<std::int64_t>::max() / unit_ - 1;
  if (overflows || whole > most || whole < -most) {
    return Complaint{at, fmt::format("expected a time within 292 years of the first, found {}", shown(time)),
                     std::string(how_to_write_times)};
  }
  const std::int64_t fraction = number.billionths * unit_ / billion - first_.billionths * unit_ / billion;
  return Instant(Duration(whole * unit_ + fraction));
}

std::variant<Instant, Complaint> Moments::read(const Value& time, std::size_t at) {
  if (time.is_null() || (time.is_string() && ascii::without_blanks(time.as_text()).empty())) return no_time;
  const Found found = find(time);
  if (found.kind == Kind::undecided) {
    return Complaint{at, fmt::format("expected a number or a date as time, found {}", shown(time)),
                     std::string(how_to_write_times)};
  }
  has_negative_ = has_negative_ || found.number.whole < 0;
  const bool numbers = kind_ == Kind::undecided || kind_ == Kind::integer;
  if (numbers && found.kind == Kind::integer && found.number.whole == 0) return Instant{};  // in every unit
  if (kind_ == Kind::undecided) kind_ = found.kind;
  if (found.kind != kind_ && !(kind_ == Kind::fraction && found.kind == Kind::integer)) {
    const auto name = [](Kind kind) {
      switch (kind) {
        case Kind::integer: return "an integer";
        case Kind::fraction: return "a number with a fraction";
        case Kind::date: return "a date with a zone";
        default: return "a date without a zone";
      }
    };
    return Complaint{at, fmt::format("expected {} as time, like the first one, found {}", name(kind_), shown(time)),
                     std::string(how_to_write_times)};
  }
  if (kind_ == Kind::integer) return Instant(Duration(found.number.whole));
  return since_first(found.number, time, at);
}

}  // namespace faultline
