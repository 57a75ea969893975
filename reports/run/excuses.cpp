// The failures of nodes that are no findings, in words. Each is shown with its fatal line, because an excuse can hide a bug.
#include <fmt/format.h>

#include <map>
#include <set>
#include <tuple>

#include "history/notes/node_cause.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct ExcusedFailure {
  std::size_t exits = 0;
  bool stayed_down = false;
  std::string line;

  [[nodiscard]] std::string what_it_did() const {
    if (exits == 0) return stayed_down ? "did not restart" : "reported an error";
    return "exited " + counted(exits, "time") + (stayed_down ? " and did not restart" : "");
  }
};

std::string fatal_line_of(const SystemEvent& event) {
  if (!event.line.empty()) return event.line;
  return event.kind == SystemEvent::Kind::asserted || event.log.empty() ? event.what : event.log.back();
}

// A node's failed restart is not listed as excused if another one of that node is a finding.
std::vector<SystemEvent> excused_events(const History& history) {
  std::set<std::vector<std::string>> blamed;
  for (const SystemEvent& event : system_events(history, SystemEvent::Kind::restart_failed)) {
    if (event.is_finding()) blamed.insert(event.nodes);
  }
  std::vector<SystemEvent> events = system_events(history);
  std::erase_if(events, [&](const SystemEvent& event) {
    return event.excuse.empty() || (event.kind == SystemEvent::Kind::restart_failed && blamed.contains(event.nodes));
  });
  return events;
}

}  // namespace

std::vector<std::string> excused_causes(const History& history) {
  std::set<std::string> causes;
  for (const SystemEvent& event : excused_events(history)) causes.insert(cause_of(event) + "; " + event.excuse);
  return {causes.begin(), causes.end()};
}

std::vector<std::string> excused_failures(const History& history) {
  constexpr std::size_t most = 20;
  // The key is the node, the excuse and the template of the line.
  std::map<std::tuple<std::string, std::string, std::string>, ExcusedFailure> failures;
  std::vector<std::string> sentences;
  // The absence of such a node is no finding, but it is not excused either: it leaves the run undecided.
  std::set<std::string> missed;
  for (const SystemEvent& event : system_events(history, SystemEvent::Kind::inconclusive))
    missed.insert(event.nodes.begin(), event.nodes.end());
  for (const SystemEvent& event : excused_events(history)) {
    if (event.kind == SystemEvent::Kind::lost_writes && sentences.empty())
      sentences.push_back(outside(event.what) + "; " + outside(event.excuse));
    if (event.nodes.empty()) continue;
    if (event.kind == SystemEvent::Kind::restart_failed && missed.contains(event.nodes.front())) continue;
    const std::string line = fatal_line_of(event);
    ExcusedFailure& failure = failures[{event.nodes.front(), event.excuse, log_template(line)}];
    failure.exits += event.kind == SystemEvent::Kind::exited ? 1 : 0;
    failure.stayed_down = failure.stayed_down || event.kind == SystemEvent::Kind::restart_failed;
    if (failure.line.empty()) failure.line = readable_line(line);
  }
  std::size_t left_out = 0;
  for (const auto& [key, failure] : failures) {
    if (sentences.size() == most) {
      ++left_out;
      continue;
    }
    const std::string line = failure.line.empty() ? "" : ": " + outside(failure.line, 250);
    sentences.push_back(fmt::format("{} {}; {}{}", outside(std::get<0>(key), 80), failure.what_it_did(),
                                    outside(std::get<1>(key)), line));
  }
  if (left_out > 0) sentences.push_back(fmt::format("and {} more, in history.jsonl", left_out));
  return sentences;
}

}  // namespace faultline::reports
