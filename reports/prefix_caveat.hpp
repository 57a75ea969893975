// The sentence above the table of a longest legal prefix. Private to reports/.
//
// The prefix is an order of the shrunk counterexample. A counter may be at 0 in it, and at 500 in the recorded history.
#pragma once

#include <algorithm>

#include <faultline/explain.hpp>

#include "words.hpp"

namespace faultline::reports {

inline std::string prefix_caveat(const History& history, const Anomaly& anomaly) {
  const auto relaxed = static_cast<std::uint64_t>(std::ranges::count_if(anomaly.context, [&](OperationIndex o) {
    return o < history.operation_count() && history.outcome(o) == Outcome::ok;
  }));
  std::string text = "These states follow from the operations of the counterexample alone";
  if (relaxed > 0) text += ", with " + counted(relaxed, "acknowledged operation") + " taken as optional";
  text += ". The system may never have been in them.";
  const bool has_culprit = std::ranges::count(anomaly.prefix, anomaly.culprit, &PrefixStep::operation) > 0;
  if (has_culprit && anomaly.is_culprit_certain && !anomaly.sources.empty())
    text += " This order goes by values alone, so it gets past the read that the versions show to be stale.";
  return text;
}

}  // namespace faultline::reports
