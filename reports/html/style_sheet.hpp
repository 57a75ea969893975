// The one style sheet of a page: palette and rules. The page's content security policy names its hash.
#pragma once

#include <string>

namespace faultline::reports {

// Of a page in the frame.
std::string style_sheet();
// What every page has: colours, headings, tables, print. Others add their own rules.
std::string page_style();

}  // namespace faultline::reports
