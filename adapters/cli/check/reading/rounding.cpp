#include "rounding.hpp"

#include <faultline/client_names.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "checker/hinges.hpp"
#include "history/rewriting/copier.hpp"

namespace faultline::cli {
namespace {

// A client whose next call then overlaps its last one goes on as another process.
std::optional<History> with_later_returns(const History& history, Duration delay) {
  Copier copy(history);
  std::deque<Event> delayed;
  std::map<Process, Process> stand_ins;
  std::set<Process> busy;
  const auto complete_next = [&] {
    busy.erase(delayed.front().process);
    copy.add(std::move(delayed.front()));
    delayed.pop_front();
  };
  for (EventIndex i = 0; i < history.size(); ++i) {
    Event event = history.event(i);
    const bool is_call = event.type == EventType::invoke;
    while (is_call && !delayed.empty() && (delayed.front().time < event.time || event.time == no_time)) complete_next();
    Process& process = stand_ins.try_emplace(event.process, event.process).first->second;
    if (is_call && busy.contains(process)) process = copy.new_process();
    event.process = process;
    if (is_call) {
      copy.add(std::move(event));
      continue;
    }
    if (event.time != no_time && event.time < Instant::max() - delay) event.time += delay;
    busy.insert(process);
    delayed.push_back(std::move(event));
  }
  while (!delayed.empty()) complete_next();
  return copy.refusal() ? std::nullopt : std::optional(copy.take());
}

}  // namespace

Result<void> refuse_rounded_violation(const Loaded& loaded, const Verdict& verdict, const Settings& settings,
                                      const Limits& limits) {
  const History& history = loaded.read.history;
  const Duration rounding = loaded.layout.rounding;
  const CheckOptions options = recheck_options(settings, loaded.read.format, limits);
  if (verdict.kind != VerdictKind::invalid || rounding == Duration() || !options.consistency.empty()) return {};
  // The order of one client's operations does not depend on the clock.
  const auto is_of_one_client = [&history](const Anomaly& anomaly) {
    std::set<std::string> clients;
    for (const OperationIndex o : anomaly.core) clients.insert(client_text(history, history.invoked(o)));
    return clients.size() == 1;
  };
  const bool has_clients = std::ranges::count(loaded.read.remarks, "no-clients", &Remark::kind) == 0;
  if (has_clients && std::ranges::any_of(verdict.anomalies, is_of_one_client)) return {};
  const auto later = with_later_returns(history, rounding);
  if (!later || !is_valid_otherwise(*later, verdict.model, options)) return {};
  return Error::bad_input(
      "a violation shows only if the times are exact, but the sum of a rounded call and a rounded duration can be up "
      "to " +
          to_text(rounding + Duration(1)) + " too early",
      "record the time of each return, or record calls and durations with more digits");
}

}  // namespace faultline::cli
