#include "repeated_line.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "history/notes/node_cause.hpp"
#include "supervision/log_scanner.hpp"

namespace faultline::live {
namespace {

struct Repetition {
  RepeatedLine seen;
  std::string pattern;
  std::tuple<bool, bool, bool> rank;
};

// The lines by their template, without the frames and rules of stack traces.
std::map<std::string, RepeatedLine> count_templates(std::string_view text, const std::vector<std::string>& names,
                                                    const std::function<bool()>& is_stopping) {
  std::map<std::string, RepeatedLine> counted;
  if (is_stopping && is_stopping()) return counted;
  for (std::string& line : plain_lines(text)) {
    if (is_stopping && is_stopping()) break;
    if (line.starts_with("  ") || line.starts_with("Traceback ") || line.starts_with("----")) continue;
    RepeatedLine& same = counted[message_template(line, names)];
    same.line = std::move(line);
    ++same.count;
  }
  return counted;
}

}  // namespace

std::optional<RepeatedLine> find_repeated_line(const std::vector<StallLog>& logs,
                                               const std::vector<std::string>& absent,
                                               const std::function<bool()>& is_stopping) {
  constexpr std::size_t least_count = 3;
  std::vector<std::string> names;
  for (const StallLog& log : logs) names.push_back(log.node);
  std::set<std::string> routine, of_sound_nodes, of_stuck_nodes;
  for (const StallLog& log : logs) {
    for (const auto& entry : count_templates(log.healthy, names, is_stopping)) routine.insert(entry.first);
  }
  std::vector<Repetition> candidates;
  for (const StallLog& log : logs) {
    for (auto& [pattern, seen] : count_templates(log.recent, names, is_stopping)) {
      (log.is_stuck ? of_stuck_nodes : of_sound_nodes).insert(pattern);
      const auto is_named = [&line = seen.line](const std::string& address) { return line.find(address) != line.npos; };
      if (seen.count < least_count || std::ranges::any_of(absent, is_named)) continue;
      seen.node = log.node;
      candidates.push_back({seen, pattern, {!routine.contains(pattern), reports_trouble(seen.line), log.is_stuck}});
    }
  }
  // An access log says nothing about a stall.
  std::erase_if(candidates, [&](const Repetition& one) {
    const bool is_ordinary = routine.contains(one.pattern) || of_stuck_nodes.contains(one.pattern);
    return is_ordinary && of_sound_nodes.contains(one.pattern) && !reports_trouble(one.seen.line);
  });
  if (candidates.empty() || (is_stopping && is_stopping())) return std::nullopt;
  const Repetition best =
      std::ranges::max(candidates, {}, [](const Repetition& one) { return std::pair(one.rank, one.seen.count); });
  // The lines of one retry loop are about equally frequent. The alphabet chooses the same one of them in every run.
  std::erase_if(candidates, [&](const Repetition& one) {
    return one.rank != best.rank || 5 * one.seen.count < 3 * best.seen.count;
  });
  return std::ranges::min(candidates, {}, &Repetition::pattern).seen;
}

}  // namespace faultline::live
