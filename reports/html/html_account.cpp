// How a live run came to its finding: the lanes of the nodes, the steps, and what the finding depends on.
#include <algorithm>

#include "html_parts.hpp"
#include "pictures/lanes_svg.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

void write_account_steps(HtmlWriter& html, const FindingAccount& account, std::size_t first, std::size_t end) {
  html.open("ol", {{"class", "story"}, {"start", std::to_string(first + 1)}});
  for (std::size_t n = first; n < end; ++n) {
    const bool is_finding = n + 1 == account.steps.size();
    html.open("li")
        .value_element(is_finding ? "strong" : "span", {}, outside(account.steps[n].text, 600) + ".")
        .close("li");
  }
  html.close("ol");
}

void write_dependence(HtmlWriter& html, const FindingAccount& account) {
  if (account.trials.empty()) return;
  const bool has_tried_variants = account.trials.size() > 1;
  html.open("section").element("h2", {}, has_tried_variants ? "What it depends on" : "How often it recurs");
  html.open("table");
  for (const FindingAccount::Trial& trial : account.trials)
    html.open("tr")
        .value_element("td", {}, outside(trial.change))
        .value_element("td", {}, outside(trial.result))
        .close("tr");
  html.close("table").close("section");
}

void write_message_bodies(HtmlWriter& html, const FindingAccount& account) {
  if (std::ranges::all_of(account.messages, [](const auto& message) { return message.body.empty(); })) return;
  html.open("figure", {{"class", "excerpt"}});
  html.element("figcaption", {{"class", "legend"}}, "The messages in the picture; messages.jsonl has the others");
  html.open("pre");
  for (const FindingAccount::Message& message : account.messages) html.value(message_line(message)).line_break();
  html.close("pre").close("figure").line_break();
}

}  // namespace

void write_account(HtmlWriter& html, const ReportInput& input) {
  constexpr std::size_t most_folded = 500;
  const FindingAccount& account = input.account;
  if (account.steps.size() < 2 && account.messages.empty()) return;
  const std::size_t first = account.first_drawn_step();

  html.open("section", {{"class", "wide"}}).open("figure");
  draw_lanes(html, *input.history, account, first);
  std::string legend =
      "Time is not to scale. Roles and positions are samples of the status probe. A shaded node is cut off or paused.";
  if (!account.messages.empty())
    legend += " Arrows are some of the messages before each step: × is a lost one, and a red one was held back.";
  html.element("figcaption", {{"class", "legend"}}, legend);
  html.close("figure").close("section");

  html.open("div", {{"class", "evidence"}}).open("section").element("h2", {}, "What happened");
  if (first > 0) {
    html.open("details").element("summary", {}, counted(first, "earlier step"));
    write_account_steps(html, account, first - std::min(first, most_folded), first);
    html.close("details");
  }
  write_account_steps(html, account, first, account.steps.size());
  std::string episode = outside(account.episode, 600);
  std::ranges::replace(episode, ',', ' ');
  if (!episode.empty()) html.value_element("p", {{"class", "legend"}}, episode);
  html.close("section");
  write_dependence(html, account);
  html.close("div").line_break();
  write_message_bodies(html, account);
  for (const FindingAccount::Clue& clue : account.clues) {
    html.open("figure", {{"class", "excerpt"}}).element("figcaption", {{"class", "legend"}}, clue.title).open("pre");
    for (const std::string& line : clue.lines) html.value(outside(line, 600)).line_break();
    html.close("pre").close("figure").line_break();
  }
}

}  // namespace faultline::reports
