// Moments: the times of one file as Instants, however the file writes them. Private to history/.
//
//   integers                     nanoseconds since the run began, unchanged: what native files hold
//   numbers with a fraction      seconds (those since 1970 also as milli-, micro- or nanoseconds: their size tells)
//   dates, as text or #inst      2026-11-20T02:14:06.123+01:00, with a blank for the T, a comma for the point, Z or UTC
//
// The first time decides which of the three it is; another kind after it is a complaint, but that whole numbers may
// stand among those with a fraction. Numbers since 1970 with a fraction and dates count from the first one of the file,
// so an earlier one is negative. Numbers may be written as text ("1734512345.123"), as protocol buffers do.
#pragma once

#include <cstdint>
#include <variant>

#include <faultline/time.hpp>
#include <faultline/value.hpp>

#include "read/bytes/complaint.hpp"

namespace faultline {

inline constexpr std::int64_t billion = 1'000'000'000;

class Moments {
 public:
  Moments() = default;
  // Numbers count `unit` nanoseconds each, whole ones too.
  explicit Moments(std::int64_t unit) : kind_(Kind::fraction), unit_(unit), unit_known_(true) {}

  // For a file that has a fraction somewhere, though not in its first times.
  static Moments with_fractions();

  // `at` is the offset that a complaint names. Null and text without anything in it are no time.
  std::variant<Instant, Complaint> read(const Value& time, std::size_t at);

  // Integers alone: they are as written.
  [[nodiscard]] bool as_written() const { return kind_ == Kind::undecided || kind_ == Kind::integer; }
  // Dates that name no zone. They are taken as if the clock was never changed between them.
  [[nodiscard]] bool without_zone() const { return kind_ == Kind::local_date; }
  // Whether a number below zero was read. The zero of a monotonic clock is arbitrary.
  [[nodiscard]] bool has_negative() const { return has_negative_; }

 private:
  enum class Kind : std::uint8_t { undecided, integer, fraction, date, local_date };
  // A number or the seconds since 1970, exactly: `whole` + `billionths` / 10^9.
  struct Number {
    std::int64_t whole = 0;
    std::int64_t billionths = 0;
  };
  struct Found {
    Kind kind = Kind::undecided;  // undecided: this is no time
    Number number;
  };

  static Found find(const Value& time);
  static Found find_number(std::string_view text);
  static Found find_date(std::string_view text);
  std::variant<Instant, Complaint> since_first(Number number, const Value& time, std::size_t at);

  Kind kind_ = Kind::undecided;
  bool begun_ = false;
  bool has_negative_ = false;
  Number first_;
  std::int64_t unit_ = 1'000'000'000;  // nanoseconds in one of `whole`
  bool unit_known_ = false;
};

}  // namespace faultline
