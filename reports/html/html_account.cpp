// How a run came to its finding: the picture of its steps, what the finding depends on, and the clues.
#include "html_account.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "conclusion.hpp"
#include "frame.hpp"
#include "html_parts.hpp"
#include "steps/finding_pictures.hpp"
#include "steps/telling_messages.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

void write_excerpt_lines(HtmlWriter& html, std::string_view caption, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  html.open("figure", {{"class", "excerpt"}}).element("figcaption", {{"class", "legend"}}, caption).open("pre");
  for (const std::string& line : lines) html.value(outside(line, 1200)).line_break();
  html.close("pre").close("figure").line_break();
}

void write_dependence(HtmlWriter& html, const FindingAccount& account) {
  if (account.trials.empty()) return;
  const bool has_tried_variants = account.trials.size() > 1;
  html.element("h3", {}, has_tried_variants ? "What it depends on" : "How often it recurs");
  html.open("table", {{"class", "trials"}});
  for (const FindingAccount::Trial& trial : account.trials)
    html.open("tr")
        .value_element("td", {}, outside(trial.change))
        .value_element("td", {}, outside(trial.result))
        .close("tr");
  html.close("table");
}

// A state comes from the status probe, or from the messages of a system without one.
std::vector<std::string> last_known_states(const History& history, Instant end) {
  std::map<std::string, std::string> by_node;
  for (const SystemEvent& sample : system_events(history, SystemEvent::Kind::status)) {
    if (sample.nodes.size() != 1 || sample.time > end || sample.time == no_time) continue;
    by_node[sample.nodes.front()] = fmt::format("{} at {}: {}", sample.nodes.front(),
                                                to_text(sample.time.time_since_epoch()), sample.status.to_string());
  }
  std::vector<std::string> lines;
  lines.reserve(by_node.size());
  for (const auto& [node, line] : by_node) lines.push_back(line);
  return lines;
}

void write_account_picture(HtmlWriter& html, const ReportInput& input, const StepPicture& picture) {
  draw_step_picture(html, picture);
  html.open("div", {{"class", "folds"}});
  write_message_fold(html, input.account);
  write_fold(html, "The nodes' states", [&](HtmlWriter& fold) {
    write_excerpt_lines(fold, "The last known state of each node before the finding",
                        last_known_states(*input.history, input.account.steps.back().time));
  });
  write_fold(html, "The faults as options", [&](HtmlWriter& fold) {
    std::string episode = outside(input.account.episode, 600);
    std::ranges::replace(episode, ',', ' ');
    if (!episode.empty()) fold.value_element("p", {{"class", "legend"}}, episode);
  });
  html.close("div");
}

}  // namespace

void write_message_fold(HtmlWriter& html, const FindingAccount& account) {
  std::vector<std::string> lines;
  for (const MessageGroup& group : telling_messages(account)) {
    if (!group.last->body.empty()) lines.push_back(message_line(*group.last));
  }
  write_fold(html, "The messages", [&](HtmlWriter& fold) {
    write_excerpt_lines(fold, "The last message of each arrow; messages.jsonl has the others", lines);
  });
}

void write_account(HtmlWriter& html, const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const StepPicture picture = input.account.steps.empty() ? StepPicture() : picture_of_run(conclusion);
  if (picture.steps.empty()) return;
  // The messages of a broken rule show its cause, and have a picture of their own.
  const Finding* leading = leading_node_finding(input);
  if (leading != nullptr && leading->violation) {
    write_fold(html, "The steps that led there",
               [&](HtmlWriter& fold) { write_account_picture(fold, input, picture); });
  } else {
    write_account_picture(html.element("h2", {}, "What happened"), input, picture);
  }
  write_dependence(html, input.account);
  for (const FindingAccount::Clue& clue : input.account.clues) write_excerpt_lines(html, clue.title, clue.lines);
}

void write_story(HtmlWriter& html, const ReportInput& input) {
  if (input.story.empty()) return;
  html.element("h2", {{"id", "story"}}, "What happened");
  draw_step_picture(html, picture_of_story(input.story, input.space_time));
}

}  // namespace faultline::reports
