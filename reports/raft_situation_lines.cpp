#include "raft_situation_lines.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "campaign/campaign_parts.hpp"
#include "html/frame.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::string_view advice_on_unmet_situations =
    "The result says nothing about a situation that was not met. Some stores cannot produce all of them, which is no "
    "failure.";

std::uint64_t messages_in(const RaftSituationCounts& met, const RaftSituation& situation) {
  const auto found = met.find(std::string(situation.id));
  return found == met.end() ? 0 : found->second;
}

// Only the table's rows count, whatever ids a stored file has.
std::vector<RaftSituation> unmet_situations(const RaftSituationCounts& met) {
  std::vector<RaftSituation> unmet;
  std::ranges::copy_if(raft_situations, std::back_inserter(unmet),
                       [&met](const RaftSituation& situation) { return messages_in(met, situation) == 0; });
  return unmet;
}

std::size_t count_met_situations(const RaftSituationCounts& met) {
  return raft_situations.size() - unmet_situations(met).size();
}

}  // namespace

std::string raft_situations_line(const RaftSituationCounts& met, std::string_view system) {
  return fmt::format("The nodes{} met {} of {} situations that a Raft node must handle.",
                     system.empty() ? "" : " of " + outside(system), count_met_situations(met), raft_situations.size());
}

Value raft_situations_value(const RaftSituationCounts& met) {
  if (met.empty()) return {};
  std::vector<Value> rows;
  for (const RaftSituation& situation : raft_situations)
    rows.push_back(Value::map({{"id", std::string(situation.id)},
                               {"situation", std::string(situation.sentence)},
                               {"messages", static_cast<std::int64_t>(messages_in(met, situation))}}));
  return Value::map({{"met", static_cast<std::int64_t>(count_met_situations(met))},
                     {"total", std::ssize(raft_situations)},
                     {"rows", Value::list(std::move(rows))}});
}

std::string raft_situations_markdown(const RaftSituationCounts& met, std::string_view system) {
  if (met.empty()) return {};
  std::string text = "\n### Situations\n\n" + prose(raft_situations_line(met, system)) + "\n";
  const std::vector<RaftSituation> unmet = unmet_situations(met);
  if (unmet.empty()) return text;
  text += "\n<details><summary>Not met</summary>\n\n| situation | id |\n|---|---|\n";
  for (const RaftSituation& situation : unmet) text += fmt::format("| {} | `{}` |\n", situation.sentence, situation.id);
  return text + "\n</details>\n";
}

void write_raft_situations(HtmlWriter& html, const RaftSituationCounts& met, std::string_view system) {
  if (met.empty()) return;
  TextTable missed{{"not met", "id"}}, reached{{"situation", "id", "messages"}};
  for (const RaftSituation& situation : raft_situations) {
    const std::uint64_t messages = messages_in(met, situation);
    std::vector<std::string> row{std::string(situation.sentence), std::string(situation.id)};
    if (messages > 0) row.push_back(grouped(messages));
    (messages > 0 ? reached : missed).rows.push_back(std::move(row));
  }
  write_card(html, {"Situations of Raft's messages"}, [&](HtmlWriter& card) {
    card.value_element("p", {}, raft_situations_line(met, system));
    if (!missed.rows.empty()) card.element("p", {{"class", "advice"}}, advice_on_unmet_situations);
    write_text_table(card, missed);
    write_fold(card, "The situations that were met", [&reached](HtmlWriter& fold) { write_text_table(fold, reached); });
  });
}

}  // namespace faultline::reports
