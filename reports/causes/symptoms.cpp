#include "symptoms.hpp"

#include <algorithm>

#include "broken_rules.hpp"

namespace faultline::reports {
namespace {

enum class Family : std::uint8_t { solitary, wrong_data, no_service };

struct Symptom {
  Family family = Family::solitary;
  // The lowest rank leads, and then the earliest. Which of two symptoms is seen first is often chance.
  int rank = 0;
  Finding* finding = nullptr;
  bool is_of_all_nodes = false;  // A divergence names two nodes, but each other one differs from one of them too.
};

Symptom classified(Finding& finding) {
  if (finding.time == no_time) return {};
  if (finding.cause == "diverged: different digests") return {Family::wrong_data, 0, &finding, true};
  if (finding.origin == Origin::history)
    return {Family::wrong_data, finding.cause.starts_with("lost-write") ? 1 : 2, &finding};
  if (finding.cause.starts_with("stalled: ")) return {Family::no_service, 0, &finding};
  if (finding.detector == "no-failover") return {Family::no_service, 1, &finding};
  return {};
}

std::vector<Finding> with_symptoms_of_episodes(const History& history, std::vector<Finding> findings) {
  if (findings.size() < 2) return findings;
  std::vector<Instant> beginnings;
  for (const EventIndex note : history.notes()) {
    if (history.functions()[history.function(note)] == "episode") beginnings.push_back(history.time(note));
  }
  if (beginnings.empty()) return findings;
  const auto episode_of = [&](const Symptom& one) { return std::ranges::upper_bound(beginnings, one.finding->time); };
  std::vector<Symptom> symptoms;
  std::ranges::transform(findings, std::back_inserter(symptoms), classified);
  std::erase_if(symptoms, [](const Symptom& one) { return one.family == Family::solitary; });
  std::ranges::stable_sort(symptoms, {}, [](const Symptom& one) { return std::pair(one.rank, one.finding->time); });
  for (auto later = symptoms.begin(); later != symptoms.end(); ++later) {
    const std::vector<std::string>& nodes = later->finding->nodes;
    const auto leading = std::find_if(symptoms.begin(), later, [&](const Symptom& other) {
      return other.family == later->family && other.finding->symptom_of.empty() &&
             episode_of(other) == episode_of(*later) &&
             (other.is_of_all_nodes || std::ranges::find_first_of(nodes, other.finding->nodes) != nodes.end());
    });
    if (leading != later) later->finding->symptom_of = leading->finding->cause;
  }
  return findings;
}

}  // namespace

std::vector<Finding> with_symptoms_marked(const History& history, std::vector<Finding> findings) {
  findings = with_symptoms_of_episodes(history, std::move(findings));
  for (Finding& harm : findings) {
    const auto rule = std::ranges::find_if(
        findings, [&](const Finding& other) { return other.violation && explains(*other.violation, harm); });
    if (rule != findings.end() && harm.symptom_of.empty()) harm.symptom_of = rule->cause;
  }
  return findings;
}

}  // namespace faultline::reports
