#include "clues.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "fault_steps.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/fault_record.hpp"
#include "history/notes/node_cause.hpp"
#include "nemesis/episode_records.hpp"
#include "workloads/analyses.hpp"

namespace faultline::runner {
namespace {

using Clue = FindingAccount::Clue;

struct NewLine {
  Duration time;
  std::string node, text;

  [[nodiscard]] std::string to_string() const {
    return fmt::format("{} at {}: {}", node, to_text(time), clip(text, 300));
  }
};

// The first line of each template that some node logged from `begin` to `end`, and none before. Frames are left out.
std::vector<NewLine> new_log_lines(const std::vector<NodeLog>& logs, Instant begin, Instant end) {
  constexpr std::ptrdiff_t most_lines = 20'000;  // of each log, on either side of `begin`
  std::vector<std::string> names;
  std::ranges::transform(logs, std::back_inserter(names), &NodeLog::node);
  std::set<std::string> seen;
  std::vector<NewLine> recent;
  for (const NodeLog& log : logs) {
    const auto first = std::ranges::lower_bound(log.lines, begin.time_since_epoch(), {}, &LogLine::since);
    for (auto line = first - std::min(first - log.lines.begin(), most_lines); line != first; ++line)
      seen.insert(message_template(line->text, names));
    for (auto line = first; line != log.lines.end() && Instant(line->since) <= end && line - first < most_lines;
         ++line) {
      if (line->text.starts_with("goroutine ")) continue;
      const bool is_frame = line->text.find_first_not_of(" \t") > 0 ||
                            (line->text.ends_with(')') && line->text.find('(') < line->text.find(' '));
      if (!is_frame) recent.push_back({line->since, log.node, line->text});
    }
  }
  std::ranges::stable_sort(recent, {}, &NewLine::time);
  std::vector<NewLine> firsts;
  for (NewLine& line : recent) {
    if (seen.insert(message_template(line.text, names)).second) firsts.push_back(std::move(line));
  }
  return firsts;
}

// "java.io.IOException"; empty if the line names none.
std::string_view exception_type(std::string_view line) {
  for (const std::string_view ending : {"Exception", "Error:", "panic"}) {
    if (const std::size_t at = line.find(ending); at != line.npos) {
      const std::size_t begin = line.find_last_of(" \t=\"[(", at) + 1;
      return line.substr(begin, at + ending.size() - begin);
    }
  }
  return {};
}

// The very first exception is often only the broken connection that a fault causes.
Clue take_first_exceptions(std::vector<NewLine>& lines, std::size_t most) {
  Clue clue{"The first new exception of each type, on any node", {}};
  std::set<std::string> types;
  std::vector<NewLine> others;
  for (NewLine& line : lines) {
    const std::string_view type = exception_type(line.text);
    if (!type.empty() && types.size() < most && types.emplace(type).second) {
      clue.lines.push_back(line.to_string());
    } else {
      others.push_back(std::move(line));
    }
  }
  lines = std::move(others);
  return clue;
}

std::vector<Clue> clues_in_logs(const History& history, const std::vector<NodeLog>& logs, const Finding& finding,
                                const FindingAccount& account) {
  constexpr std::size_t most_shown = 6;
  const Instant begin =
      std::max(account.steps.front().time, last_episode_before(history, account.steps.back().time).began);
  // A stall has the time at which the wait for its end began.
  const bool is_stall = finding.detector == "stalled" || finding.is_lag();
  const Duration after = is_stall ? std::chrono::seconds(1) : Duration();
  std::vector<NewLine> lines = new_log_lines(logs, begin, account.steps.back().time + after);
  std::erase_if(lines, [&](const NewLine& line) {
    return line.text == finding.key_line || std::ranges::count(finding.stack, line.text) > 0;
  });
  std::vector<Clue> clues{take_first_exceptions(lines, most_shown)};
  const auto passed = std::ranges::count_if(composed::episode_records(history), [&](const auto& episode) {
    return episode.ended != no_time && episode.ended <= begin;
  });
  // Without an episode to compare with, every line of an ordinary election is new.
  if (passed == 0) std::erase_if(lines, [](const NewLine& line) { return !reports_trouble(line.text); });
  Clue& clue = clues.emplace_back();
  clue.title = passed == 0 ? "The last new warnings in the logs" : "The last log lines that the passing episodes lack";
  for (const NewLine& line : std::span(lines).last(std::min(lines.size(), most_shown)))
    clue.lines.push_back(line.to_string());
  return clues;
}

Clue other_symptoms(const std::vector<Finding>& findings) {
  const Finding& own = findings.front();
  const bool has_diverged = own.is_of_digests();
  Clue clue{has_diverged ? "A key that differs" : "Other symptoms of this episode", {}};
  for (const Finding& other : findings) {
    const bool shows_key = has_diverged && other.origin == Origin::history;
    if (other.symptom_of != own.cause && other.cause != own.symptom_of && !shows_key) continue;
    clue.lines.push_back((other.key.is_null() ? "" : "Key " + other.key.to_string() + ": ") + other.sentence);
  }
  if (has_diverged && clue.lines.empty()) clue.lines.emplace_back("No read of this run shows one.");
  return clue;
}

// Among many steps, these would be folded away or omitted.
Clue power_losses(const History& history, const FindingAccount& account) {
  constexpr std::size_t steps_always_shown = 12;
  if (account.steps.size() <= steps_always_shown) return {};
  Clue clue{"Power losses of the node in the finding", {}};
  const FindingAccount::Step& finding = account.steps.back();
  for (const FindingAccount::Step& step : power_loss_steps(history, finding.nodes, finding.time))
    clue.lines.push_back(fmt::format("At {}, {}.", to_text(step.time.time_since_epoch()), step.text));
  return clue;
}

// Another node's files are shown only if the node in the finding has left none.
Clue files_left(const History& history, const FindingAccount& account) {
  Clue clue{"The files after the last kill at a file call or power loss, with their sizes", {}};
  bool shows_own_files = false;
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.start.invoked_at > account.steps.back().time) break;
    if (fault.stop.invoked != none && fault.stop.invoked_at < account.steps.front().time) continue;
    const auto is_victim = [&](const std::string& node) { return fault.victims.contains(node); };
    const bool is_own = std::ranges::any_of(account.steps.back().nodes, is_victim);
    if (shows_own_files && !is_own) continue;
    for (const Value& done : {fault.start.done, fault.stop.done}) {
      if (!done.get("files_left").is_string()) continue;
      shows_own_files = is_own;
      clue.lines = {std::string(done.get("files_left").as_text())};
      if (done.get("undone").is_string())
        clue.lines.emplace_back("This power loss undid what POSIX allows, which is more than ext4 usually does.");
    }
  }
  return clue;
}

