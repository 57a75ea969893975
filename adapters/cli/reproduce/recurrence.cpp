#include "recurrence.hpp"

#include <faultline/assert.hpp>

#include <fmt/format.h>

#include <utility>

namespace faultline::cli {
namespace {

// The probability of one more miss after `misses` in a row.
double chance_of_next_miss(const Recurrence& rate, std::size_t misses) {
  return static_cast<double>(rate.replays - rate.recurred + misses + 1) /
         static_cast<double>(rate.replays + misses + 2);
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
  std::size_t runs = 0;
  for (double chance = 1; chance > 0.01; ++runs) chance *= chance_of_next_miss(rate, runs);
  return runs;
}

std::string recurrence_text(bool came, std::size_t tries, const Recurrence& before) {
  std::string now = fmt::format("did not recur in {} {}", tries, tries == 1 ? "try" : "tries");
  if (came) now = fmt::format("recurred in try {}", tries);
  return fmt::format("{}; it recurred in {} of {} before", now, before.recurred + 1, before.replays + 1);
}

}  // namespace faultline::cli
