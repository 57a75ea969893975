#include "run_experience.hpp"

#include "history/base/phrases.hpp"
#include "nemesis/suite/episodes/sampler.hpp"
#include "suite_run.hpp"

namespace faultline::runner {
namespace {

using composed::Situation;

bool is_any_of(Situation situation, std::initializer_list<Situation> some) {
  return std::ranges::count(some, situation) > 0;
}

// What the description would need for the situation to be brought about and seen; empty if it has all.
std::string lack_in(const systems::Description& system, Situation situation, bool sees_file_calls) {
  using enum Situation;
  if (is_any_of(situation, {member_change, missed_member_change, abandoned_member_change}) && !system.membership)
    return "the description has no [membership]";
  if (situation == transfer_with_absentee &&
      std::ranges::count(system.actions, "transfer", &systems::Action::name) == 0)
    return "the description has no action named transfer";
  if (is_any_of(situation, {own_snapshot, write, vote, start, member_change, thin_quorum, failed_call}) &&
      !system.is_durable)
    return "the description says durable = false";
  const systems::StatusDescription status = system.node.status.value_or(systems::StatusDescription());
  if (!status.log.empty()) return {};
  if (is_any_of(situation, {new_leader, replaced_entries, deposed_while_paused, abandoned_member_change}) &&
      status.role.empty())
    return "it cannot be seen without `role` in [node] status";
  if (is_any_of(situation, {return_by_log, return_by_snapshot}) && status.applied.empty() && status.commit.empty())
    return "it cannot be seen without `applied` or `commit` in [node] status";
  if (situation == return_by_snapshot && status.snapshot.empty() && !sees_file_calls)
    return "it cannot be seen without `snapshot` in [node] status";
  return {};
}

// Nobody misses what the system does not have, or what has to be asked for.
bool applies(const RunConfig& config, Situation situation) {
  using enum Situation;
  if (situation == corruption) return config.faults.has("corruption");
  if (situation == rollover) return config.faults.recipe_space.contains("preload");
  return !config.system.description || !config.system.description->node.is_leaderless ||
         !is_any_of(situation, {new_leader, replaced_entries, deposed_while_paused, return_by_log, return_by_snapshot,
                                vote, abandoned_member_change, transfer_with_absentee});
}

std::string lack_for(const RunConfig& config, Situation situation) {
  using enum Situation;
  const RecipeSpace& space = config.faults.recipe_space;
  if (config.system.nodes == 1 && !is_any_of(situation, {own_snapshot, write, start, cluster_restart, failed_call}))
    return composed::lack_of_peers;
  const bool sees_file_calls = space.contains("call") || composed::has_word(space, "strike", "error");
  if (const auto& description = config.system.description) {
    if (std::string lack = lack_in(*description, situation, sees_file_calls); !lack.empty()) return lack;
  }
  const std::vector<std::string> needs =
      split(composed::situation_rows[static_cast<std::size_t>(situation)].needs, '=');
  return composed::has_word(space, needs[0], needs[1]) ? "" : "its faults are left out, or not available here";
}

}  // namespace

composed::Experience experience_of(const RunConfig& config, const History& history) {
  // An episode that fails also costs a new cluster. Its words become rarer, so that a shallow bug does not hide others.
  constexpr int elections_for_a_failure = 40;
  composed::Experience experience{.space = config.faults.recipe_space, .unseen_writes = config.faults.unseen_writes};
  for (const composed::EpisodeRecord& record : composed::episode_records(history)) {
    const Instant healed = history.time(last_fault_note(history));
    const bool has_failed = record.ended == no_time && healed < Instant(config.time_limit);
    const Duration took = (record.ended == no_time ? healed : record.ended) - record.began;
    experience.add(record, took + (has_failed ? elections_for_a_failure * record.election_time : Duration()));
  }
  // The workload mvcc samples its own election timeout.
  if (config.mvcc) experience.elections_ms.clear();
  for (std::size_t row = 0; row < composed::situation_rows.size() && !experience.space.empty(); ++row) {
    const auto situation = static_cast<Situation>(row);
    if (applies(config, situation)) experience.lacks[name_of(situation)] = lack_for(config, situation);
  }
  return experience;
}

}  // namespace faultline::runner