// The place of a gap tells a lost tail from a damaged old file.
Clue losses_of_nodes(const History& history) {
  constexpr std::size_t width = 40;
  Clue clue{"Acknowledged writes in each node's final reads, oldest first (× marks a loss)", {}};
  bool has_loss = false;
  for (const auto& [node, is_lost] : losses_by_node(history)) {
    std::vector<std::string> strip(std::min(width, is_lost.size()), "·");
    for (std::size_t write = 0; write < is_lost.size(); ++write) {
      if (is_lost[write]) strip[write * strip.size() / is_lost.size()] = "×";
    }
    const auto count = std::ranges::count(is_lost, true);
    has_loss = has_loss || count > 0;
    clue.lines.push_back(fmt::format("{} {} lacks {} of {}", node, join(strip, ""), count, is_lost.size()));
  }
  if (!has_loss) clue.lines.clear();
  return clue;
}

}  // namespace

std::vector<Clue> clues_for(const History& history, const std::vector<NodeLog>& logs,
                            const std::vector<Finding>& findings, const FindingAccount& account) {
  if (account.steps.size() < 2) return {};
  std::vector<Clue> clues{losses_of_nodes(history), other_symptoms(findings), power_losses(history, account),
                          files_left(history, account)};
  std::ranges::move(clues_in_logs(history, logs, findings.front(), account), std::back_inserter(clues));
  std::erase_if(clues, [](const Clue& clue) { return clue.lines.empty(); });
  return clues;
}

}  // namespace faultline::runner
