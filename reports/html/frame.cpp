#include "frame.hpp"

#include <fmt/format.h>

#include <utility>

#include "history/base/base64.hpp"
#include "history/base/phrases.hpp"
#include "history/base/sha256.hpp"
#include "palette.hpp"
#include "stored/page_result.hpp"
#include "style_sheet.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

HtmlWriter written(const PageContent& content) {
  HtmlWriter part;
  content(part);
  return part;
}

struct WrittenTab {
  const PageTab* tab = nullptr;
  HtmlWriter content;
};

std::vector<WrittenTab> tabs_with_content(const PageFrame& frame) {
  std::vector<WrittenTab> tabs;
  for (const PageTab& tab : frame.tabs) {
    HtmlWriter content = written(tab.content);
    if (!content.is_blank()) tabs.push_back({&tab, std::move(content)});
  }
  return tabs;
}

void write_head(HtmlWriter& html, const PageFrame& frame) {
  const std::string css = style_sheet() + frame.css;
  const std::string policy = fmt::format(
      "default-src 'none'; script-src 'sha256-{}'; style-src 'sha256-{}'; img-src data:; base-uri 'none'; "
      "form-action 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
      to_base64(sha256(frame.script)), to_base64(sha256(css)));
  const std::string icon =
      "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle cx='8' cy='8' "
      "r='7' fill='%23" +
      light_colour(frame.tone) + "'/%3E%3C/svg%3E";
  html.open("head").empty("meta", {{"charset", "utf-8"}}).line_break();
  html.empty("meta", {{"http-equiv", "Content-Security-Policy"}, {"content", policy}}).line_break();
  html.element("title", {}, frame.title + " · Faultline").line_break();
  std::vector<std::string> subject = frame.subject;
  std::erase(subject, "");
  const stored::PageResult result{std::string(frame.tone), join(subject, " · "), frame.verdict};
  html.empty("meta", {{"name", stored::page_result_name}, {"content", encoded(result)}}).line_break();
  html.empty("meta", {{"name", "viewport"}, {"content", "width=device-width, initial-scale=1"}});
  html.empty("meta", {{"name", "color-scheme"}, {"content", "light dark"}});
  html.empty("meta", {{"name", "referrer"}, {"content", "no-referrer"}}).line_break();
  html.empty("link", {{"rel", "icon"}, {"href", icon}}).line_break();
  html.style(css).close("head").line_break();
}

void write_subject(HtmlWriter& html, const std::vector<std::string>& parts) {
  html.open("p", {{"class", "subject"}});
  std::string_view separator;
  for (const std::string& part : parts) {
    if (!part.empty()) html.text(std::exchange(separator, " · ")).value(part);
  }
  html.close("p").line_break();
}

void write_tab_links(HtmlWriter& html, const std::vector<WrittenTab>& tabs) {
  if (tabs.size() < 2) return;
  html.open("nav", {{"class", "tabs"}, {"aria-label", "Parts of this page"}});
  for (const WrittenTab& one : tabs) html.element("a", {{"href", "#" + one.tab->id}}, one.tab->title).line_break();
  html.close("nav");
}

void write_page_header(HtmlWriter& html, const PageFrame& frame, const std::vector<WrittenTab>& tabs) {
  html.open("header", {{"class", fmt::format("top {}", frame.tone)}});
  write_subject(html, frame.subject);
  html.element("h1", {}, frame.verdict).line_break();
  html.open("p", {{"class", "sentence"}, {"id", "contradiction"}}).append(written(frame.sentence)).close("p");
  write_tab_links(html.line_break(), tabs);
  html.close("header").line_break();
}

}  // namespace

PageContent plain_sentence(std::string text) {
  return [text = std::move(text)](HtmlWriter& html) { html.text(text); };
}

void open_page(HtmlWriter& html, const PageFrame& frame) {
  std::vector<WrittenTab> tabs = tabs_with_content(frame);
  html.doctype().open("html", {{"lang", "en"}}).line_break();
  write_head(html, frame);
  html.open("body", {{"class", "framed"}}).line_break();
  if (!frame.index_page.empty())
    html.open("nav", {{"aria-label", "Results"}})
        .element("a", {{"href", frame.index_page}}, "← All results")
        .close("nav");
  write_page_header(html, frame, tabs);
  html.open("main", {{"data-folder", outside(frame.folder, 1000)}, {"id", "main"}});
  for (WrittenTab& one : tabs) {
    const std::string title_id = one.tab->id + "-title";
    html.open("section", {{"class", "tab"}, {"id", one.tab->id}, {"aria-labelledby", title_id}});
    html.element("h2", {{"class", "tab-title"}, {"id", title_id}}, one.tab->title).line_break();
    html.append(std::move(one.content)).close("section").line_break();
  }
  html.close("main");
  html.element("footer", {},
               "Faultline: fault injection and linearizability checking for distributed systems. This page loads "
               "nothing and sends nothing.");
  html.line_break();
}

void close_page(HtmlWriter& html, const PageFrame& frame) {
  html.script(frame.script).line_break().close("body").close("html").line_break();
}

std::string render_page(const PageFrame& frame) {
  HtmlWriter html;
  open_page(html, frame);
  close_page(html, frame);
  return html.take();
}

void write_card(HtmlWriter& html, const CardHead& head, const PageContent& content) {
  HtmlWriter inside = written(content);
  if (inside.is_blank()) return;
  html.open("div", {{"class", "card"}, {"id", head.id}});
  const std::string look = head.tone.empty() ? "" : fmt::format("finding-title {}", head.tone);
  if (!head.title.empty()) html.element("h2", {{"class", look}}, head.title);
  html.append(std::move(inside)).close("div").line_break();
}

void write_columns(HtmlWriter& html, ColumnWidths widths, const PageContent& first, const PageContent& second) {
  HtmlWriter left = written(first);
  HtmlWriter right = written(second);
  if (left.is_blank() || right.is_blank()) {
    html.append(std::move(left)).append(std::move(right));
    return;
  }
  html.open("div", {{"class", widths == ColumnWidths::even ? "columns" : "columns uneven"}});
  html.open("div").append(std::move(left)).close("div");
  html.open("div").append(std::move(right)).close("div");
  html.close("div").line_break();
}

void write_fold(HtmlWriter& html, std::string_view summary, const PageContent& content) {
  HtmlWriter inside = written(content);
  if (inside.is_blank()) return;
  html.open("details").element("summary", {}, summary).append(std::move(inside)).close("details").line_break();
}

void write_commands(HtmlWriter& html, std::span<const CommandLine> commands, std::string_view directory) {
  if (commands.empty()) return;
  html.open("ul", {{"class", "commands"}});
  for (const CommandLine& command : commands) {
    html.open("li").value_element("code", {{"class", "cmd"}}, command.line);
    if (!command.note.empty()) html.element("span", {{"class", "note"}}, " # " + command.note);
    html.close("li");
  }
  html.close("ul");
  if (!directory.empty()) html.element("p", {{"class", "directory"}}, directory);
  html.line_break();
}

}  // namespace faultline::reports
