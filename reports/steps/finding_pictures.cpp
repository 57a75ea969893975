#include "finding_pictures.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "conclusion.hpp"
#include "finding_title.hpp"
#include "stored/story_steps.hpp"
#include "story.hpp"
#include "telling_messages.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

using DrawnKind = PictureRow::Kind;

constexpr std::size_t most_earlier_steps = 500;

// n2 stands before n10, and the clients stand last.
void add_lifelines(StepPicture& picture, std::set<std::string> nodes) {
  constexpr std::size_t most_with_idle_nodes = 5;
  std::set<std::string> drawn;
  for (const PictureStep& step : picture.steps) {
    for (const PictureRow& row : step.rows) drawn.insert(row.nodes.begin(), row.nodes.end());
  }
  drawn.erase("");
  if (drawn.empty()) return;
  nodes.erase("");
  nodes.insert(drawn.begin(), drawn.end());
  // In a large cluster, lifelines on which nothing happens would take the width that the labels need.
  const std::set<std::string>& shown = nodes.size() <= most_with_idle_nodes ? nodes : drawn;
  picture.nodes.assign(shown.begin(), shown.end());
  std::ranges::stable_sort(picture.nodes, {},
                           [](const std::string& name) { return std::pair(name.starts_with("client"), name.size()); });
}

// The name of a node keeps its case.
std::string capitalised_step(std::string text) {
  for (const std::string_view word : {"the ", "client ", "it "}) {
    if (text.starts_with(word)) text.front() = static_cast<char>(text.front() - 'a' + 'A');
  }
  return text;
}

PictureRow label_of_step(const FindingAccount::Step& step, bool is_finding) {
  DrawnKind kind = DrawnKind::event;
  if (step.kind == FindingAccount::Step::Kind::leader) kind = DrawnKind::leader;
  if (step.kind == FindingAccount::Step::Kind::operation) kind = DrawnKind::operation;
  return {kind, step.nodes, outside(step.label, 80), is_finding};
}

PictureRow arrow_of_group(const MessageGroup& group) {
  const FindingAccount::Message& message = *group.last;
  DrawnKind kind = message.was_kept ? DrawnKind::held_message : DrawnKind::message;
  if (message.is_lost) kind = DrawnKind::lost_message;
  return {kind, {message.from, message.to}, group.label};
}

// Returns the number of messages that the arrows stand for.
std::size_t add_arrows(StepPicture& picture, const FindingAccount& account) {
  const std::size_t first = account.first_drawn_step();
  std::size_t drawn = 0;
  PictureStep opening;
  for (const MessageGroup& group : telling_messages(account)) {
    PictureStep& step = group.before_step == first ? opening : picture.steps.at(group.before_step - first - 1);
    step.rows.push_back(arrow_of_group(group));
    drawn += group.count;
  }
  if (!opening.rows.empty()) picture.steps.insert(picture.steps.begin(), std::move(opening));
  return drawn;
}

// Empty for a reply, which belongs to the step of its request.
std::string words_of_rule_row(const RuleViolation::Row& row) {
  const std::string sender = outside(row.from, 40);
  if (row.to.empty()) return sender + " " + outside(row.label) + (row.remark.empty() ? "" : "; " + outside(row.remark));
  if (!row.remark.empty()) return sender + " " + outside(row.remark);
  switch (row.request) {
    case RaftMessage::Kind::vote: return fmt::format("{} asks for votes in term {}", sender, row.term);
    case RaftMessage::Kind::pre_vote: return sender + " asks for pre-votes";
    case RaftMessage::Kind::append: return sender + " sends entries as leader";
    case RaftMessage::Kind::heartbeat: return sender + " sends a heartbeat as leader";
    case RaftMessage::Kind::snapshot: return sender + " sends a snapshot as leader";
    case RaftMessage::Kind::other: break;
  }
  return row.is_wrong ? sender + " breaks the rule" : "";
}

