#include "needed_steps.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "history/notes/fault_record.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/episode_records.hpp"
#include "nemesis/story.hpp"
#include "nemesis/unknown_request.hpp"

namespace faultline::triage {
namespace {

StepNames steps_of(const composed::EpisodeRecord& episode, const std::vector<FaultRecord>& faults, Instant until) {
  StepNames steps(episode.situations.begin(), episode.situations.end());
  for (const auto& [index, time] : episode.walk_steps) {
    if (time < until) steps.insert(name_of_step(episode.episode, index));
  }
  for (const FaultRecord& fault : faults) {
    // A walk has a partition where it examines a stall, and so none after the fix.
    if (!episode.episode.walk.empty() && (fault.kind == FaultKind::partition || fault.kind_name == "gate")) continue;
    if (fault.start.invoked_at >= episode.began && fault.start.invoked_at < until && fault.took_effect())
      steps.insert(fault.kind_name);
  }
  return steps;
}

std::string missing_in_episodes(const History& replay, std::size_t least_episodes, const StepNames& steps) {
  const std::vector<FaultRecord> faults = fault_records(replay);
  auto episodes = composed::episode_records(replay);
  std::erase_if(episodes, [](const auto& episode) { return episode.ended == no_time; });
  const auto was_cut_short = [](const auto& episode) { return !episode.why_unreached().empty(); };
  if (!episodes.empty() && std::ranges::all_of(episodes, was_cut_short)) return episodes.back().why_unreached();
  if (episodes.size() < least_episodes) return fmt::format("episode {} did not end", episodes.size() + 1);
  std::vector<std::string> fewest(steps.begin(), steps.end());
  for (const composed::EpisodeRecord& episode : episodes) {
    std::vector<std::string> lacking;
    std::ranges::set_difference(steps, steps_of(episode, faults, episode.ended), std::back_inserter(lacking));
    if (lacking.size() < fewest.size()) fewest = std::move(lacking);
  }
  return fewest.empty() ? "" : fmt::format("no episode brought about {}", fmt::join(fewest, " and "));
}

// The finding came in the last episode. Other tests have the same faults, so only its own result counts.
std::string missing_test(const History& replay, const ComposedEpisode& last) {
  std::string reason = fmt::format("the test {} did not end", last.test);
  for (const composed::EpisodeRecord& record : composed::episode_records(replay)) {
    if (record.ended == no_time || record.episode.test != last.test || record.episode.variant != last.variant) continue;
    reason = record.why_unreached();
    if (reason.empty()) break;
  }
  return reason;
}

// A short schedule needs each of its faults. A long one was not shrunk, and has some that never did anything, so there one
// fault of each kind has to be injected.
std::string missing_fault(const History& replay, const std::vector<Decision>& decisions) {
  constexpr std::size_t longest_short_schedule = 4;
  const std::vector<FaultRecord> faults = fault_records(replay);
  std::uint64_t ids_per_round = 1;
  for (const Decision& decision : decisions) ids_per_round = std::max(ids_per_round, decision.id);
  for (const Decision& decision : decisions) {
    const auto counts = [&](const FaultRecord& fault) {
      if (fault.kind_name != decision.fault.kind || !fault.was_injected()) return false;
      if (decisions.size() > longest_short_schedule) return true;
      // refused_request() decides whether the system may refuse.
      return fault.decision % ids_per_round == decision.id % ids_per_round &&
             (fault.took_effect() || fault.works_while_starting());
    };
    if (std::ranges::none_of(faults, counts))
      return fmt::format("this step never took effect: {} {}", sentence(decision.fault), sentence_when(decision));
  }
  return {};
}

std::string request_name(const FaultRecord& fault) {
  return stored_fields::as_string(fault.parameter(fault.kind == FaultKind::action ? "name" : "change"));
}

// "compact: HTTP 503". Another refusal keeps its first words, without the numbers that differ between runs.
std::string name_with_refusal(const FaultRecord& fault) {
  constexpr std::size_t status_length = std::string_view("HTTP 503").size(), longest = 60;
  std::string refusal = fault.refusal();
  if (const std::size_t status = refusal.find("HTTP "); status != std::string::npos)
    return request_name(fault) + ": " + refusal.substr(status, status_length);
  std::erase_if(refusal, [](unsigned char c) { return std::isalpha(c) == 0 && c != ' '; });
  return request_name(fault) + ": " + refusal.substr(0, longest);
}

}  // namespace

std::string name_of_step(const ComposedEpisode& walk, std::size_t index) {
  return fmt::format("step {} ({})", index + 1, walk.walk[index].substr(0, walk.walk[index].find(':')));
}

StepNames steps_before(const History& history, Instant seen) {
  auto episodes = composed::episode_records(history);
  std::erase_if(episodes, [seen](const auto& episode) { return episode.began > seen; });
  return episodes.empty() ? StepNames() : steps_of(episodes.back(), fault_records(history), seen);
}

std::string missing_step(const History& replay, const Schedule& round, const StepNames& steps) {
  if (round.episodes.empty()) return missing_fault(replay, round.decisions);
  if (!round.episodes.back().test.empty() && round.episodes.back().walk.empty())
    return missing_test(replay, round.episodes.back());
  return missing_in_episodes(replay, steps.empty() ? round.episodes.size() : 1, steps);
}

StepNames actions_refused_before(const History& history, Instant seen) {
  StepNames names;
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.kind == FaultKind::action && fault.start.invoked_at <= seen && !fault.refusal().empty())
      names.insert(name_with_refusal(fault));
  }
  return names;
}

std::string refused_request(const History& replay, const StepNames& may_refuse) {
  std::vector<FaultRecord> requests = fault_records(replay);
  std::erase_if(requests,
                [](const auto& fault) { return !fault.is_one_of({FaultKind::action, FaultKind::membership}); });
  StepNames accepted;
  for (const FaultRecord& request : requests) {
    const bool is_as_before = !request.refusal().empty() && may_refuse.contains(name_with_refusal(request));
    if (was_accepted(request) || is_as_before) accepted.insert(request_name(request));
  }
  for (const FaultRecord& request : requests) {
    const std::string name = request_name(request), refusal = clip(request.refusal(), 200);
    if (refusal.empty() || accepted.contains(name)) continue;
    if (is_unknown_request(request))
      return fmt::format("the system does not know the request {} ({}); correct it in the description", name, refusal);
    if (request.kind == FaultKind::action && !may_refuse.contains(name))
      return fmt::format(
          "the system refused the action {0} ({1}); if that is the fix, list \"{0}\" in [finding] may-refuse", name,
          refusal);
  }
  return {};
}

}  // namespace faultline::triage
