// What the pages of suites and campaigns share: squares that stand for results, and the list of further findings.
#pragma once

#include <faultline/command.hpp>
#include <span>
#include <string>
#include <string_view>

#include "html/html_writer.hpp"

namespace faultline::reports {

struct Square {
  std::string_view tone;   // "good", "bad", "unknown", "broken" or "untested"
  std::string_view glyph;  // since colour is never the only sign; a pass has none
  std::string words;       // for a tooltip, and for those who cannot see it
  std::string link = {};
};
void write_square(HtmlWriter& html, const Square& square);
// Each square stands before its words.
void write_square_legend(HtmlWriter& html, std::span<const Square> kinds);

struct FindingLink {
  std::string_view tone;
  std::string title, note, link;
};
void write_finding_links(HtmlWriter& html, std::span<const FindingLink> links);

// `folder` is how the command names the page's directory. A command that needs nothing of the user's checkout gets
// paths relative to that directory. Any other keeps them, and the script corrects them if the page has moved.
void write_repeat_command(HtmlWriter& html, const std::string& program, const Command& command,
                          const std::string& folder, const std::string& note = {});

// The paths of pages were read from files, and must not lead to another site.
bool is_relative_link(std::string_view path);

// A page that calls them adds this to style_sheet().
std::string overview_style();

}  // namespace faultline::reports
