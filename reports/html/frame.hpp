// The frame that all pages share, and the parts that go into it: cards, columns, folds and commands.
//
//   raftd · 3 nodes · 30 s                        the subject
//   ✓ Linearizable                                the verdict
//   11,759 operations under 6 faults, and …       one sentence
//   Summary   History   Configuration             the tabs, which hold cards
//
// A page is one file that makes no request. Its content security policy names the hashes of its one style sheet and its
// one script. Without that script, and in print, the tabs are sections. A link to any id opens the tab and the folds
// around it.
//
// A tab, card, column or fold whose content writes nothing is left out, so its caller need not ask first.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "commands.hpp"
#include "html_writer.hpp"
#include "shell.hpp"
#include "story.hpp"

namespace faultline::reports {

using PageContent = std::function<void(HtmlWriter&)>;

struct PageTab {
  std::string id;  // unique among all ids of the page
  std::string title;
  PageContent content;
};

struct PageFrame {
  std::string title;                 // for the browser's tab; " · Faultline" is added
  std::vector<std::string> subject;  // its parts; empty ones are left out
  std::string_view tone;             // "good", "bad", "unknown" or "broken"
  std::string verdict;               // with its glyph, since colour is never the only sign
  PageContent sentence;              // what goes inside the paragraph; see plain_sentence()
  std::vector<PageTab> tabs;         // the first one is shown
  std::string css = {};              // rules to add to style_sheet()
  std::string_view script = campaign_script();
  std::string folder = {};  // if commands name the page's directory by this path, they follow the page when it moves
  std::string index_page = {};  // not empty: the relative path of a page that lists this one
};

PageContent plain_sentence(std::string text);

std::string render_page(const PageFrame& frame);
// The same in two steps, for a page that carries data between its text and its script.
void open_page(HtmlWriter& html, const PageFrame& frame);
void close_page(HtmlWriter& html, const PageFrame& frame);

struct CardHead {
  std::string title = {};      // empty: the card has no heading
  std::string_view tone = {};  // not empty: the title is that of a finding, large and in this colour
  std::string id = {};
};
// Paragraphs in a card may have the class "lead" (what happened) or "advice" (where to look).
void write_card(HtmlWriter& html, const CardHead& head, const PageContent& content);

enum class ColumnWidths : std::uint8_t { even, wide_and_narrow };
// Two stacks of cards. On a narrow screen the second one stands below the first.
void write_columns(HtmlWriter& html, ColumnWidths widths, const PageContent& first, const PageContent& second);

// Closed folds inside <div class="folds"> stand side by side.
void write_fold(HtmlWriter& html, std::string_view summary, const PageContent& content);

// Each gets a copy button. `directory` says where to run them, such as in_page_directory; it may be empty.
void write_commands(HtmlWriter& html, std::span<const CommandLine> commands, std::string_view directory = {});

}  // namespace faultline::reports
