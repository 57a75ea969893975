#include "messages.hpp"

#include <faultline/formats.hpp>

#include <algorithm>
#include <fstream>

#include "adapters/live/message_log.hpp"
#include "history/base/parse_number.hpp"
#include "history/notes/stored_fields.hpp"
#include "record/node_logs.hpp"

namespace faultline::runner {
namespace {

using DrawnMessage = FindingAccount::Message;

// Most lines are far from the finding, so their time is read without parsing them.
std::optional<Instant> time_in_line(std::string_view line, std::string_view field, const RunClock& clock) {
  const std::size_t at = line.find(field);
  if (at == std::string_view::npos) return std::nullopt;
  const std::int64_t wall = leading_number<std::int64_t>(line.substr(at + field.size())).value_or(0);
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

}  // namespace

std::vector<DrawnMessage> messages_around(const std::filesystem::path& run_directory, const FindingAccount& account) {
  const auto clock = read_run_clock(run_directory);
  if (!clock || account.steps.empty()) return {};
  const Duration margin = account.steps.size() <= 2 ? std::chrono::seconds(1) : Duration();
  const Instant since = std::max(account.steps[account.first_drawn_step()].time, Instant(margin)) - margin;
  std::vector<DrawnMessage> messages;
  for (const char* name : live::message_files) {
    std::ifstream file(run_directory / name);
    for (std::string line; std::getline(file, line);) {
      const auto ended = time_in_line(line, "\"ended\":", *clock);
      if (!ended || *ended <= since || *ended > account.steps.back().time) continue;
      if (auto message = message_in_line(line, *ended, *clock)) messages.push_back(std::move(*message));
    }
  }
  std::ranges::stable_sort(messages, {}, &DrawnMessage::ended);
  return messages;
}

}  // namespace faultline::runner
