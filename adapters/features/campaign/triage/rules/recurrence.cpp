#include "recurrence.hpp"

#include <faultline/assert.hpp>

#include <fmt/format.h>

#include <cmath>
#include <utility>

namespace faultline::triage {
namespace {

// The chance of at least so many recurrences at this rate. REQUIRES: the rate is below the observed one.
double chance_of_record(const Recurrence& record, double rate) {
  const auto n = static_cast<double>(record.replays), k = static_cast<double>(record.recurred);
  double term = std::exp(std::lgamma(n + 1) - std::lgamma(k + 1) - std::lgamma(n - k + 1) + k * std::log(rate) +
                         (n - k) * std::log1p(-rate));
  double sum = 0;
  for (std::size_t more = record.recurred; more <= record.replays && term > 1e-12; ++more) {
    sum += term;
    term *= static_cast<double>(record.replays - more) / static_cast<double>(more + 1) * rate / (1 - rate);
  }
  return sum;
}

// The one-sided Clopper-Pearson bound, at a confidence of 95 %.
double lowest_rate(const Recurrence& record) {
  double low = 0, high = static_cast<double>(record.recurred) / static_cast<double>(record.replays);
  for (int step = 0; step < 40; ++step) {
    const double middle = (low + high) / 2;
    (chance_of_record(record, middle) < 0.05 ? low : high) = middle;
  }
  return low;
}

}  // namespace

void Recurrence::add(bool has_recurred) {
  ++replays;
  if (has_recurred) ++recurred;
}

void Recurrence::add_later(bool has_recurred) {
  ++pending;
  if (!has_recurred) return;
  replays += std::exchange(pending, 0);
  ++recurred;
}

std::size_t runs_to_confirm(const Recurrence& rate) {
  FL_ASSERT(rate.recurred > 0);
  return static_cast<std::size_t>(std::ceil(std::log(0.005) / std::log1p(-lowest_rate(rate))));
}

std::string recurrence_text(bool came, std::size_t tries, const Recurrence& before) {
  std::string now = fmt::format("did not recur in {} {}", tries, tries == 1 ? "try" : "tries");
  if (came) now = fmt::format("recurred in try {}", tries);
  if (before.recurred == 0) return now + "; it had never recurred before";
  return fmt::format("{}; it recurred in {} of {} before", now, before.recurred, before.replays);
}

}  // namespace faultline::triage
