#include "figures.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

namespace faultline::maelstrom {

std::vector<Duration> stable_latencies(const History& history) {
  struct Element {
    Instant known = Instant::max();
    std::size_t first_read = 0, end_read = 0;  // its latest unbroken series of reads
  };
  std::unordered_map<Value, Element> elements;
  std::vector<Instant> reads;  // when each began
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    if (!operation.is_ok()) continue;
    const auto learn = [&](const Value& value) -> Element& {
      Element& element = elements[value];
      element.known = std::min(element.known, history.time(operation.completed));
      return element;
    };
    if (operation.f == "add") learn(operation.input);
    if (operation.f != "read" || !operation.output.is_list()) continue;
    for (const Value& value : operation.output.as_list()) {
      Element& element = learn(value);
      if (element.end_read < reads.size()) element.first_read = reads.size();
      element.end_read = reads.size() + 1;
    }
    reads.push_back(history.time(operation.invoked));
  }
  std::vector<Duration> latencies;
  for (const auto& [value, element] : elements) {
    if (reads.empty() || element.end_read < reads.size()) continue;
    const Instant last_absent = element.first_read == 0 ? element.known : reads[element.first_read - 1];
    latencies.push_back(std::max(last_absent, element.known) - element.known);
  }
  std::ranges::sort(latencies);
  return latencies;
}

std::string quantiles_text(const std::vector<Duration>& latencies) {
  const auto at = [&](std::size_t percent) {
    return latencies[std::min(latencies.size() * percent / 100, latencies.size() - 1)] / std::chrono::milliseconds(1);
  };
  return fmt::format("median {} ms, 95 % {} ms, 99 % {} ms, maximum {} ms", at(50), at(95), at(99), at(100));
}

std::optional<SystemEvent> lack_of_availability(const History& history, double required) {
  constexpr std::size_t most_listed = 10;
  SystemEvent event{.kind = SystemEvent::Kind::asserted, .what = "availability"};
  const std::size_t all = history.operation_count();
  std::size_t failed = 0;
  for (OperationIndex o = 0; o < all; ++o) {
    if (history.outcome(o) == Outcome::ok) continue;
    if (++failed == 1) event.time = history.time(history.invoked(o));
    if (failed <= most_listed)
      event.log.push_back(fmt::format("{} in line {}: {}", history.operation(o).f, history.invoked(o) + 1,
                                      history.operation_extra(o, "error").to_string()));
  }
  if (failed == 0 || static_cast<double>(all - failed) / static_cast<double>(all) >= required) return std::nullopt;
  event.line = fmt::format("Only {} of {} operations succeeded, and the required availability is {:g} %", all - failed,
                           all, 100 * required);
  return event;
}

}  // namespace faultline::maelstrom
