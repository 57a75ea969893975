// ChartAxis: where an event or a time lies on the axis of a RunChart, as a share from 0 to 1.
#pragma once

#include <string>

#include <faultline/history.hpp>

namespace faultline::reports {

// "11.1 s", "53 min 30 s"
std::string time_in_run(Duration time);

class ChartAxis {
 public:
  explicit ChartAxis(const History& history);

  // False if the axis only has the order of the events.
  [[nodiscard]] bool has_times() const { return seconds_ > 0; }
  [[nodiscard]] double seconds() const { return seconds_; }
  // The label of its left end. Times that count from 1970 are shown from the first event on.
  [[nodiscard]] double first_second() const;

  // Each is clamped to the axis. `none` and `no_time` stand for the end, at which a fault may still be on.
  [[nodiscard]] double at(EventIndex event) const;
  [[nodiscard]] double at(Instant time) const;
  // "11.1 s", as the axis would label it.
  [[nodiscard]] std::string text(Instant time) const;

 private:
  const History& history_;
  Instant first_{}, zero_{};
  double seconds_ = 0;
};

}  // namespace faultline::reports
