// Finds what a reader would otherwise dig out of the logs and the other findings of a run. Pure.
#pragma once

#include <faultline/report.hpp>

namespace faultline::runner {

// `findings` are all of the run. REQUIRES: `account` is that of the first, and the lines of each log are in order.
std::vector<FindingAccount::Clue> clues_for(const History& history, const std::vector<NodeLog>& logs,
                                            const std::vector<Finding>& findings, const FindingAccount& account);

}  // namespace faultline::runner
