// The table of a run's faults, with the time for which each stopped the writes.
#pragma once

#include <faultline/history.hpp>

#include "html/html_writer.hpp"
#include "run/run_account.hpp"

namespace faultline::reports {

// An outage that is not the longest of some fault has a row of its own. Of many rows, those with the longest outages are
// shown, and the others are folded.
void write_fault_table(HtmlWriter& html, const History& history, const RunAccount& account);

}  // namespace faultline::reports
