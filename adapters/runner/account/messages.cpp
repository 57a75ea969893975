#include "messages.hpp"

#include <faultline/formats.hpp>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <map>
#include <span>
#include <tuple>

#include "adapters/live/message_log.hpp"
#include "nemesis/fields.hpp"
#include "record/node_logs.hpp"

namespace faultline::runner {
namespace {

using DrawnMessage = FindingAccount::Message;

// Most lines are far from the finding, so their time is read without parsing them.
std::optional<Instant> time_in_line(std::string_view line, std::string_view field, const RunClock& clock) {
  const std::size_t at = line.find(field);
  if (at == std::string_view::npos) return std::nullopt;
  std::int64_t wall = 0;
  std::from_chars(line.data() + at + field.size(), line.data() + line.size(), wall);
  if (wall <= 0 || clock.began < 0) return std::nullopt;
  return Instant(Duration(wall - clock.began));
}

std::optional<DrawnMessage> message_in_line(std::string_view line, Instant ended, const RunClock& clock) {
  const auto sent = time_in_line(line, "\"sent\":", clock);
  const auto fields = parse_json(line);
  if (!sent || *sent > ended || !fields) return std::nullopt;
  const auto text = [&](std::string_view name) { return stored_fields::as_string(fields.value().get(name)); };
  return DrawnMessage{.from = text("from"),
                      .to = text("to"),
                      .sent = *sent,
                      .ended = ended,
                      .is_lost = text("fate") == "lost",
                      .was_kept = text("fate") == "kept",
                      .type = text("type"),
                      .body = text("body")};
}

void keep_if_telling(std::vector<DrawnMessage>& chosen, DrawnMessage message, const FindingAccount::Step& step,
                     std::size_t most) {
  const auto kind = [](const DrawnMessage& m) { return std::tie(m.from, m.to, m.type, m.is_lost, m.was_kept); };
  const auto rank = [&](const DrawnMessage& m) {
    const bool is_of_step = std::ranges::count(step.nodes, m.from) + std::ranges::count(step.nodes, m.to) > 0;
    return std::tuple(m.was_kept, is_of_step, m.ended);
  };
  auto rival = std::ranges::find(chosen, kind(message), kind);
  if (rival == chosen.end() && chosen.size() < most) return chosen.push_back(std::move(message));
  if (rival == chosen.end()) rival = std::ranges::min_element(chosen, {}, rank);
  if (rank(message) > rank(*rival)) *rival = std::move(message);
}

}  // namespace

std::vector<DrawnMessage> messages_around(const std::filesystem::path& run_directory, const FindingAccount& account,
                                          std::optional<std::size_t> first_step) {
  constexpr std::size_t most_messages = 48, most_before_first_step = 4;
  const auto clock = read_run_clock(run_directory);
  if (!clock || account.steps.empty()) return {};
  const auto steps = std::span(account.steps).subspan(first_step.value_or(account.first_drawn_step()));
  const Instant since = std::max(steps.front().time, Instant(std::chrono::seconds(1))) - std::chrono::seconds(1);
  std::vector<std::vector<DrawnMessage>> by_step(steps.size());
  std::map<Instant, DrawnMessage> first_lost;  // by the time of the step that it follows
  for (const char* name : live::message_files) {
    std::ifstream file(run_directory / name);
    for (std::string line; std::getline(file, line);) {
      const auto ended = time_in_line(line, "\"ended\":", *clock);
      if (!ended || *ended < since || *ended > steps.back().time) continue;
      auto message = message_in_line(line, *ended, *clock);
      if (!message) continue;
      const auto step = std::ranges::lower_bound(steps, *ended, {}, &FindingAccount::Step::time);
      if (message->is_lost && step != steps.begin() && std::ranges::count(std::prev(step)->nodes, message->from) > 0 &&
          first_lost.try_emplace(std::prev(step)->time, *message).second)
        continue;
      const bool has_only_margin = step == steps.begin() && steps.size() > 1;
      keep_if_telling(
          by_step[static_cast<std::size_t>(step - steps.begin())], std::move(*message), *step,
          has_only_margin ? most_before_first_step : most_messages / std::max<std::size_t>(steps.size(), 4));
    }
  }
  std::vector<DrawnMessage> all;
  for (auto& chosen : by_step) std::ranges::move(chosen, std::back_inserter(all));
  for (auto& [time, message] : first_lost) all.push_back(std::move(message));
  std::ranges::stable_sort(all, {}, &DrawnMessage::sent);
  return all;
}

}  // namespace faultline::runner
