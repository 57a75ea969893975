#include "prefix_lines.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "prefix_caveat.hpp"
#include "words.hpp"

namespace faultline::reports {

std::string prefix_lines(const History& history, const Anomaly& anomaly) {
  constexpr std::size_t max_lines = 200;
  std::string text;
  const auto operation = [&](OperationIndex o) {
    const bool is_relaxed = history.outcome(o) == Outcome::ok && std::ranges::binary_search(anomaly.context, o);
    return process_text(history, o) + " " + operation_text(history, anomaly, o) +
           (is_relaxed ? " (as if it had timed out)" : "");
  };
  const std::size_t skipped = anomaly.prefix.size() - std::min(anomaly.prefix.size(), max_lines);
  if (skipped > 0) text += counted(skipped, "earlier step") + "\n";
  for (std::size_t i = skipped; i < anomaly.prefix.size(); ++i) {
    text +=
        fmt::format("{} {} : {}\n", i + 1, operation(anomaly.prefix[i].operation), outside(anomaly.prefix[i].state));
  }
  for (const Candidate& candidate : anomaly.candidates) {
    text +=
        fmt::format("{} {} : {}\n", candidate.legal ? "?" : "✗", operation(candidate.operation), spoken(candidate.why));
  }
  return text.empty() ? text : text + prefix_caveat(history, anomaly) + "\n";
}

}  // namespace faultline::reports
