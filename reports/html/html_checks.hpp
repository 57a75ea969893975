// The checks of a run, hunt or campaign on a page.
#pragma once

#include <vector>

#include <faultline/properties.hpp>

#include "html_writer.hpp"

namespace faultline::reports {

// Failed checks come first, then those that make the result unknown, then a few that passed. The others are counted,
// and folded.
void write_checks(HtmlWriter& html, const std::vector<Property>& checks);

}  // namespace faultline::reports
