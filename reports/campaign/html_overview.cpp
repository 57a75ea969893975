#include "html_overview.hpp"

#include <fmt/format.h>

#include "html/frame.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr const char* overview_css = R"css(
.squares{display:flex;flex-wrap:wrap;gap:3px}
.square{display:inline-block;flex:none;width:16px;height:16px;border-radius:3px;border:1px solid transparent;
font-size:12px;font-weight:700;line-height:14px;text-align:center;text-decoration:none;color:var(--page);
background:var(--tone)}
.square.good{background:color-mix(in srgb,var(--good) 62%,var(--page))}
.square.unknown{color:var(--unknown);background:var(--open-fill);border-color:currentColor}
.square.untested{color:var(--soft);background:var(--faint)}
a.square:hover{outline:2px solid var(--focus)}
.square-legend{display:flex;flex-wrap:wrap;gap:4px 14px;list-style:none;margin:8px 0 0;padding:0;color:var(--soft);
font-size:13px}
.square-legend li{display:flex;gap:5px;align-items:center}
.rows{list-style:none;margin:0;padding:0}
.rows>li{display:flex;flex-wrap:wrap;justify-content:space-between;align-items:baseline;gap:0 14px;padding:4px 0;
border-top:1px solid var(--faint)}
.rows small{color:var(--soft);font-size:13px}
.finding-links a{color:var(--tone);font-weight:650}
.topics>li{display:grid;grid-template-columns:9em minmax(0,1fr);gap:0 8px;align-items:center}
.topics>li>a{text-decoration:none}
.topics>li>a:hover{text-decoration:underline}
.card>.commands .cmd{flex:1 1 0;min-width:0}
.card>.folds{margin-top:2px}
.folds>a{margin-top:8px;color:var(--soft);font-size:13px}
.card details>p,.card>p:not([class]){margin:6px 0;overflow-wrap:anywhere}
.card details pre{white-space:pre-wrap;overflow-wrap:anywhere}
.card>.caveat{margin:8px 0;font-size:13px;overflow-wrap:anywhere}
.card>.checks{margin-top:4px}
.checks.changes li{grid-template-columns:22px 8.5em minmax(0,1fr)}
.checks.changes li>div{grid-column:3}
)css";

}  // namespace

void write_square(HtmlWriter& html, const Square& square) {
  const std::string look = fmt::format("square {}", square.tone);
  if (square.link.empty()) {
    html.element("span", {{"class", look}, {"role", "img"}, {"title", square.words}}, square.glyph);
  } else {
    html.element("a", {{"class", look}, {"href", square.link}, {"title", square.words}, {"aria-label", square.words}},
                 square.glyph);
  }
}

void write_square_legend(HtmlWriter& html, std::span<const Square> kinds) {
  html.open("ul", {{"class", "square-legend"}});
  for (const Square& kind : kinds) {
    html.open("li").element("span", {{"class", fmt::format("square {}", kind.tone)}, {"aria-hidden", "true"}},
                            kind.glyph);
    html.text(" " + kind.words).close("li");
  }
  html.close("ul").line_break();
}

void write_finding_links(HtmlWriter& html, std::span<const FindingLink> links) {
  if (links.empty()) return;
  html.open("ul", {{"class", "rows finding-links"}});
  for (const FindingLink& one : links) {
    html.open("li", {{"class", std::string(one.tone)}}).value_element("a", {{"href", one.link}}, one.title);
    html.text(" ").value_element("small", {}, one.note).close("li");
  }
  html.close("ul").line_break();
}

void write_repeat_command(HtmlWriter& html, const std::string& program, const Command& command,
                          const std::string& folder, const std::string& note) {
  if (command.verb.empty()) return;
  // Such a command names a description or the program by a path from the user's checkout.
  const bool needs_checkout =
      !command.system.empty() || command.path.empty() || (program.contains('/') && !program.starts_with('/'));
  const CommandLine shown{spoken(command_line(program, command, needs_checkout ? folder : "")), note};
  html.open("div", {{"data-folder", needs_checkout ? outside(folder, 1000) : ""}});
  write_commands(html, {&shown, 1}, needs_checkout ? "" : in_page_directory);
  html.close("div");
}

bool is_relative_link(std::string_view path) {
  return !path.empty() && path.find_first_of(":\\") == std::string_view::npos && !path.starts_with('/');
}

std::string overview_style() { return overview_css + 1; }

}  // namespace faultline::reports