PictureStep step_of_sentence(std::string_view sentence) {
  const stored::StoryStep step = stored::story_step(sentence);
  if (step.time.empty()) return {.text = without_full_stop(outside(step.text, 600))};
  return {.text = capitalised_step(outside(step.text, 600)), .time = outside(step.time)};
}

PictureRow label_of_simulated_step(const SpaceTime::Step& step, const SpaceTime& end) {
  if (step.is_violation) return {DrawnKind::event, {step.node}, "finding", true};
  const auto span = std::ranges::find_if(
      end.spans, [&step](const SpaceTime::Span& one) { return one.node == step.node && one.from == step.time; });
  if (span == end.spans.end()) return {DrawnKind::operation, {step.node}, std::to_string(step.number)};
  return {span->state == "leader" ? DrawnKind::leader : DrawnKind::event, {step.node}, outside(span->state, 80)};
}

// The last ones that arrived after one step and up to the next.
std::vector<PictureRow> simulated_arrows(const SpaceTime& end, Instant after, const SpaceTime::Step& next) {
  std::vector<SpaceTime::Message> messages = end.messages;
  std::erase_if(messages, [&](const auto& one) { return one.arrived <= after || one.arrived > next.time; });
  std::ranges::stable_sort(messages, {}, &SpaceTime::Message::arrived);
  const std::size_t most = next.number == end.steps.back().number ? 4 : 2;
  std::vector<PictureRow> rows;
  for (const SpaceTime::Message& one : std::span(messages).last(std::min(messages.size(), most)))
    rows.push_back({one.is_lost ? DrawnKind::lost_message : DrawnKind::message, {one.from, one.to}, outside(one.text)});
  return rows;
}

}  // namespace

StepPicture picture_of_account(const FindingAccount& account, const std::string& ending) {
  if (account.steps.empty() || (account.steps.size() == 1 && account.messages.empty())) return {};
  const std::size_t first = account.first_drawn_step();
  StepPicture picture{.first_number = first + 1};
  for (std::size_t n = first - std::min(first, most_earlier_steps); n < first; ++n)
    picture.earlier.push_back(outside(account.steps[n].text, 600));
  std::set<std::string> nodes;
  for (const FindingAccount::Step& step : account.steps) nodes.insert(step.nodes.begin(), step.nodes.end());
  for (const FindingAccount::Message& message : account.messages) nodes.insert({message.from, message.to});
  for (const FindingAccount::Step& step : std::span(account.steps).subspan(first)) {
    const bool is_finding = &step == &account.steps.back();
    PictureStep& drawn = picture.steps.emplace_back();
    drawn.text = is_finding && !ending.empty() ? ending : capitalised_step(outside(step.text, 600));
    drawn.time = step.time == no_time ? "" : to_text(step.time.time_since_epoch());
    drawn.is_finding = is_finding;
    const bool has_node = std::ranges::any_of(step.nodes, [](const std::string& node) { return !node.empty(); });
    if (has_node && !step.label.empty()) drawn.rows.push_back(label_of_step(step, is_finding));
  }
  const std::size_t others = account.messages.size() - add_arrows(picture, account);
  if (others > 0)
    picture.caption = counted(others, "other recorded message is", "other recorded messages are") + " not drawn.";
  add_lifelines(picture, std::move(nodes));
  return picture;
}

