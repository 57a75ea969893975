// What happened in a deterministic run, as the story of its first anomaly.
#include <fmt/format.h>
#include <faultline/client_names.hpp>
#include <faultline/story.hpp>
#include <faultline/text.hpp>

#include "run_info.hpp"

namespace faultline::runner {

std::vector<std::string> story_of_run(const History& history, const Verdict& verdict) {
  if (verdict.anomalies.empty() || verdict.anomalies[0].core.empty()) return {};
  std::vector<Moment> moments;
  Instant end{};
  for (const OperationIndex o : verdict.anomalies[0].core) {
    const Operation deed = history.operation(o);
    const Instant time = history.time(deed.is_ok() ? history.completed(o) : deed.invoked);
    end = std::max(end, time);
    moments.push_back(
        {time,
         {},
         "step",
         fmt::format("client {} {} {} {} of {}", client_text(history, deed.invoked),
                     deed.is_ok() ? "completes" : "begins", deed.f,
                     clip((deed.input.is_null() ? deed.output : deed.input).to_string(), 60), deed.key.to_string())});
  }
  std::int64_t term = 0;
  for (EventIndex event = 0; event < history.size() && history.time(event) <= end; ++event) {
    const Value &told = history.extra(event).get("raft_term"), &node = history.extra(event).get("node");
    if (told.is_integer() && node.is_string() && told.as_integer() > term &&
        std::exchange(term, told.as_integer()) != 0)
      moments.push_back({history.time(event),
                         {},
                         "elected",
                         fmt::format("{} answers in term {}: there was an election", node.as_text(), term)});
  }
  std::ranges::stable_sort(moments, {}, &Moment::time);
  Schedule faults = schedule_from_history(history, 0);
  std::erase_if(faults.decisions, [&](const Decision& decision) {
    const auto* at = std::get_if<Duration>(&decision.when);
    return at != nullptr && Instant(*at) > end;
  });
  return story(faults, moments);
}

}  // namespace faultline::runner
