#include "chart_axis.hpp"

#include <algorithm>
#include <chrono>

#include "words.hpp"

namespace faultline::reports {
namespace {

double seconds_from_to(Instant from, Instant to) {
  return (static_cast<double>(to.time_since_epoch().count()) - static_cast<double>(from.time_since_epoch().count())) /
         1e9;
}

}  // namespace

ChartAxis::ChartAxis(const History& history) : history_(history) {
  Instant first = Instant::max(), last = no_time;
  for (EventIndex event = 0; history.has_times() && event < history.size(); ++event) {
    if (history.time(event) == no_time) continue;
    first = std::min(first, history.time(event));
    last = last == no_time ? history.time(event) : std::max(last, history.time(event));
  }
  if (last == no_time || last <= first) return;
  const bool begins_near_zero = first >= Instant() && seconds_from_to({}, first) < seconds_from_to(first, last) / 10;
  first_ = begins_near_zero ? Instant() : first;
  zero_ = first < Instant() || first.time_since_epoch() > std::chrono::years(30) ? first : Instant();
  seconds_ = seconds_from_to(first_, last);
}

double ChartAxis::first_second() const { return seconds_from_to(zero_, first_); }

double ChartAxis::at(EventIndex event) const {
  if (event == none) return 1;
  if (!has_times()) return static_cast<double>(event) / static_cast<double>(history_.size());
  // A note of another harness may lack its time.
  while (event > 0 && history_.time(event) == no_time) --event;
  return history_.time(event) == no_time ? 0 : at(history_.time(event));
}

double ChartAxis::at(Instant time) const {
  if (time == no_time || !has_times()) return 1;
  return std::clamp(seconds_from_to(first_, time) / seconds_, 0.0, 1.0);
}

std::string time_in_run(Duration time) {
  const auto minutes = std::chrono::floor<std::chrono::minutes>(time);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time - minutes);
  if (minutes.count() < 2) return to_text(time);
  return grouped(minutes.count()) + " min" + (seconds.count() > 0 ? " " + to_text(seconds) : "");
}

std::string ChartAxis::text(Instant time) const {
  if (time == no_time) return {};
  return time_in_run(elapsed(zero_.time_since_epoch().count(), time.time_since_epoch().count()));
}

}  // namespace faultline::reports
