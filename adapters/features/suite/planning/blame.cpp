#include "blame.hpp"

#include <algorithm>

#include "broken_rules.hpp"
#include "history/finding_classes.hpp"

namespace faultline::campaign {
namespace {

using Circumstance = Incident::Circumstance;

std::size_t incidents_in(const SuiteCase& one, Circumstance circumstance) {
  return static_cast<std::size_t>(std::ranges::count(one.incidents, circumstance, &Incident::circumstance));
}

// Harm that strikes any story now and then may well recur once in a dozen plays.
bool has_failed_alone(const SuiteCase& one) {
  const bool is_once_enough = one.is_named || one.has_failed_before || suite::find_test(one.test).value()->is_general;
  const auto counts = [](const Incident& incident) {
    return incident.circumstance == Circumstance::fitting && incident.was_alone;
  };
  return std::ranges::any_of(one.incidents, counts) &&
         (is_once_enough || one.has_recurred_at_once || one.recurrences > 1);
}

bool has_harmed_control(const SuiteCase& one) {
  suite::Harms harms = suite::find_test(one.test).value()->harms;
  for (const Incident& incident : one.incidents) {
    if (incident.circumstance == Circumstance::fitting && incident.harm) harms.insert(*incident.harm);
  }
  return std::ranges::any_of(one.incidents, [&](const Incident& incident) {
    return incident.circumstance == Circumstance::control && incident.harm && harms.contains(*incident.harm);
  });
}

bool restarts_nodes(const SuiteCase& one) {
  return one.needs.basics.contains(suite::Basic::restart) || one.needs.groups.contains("upgrade");
}

bool ends_with_restart(const ComposedEpisode& episode) { return episode.restart != ComposedEpisode::Restart::absent; }

bool follows_foreign_restart(const Plays& plays) {
  return std::any_of(plays.begin(), plays.end() - 1, [&](const auto& earlier) {
    const auto& [one, episode] = earlier;
    return ends_with_restart(*episode) || (one != plays.back().first && restarts_nodes(*one));
  });
}

}  // namespace

bool was_played_alone(const Plays& plays) {
  return std::all_of(plays.begin(), plays.end() - 1, [&](const auto& earlier) {
    return earlier.first == plays.back().first && !ends_with_restart(*earlier.second);
  });
}

bool may_come_from_restart(const RuleViolation& violation, const Plays& plays, bool is_in_final_restart) {
  // Its messages show the restart, so it already belongs to a test of the storage.
  if (violation.interruption != RuleViolation::Interruption::nothing) return false;
  const SuiteCase& playing = *plays.back().first;
  if (is_in_final_restart || follows_foreign_restart(plays)) return true;
  return restarts_nodes(playing) && !is_about(playing.test, violation);
}

suite::Harm harm_of(const Finding& finding) {
  using enum suite::Harm;
  if (finding.kind == FailureKind::two_leaders) return two_leaders;
  if (finding.kind == FailureKind::lost_term) return lost_term;
  if (finding.kind == FailureKind::partial_stall || finding.is_lag()) return lag;
  const FindingClass* row = find_class(finding.detector);
  if (row != nullptr && row->family == FindingClass::Family::crash) return crash;
  return row != nullptr && row->family == FindingClass::Family::stall ? stall : wrong_data;
}

bool needs_repeat(const SuiteCase& one) {
  constexpr std::size_t most_repeats = 4, most_if_unrelated = 2;
  if (incidents_in(one, Circumstance::fitting) > 0) return !has_failed_alone(one) && one.repeats < most_repeats;
  return one.passes == 0 && incidents_in(one, Circumstance::unrelated) == 1 && one.repeats < most_if_unrelated;
}

// Harm that took several runs to recur gets as many to show in a control.
bool needs_control(const SuiteCase& one) {
  if (suite::is_basic(one.test) || incidents_in(one, Circumstance::fitting) == 0) return false;
  // A node with a low threshold takes snapshots in the control too, so a follower would stay behind there as well.
  const bool proves_snapshots = suite::find_test(one.test).value()->proves == suite::Basic::snapshots;
  if (proves_snapshots && one.main_incident().harm == suite::Harm::lag) return false;
  const std::size_t wanted = has_failed_alone(one) ? std::max<std::size_t>(one.repeats, 1) : 1;
  return one.clean_controls < wanted && one.controls < wanted + 2;
}

Blame blame_of(const SuiteCase& one) {
  if (has_harmed_control(one)) return Blame::foreign;
  if (needs_repeat(one) || needs_control(one)) return Blame::suspected;
  // A control that never reached its situation has not shown the harm either.
  const bool has_spoilt_controls = one.clean_controls == 0 && incidents_in(one, Circumstance::control) > 0;
  if (has_failed_alone(one)) return has_spoilt_controls ? Blame::unproved : Blame::own;
  if (incidents_in(one, Circumstance::fitting) > 0) return Blame::unproved;
  return incidents_in(one, Circumstance::unrelated) == 0 || one.passes > 0 ? Blame::cleared : Blame::foreign;
}

}  // namespace faultline::campaign