StepPicture picture_of_rule(const RuleViolation& violation) {
  constexpr std::size_t most_rows = 32;
  // The wrong message is among the last.
  const auto rows = std::span(violation.rows).last(std::min(violation.rows.size(), most_rows));
  StepPicture picture;
  for (const RuleViolation::Row& row : rows) {
    std::string words = words_of_rule_row(row);
    if (words.empty() && picture.steps.empty()) words = outside(row.from, 40) + " answers " + outside(row.to, 40);
    if (!words.empty() && (picture.steps.empty() || picture.steps.back().text != words))
      picture.steps.push_back({.text = std::move(words), .is_finding = row.is_wrong});
    PictureRow drawn{DrawnKind::message, {row.from, row.to}, outside(row.label), row.is_wrong};
    if (row.to.empty()) drawn = {DrawnKind::event, {row.from}, outside(row.label), row.is_wrong};
    picture.steps.back().rows.push_back(std::move(drawn));
  }
  if (rows.size() < violation.rows.size())
    picture.caption =
        counted(violation.rows.size() - rows.size(), "earlier row is", "earlier rows are") + " not drawn.";
  std::set<std::string> nodes;
  for (const RuleViolation::Log& log : violation.logs) nodes.insert(log.node);
  add_lifelines(picture, std::move(nodes));
  return picture;
}

StepPicture picture_of_story(std::span<const std::string> story, const SpaceTime& end) {
  constexpr std::size_t most_listed = 12;
  std::size_t first = story.size() - std::min(story.size(), most_listed);
  if (!end.steps.empty() && end.steps.front().number - 1 < story.size()) first = end.steps.front().number - 1;
  StepPicture picture{.first_number = first + 1};
  for (std::size_t n = first - std::min(first, most_earlier_steps); n < first; ++n)
    picture.earlier.push_back(step_of_sentence(story[n]).text);
  for (const std::string& sentence : story.subspan(first)) picture.steps.push_back(step_of_sentence(sentence));
  const SpaceTime::Step* previous = nullptr;
  for (const SpaceTime::Step& step : end.steps) {
    if (step.number <= first || step.number > story.size()) continue;
    PictureStep& drawn = picture.steps[step.number - first - 1];
    drawn.is_finding = step.is_violation;
    const bool repeats_label = previous != nullptr && previous->node == step.node && previous->time == step.time;
    if (!step.node.empty() && (step.is_violation || !repeats_label))
      drawn.rows.push_back(label_of_simulated_step(step, end));
    // A partition is a step of no node in particular.
    const std::string subject(stored::story_step(story[step.number - 1]).cut_off);
    if (step.node.empty() && std::ranges::count(end.nodes, subject) > 0)
      drawn.rows.push_back({DrawnKind::event, {subject}, "links cut"});
    if (previous != nullptr) {
      for (PictureRow& row : simulated_arrows(end, previous->time, step))
        picture.steps[previous->number - first - 1].rows.push_back(std::move(row));
    }
    previous = &step;
  }
  if (previous == nullptr) return picture;
  PictureStep opening{.text = "", .rows = simulated_arrows(end, no_time, end.steps.front())};
  if (!opening.rows.empty()) picture.steps.insert(picture.steps.begin(), std::move(opening));
  if (!end.messages.empty()) picture.caption = "Only the last messages before each step are drawn.";
  add_lifelines(picture, {end.nodes.begin(), end.nodes.end()});
  return picture;
}

StepPicture picture_of_run(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const std::vector<Finding>& found = conclusion.findings;
  const std::vector<FindingAccount::Step>& steps = input.account.steps;
  if (steps.empty()) return picture_of_story(input.story, input.space_time);
  const bool repeats_sentence = !found.empty() && without_full_stop(found.front().sentence) == steps.back().text;
  return picture_of_account(input.account,
                            repeats_sentence ? finding_title(found.front().detector, found.front().cause) : "");
}

std::vector<std::pair<std::string, StepPicture>> pictures_of_findings(const Conclusion& conclusion) {
  std::vector<std::pair<std::string, StepPicture>> pictures;
  for (const Finding& finding : conclusion.findings) {
    if (finding.violation) {
      pictures.emplace_back(finding.cause, picture_of_rule(*finding.violation));
    } else if (pictures.empty()) {
      pictures.emplace_back(finding.cause, picture_of_run(conclusion));
    }
  }
  return pictures;
}

}  // namespace faultline::reports
