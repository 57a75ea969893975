// Names a key in which replicas with different digests differ, if the reads after the comparison show one. Pure.
#pragma once

#include <faultline/finding.hpp>
#include <faultline/history.hpp>

#include <optional>
#include <string>
#include <vector>

namespace faultline::runner {

struct DifferingKey {
  std::vector<std::string> nodes;  // the fewest that agree on a value
  std::string label;               // "k4 = 7"
  std::string sentences;           // "At index 54, n3 has k4 = 7. On n1 and n2, that key is deleted."
};

// A key counts only if no write may have changed it since the comparison began, and each node always gave one answer.
// Returns nothing for any other finding.
std::optional<DifferingKey> differing_key(const History& history, const Finding& finding);

// Adds those sentences to each such finding. Its own words stay, since a [[known]] table may quote them.
void name_differing_keys(const History& history, std::vector<Finding>& findings);

}  // namespace faultline::runner
