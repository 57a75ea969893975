// The members of a running cluster over the whole run, to scale, below the user's command or actions.
#pragma once

#include <faultline/history.hpp>

#include "html/html_writer.hpp"

namespace faultline::reports {

// Writes a section of the page. REQUIRES: the history has member notes.
void write_member_lanes(HtmlWriter& html, const History& history);

}  // namespace faultline::reports
