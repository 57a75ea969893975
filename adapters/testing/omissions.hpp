// What the history of a test cannot have shown, or cannot be checked for. Private to this directory.
#pragma once

#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline::detail {

// Whether some call began while another had not returned.
bool has_overlap(const History& history);

// A sentence for each operation of which at least a tenth of the calls have an unknown outcome.
std::vector<std::string> unknown_outcomes(const History& history);

// Why the history is refused if some acknowledged calls have a key and others none; else empty.
std::string mixed_keys(const History& history);

}  // namespace faultline::detail
