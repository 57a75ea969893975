// The timeline of one anomaly, as inline SVG that needs the page's style sheet.
#pragma once

#include <string_view>

#include <faultline/report.hpp>

#include "html/html_writer.hpp"

namespace faultline::reports {

struct Drawing {
  double width = 768;
  std::string_view id;          // ours, unique in the page
  std::string_view class_name;  // "wide" or "narrow": which screens show it
};

void draw_timeline(HtmlWriter& html, const History& history, const Anomaly& anomaly, const Drawing& drawing);

}  // namespace faultline::reports
