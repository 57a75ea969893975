// How earlier versions worded a finding. The `says` of a [[known]] table may quote that. Pure.
#pragma once

#include <faultline/finding.hpp>

#include "history/notes/node_cause.hpp"
#include "reports/words.hpp"

namespace faultline::stored {

inline std::string former_sentence(const Finding& finding) {
  std::string text = finding.sentence;
  const auto replace = [&text](const std::string& today, const std::string& former) {
    const std::size_t at = text.find(today);
    if (at != std::string::npos) text.replace(at, today.size(), former);
    return at != std::string::npos;
  };
  replace(": " + reports::outside(readable_line(finding.key_line), 300),
          ": " + reports::outside(finding.key_line, 300));
  replace("In the wait for recovery, ", "With all faults healed, ");
  replace(" did not start again: ", " did not start again with all faults healed: ");
  if (finding.detector == "no-failover") replace(" for at least ", " for ");
  if (finding.detector == "diverged" && !replace("With the clients", "With all faults healed and the clients"))
    text.insert(0, "With all faults healed, ");
  const auto& [bug, fix] = finding.known_bug;
  return bug.empty() ? text : "Matches " + bug + ", " + fix + ". " + text;
}

}  // namespace faultline::stored
