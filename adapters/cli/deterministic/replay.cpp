// A deterministic run again, and what happened in it.
#include <fmt/format.h>
#include <faultline/client_names.hpp>
#include <faultline/story.hpp>
#include <faultline/text.hpp>

#include "commands.hpp"
#include "files.hpp"
#include "guest.hpp"
#include "options/units.hpp"

namespace faultline::cli {

int replay_exactly(Settings settings, const std::filesystem::path& recorded, Console& console) {
  const auto text = read_file(recorded / "verdict.json");
  const auto verdict = text ? parse_json(text.value()) : text.error();
  const Value before = verdict ? verdict.value().get("versions") : Value();
  bool differs = false;
  const int code =
      run_and_tell(std::move(settings), console, [&](const ReportInput& input) -> std::optional<std::string> {
        if (before.get("hash").is_null()) return "the recorded run has no hash to compare with";
        std::vector<std::string> changed;
        for (const auto& [name, now] : input.run->versions) {
          if (before.get(name) != Value(now)) changed.push_back(name);
        }
        differs = std::erase(changed, "hash") > 0;
        if (!differs) return "the same to the last byte: hash " + input.run->versions.at("hash");
        return "this is not the recorded run: " +
               (changed.empty()
                    ? "a file that it reads has changed, or a program takes random numbers from the processor"
                    : "what differs is " + join(changed, ", "));
      });
  return differs && code != 130 ? 3 : code;
}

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

}  // namespace faultline::cli
