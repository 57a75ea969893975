// The last steps of a finding's account on a lane for each node, with the node's role, term, position and members,
// and the messages between the lanes.
#pragma once

#include <faultline/account.hpp>
#include <faultline/history.hpp>

#include "html/html_writer.hpp"

namespace faultline::reports {

// The steps are evenly spaced, so time is not to scale. REQUIRES: first < account.steps.size().
void draw_lanes(HtmlWriter& html, const History& history, const FindingAccount& account, std::size_t first,
                double width = 1240);

// Returns a line such as `1.2 s  n1 → n2 (lost)  {"type":"vote"}`.
std::string message_line(const FindingAccount::Message& message);

}  // namespace faultline::reports
