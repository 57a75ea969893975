#include "roles.hpp"

#include <algorithm>

#include "words.hpp"

namespace faultline::reports {
namespace {

template <class Entry>
Entry last_until(const std::vector<Entry>& entries, Instant time) {
  const auto next = std::ranges::upper_bound(entries, time, {}, &Entry::time);
  return next == entries.begin() ? Entry() : *std::prev(next);
}

}  // namespace

Instant bounded_time(const History& history, EventIndex event) {
  constexpr Duration margin = std::chrono::hours(1);
  return std::clamp(history.time(event), Instant::min() + margin, Instant::max() - margin);
}

Roles::Roles(const History& history) {
  if (!history.has_times()) return;
  std::vector<SystemEvent> samples = system_events(history, SystemEvent::Kind::status);
  std::erase_if(samples, [](const SystemEvent& sample) { return sample.nodes.empty() || sample.time == no_time; });
  std::ranges::stable_sort(samples, {}, &SystemEvent::time);
  has_terms_ = std::ranges::any_of(samples, [](const SystemEvent& sample) { return sample.status.term.has_value(); });
  std::map<std::string, const SystemEvent*> previous;
  for (const SystemEvent& sample : samples) add(sample, std::exchange(previous[sample.nodes.front()], &sample));
}

void Roles::add(const SystemEvent& sample, const SystemEvent* previous) {
  const std::string node = show_key(Value(sample.nodes.front()));
  std::vector<State>& states = states_[node];
  const State before = states.empty() ? State() : states.back();
  State now{.time = sample.time,
            .leads = sample.status.leads(),
            .follows = !sample.status.leads() && !sample.status.role.empty(),
            .term = sample.status.term.value_or(before.term),
            .start = sample.start,
            .restarted = sample.start > before.start ? sample.time : before.restarted,
            .role = outside(sample.status.role, 40)};
  const bool stays_in_office = before.leads && before.term == now.term && before.start == now.start;
  if (now.leads && !stays_in_office) {
    const std::int64_t highest = elections_.empty() ? 0 : elections_.back().highest_term;
    if (!has_terms_) now.term = highest + 1;
    elections_.push_back({sample.time, std::max(highest, now.term)});
    // A majority had stored the later term, and has elected this node all the same. Some libraries resume their old office.
    const std::int64_t committed = last_until(commits_, now.restarted).highest_term;
    if (leaders_[now.term].insert(node).second && now.term < committed && sample.wipes == 0 && sample.excuse.empty())
      forgotten_.push_back(
          {sample.time, "A node", committed, std::max(committed, last_forgotten_term(sample.time).highest_term)});
  }
  if (stays_in_office && now.leads && previous != nullptr && previous->status.commit &&
      sample.status.commit > previous->status.commit)
    commits_.push_back({sample.time, std::max(now.term, last_until(commits_, sample.time).highest_term)});
  // A candidate's term need not have reached the disk, and a node whose data was emptied starts anew.
  const auto led = leaders_.upper_bound(now.term);
  const bool forgot_a_leader = led != leaders_.end() && led->first <= before.term;
  if (forgot_a_leader && previous != nullptr && previous->wipes == sample.wipes && sample.excuse.empty()) {
    const std::int64_t highest = std::max(before.term, last_forgotten_term(sample.time).highest_term);
    forgotten_.push_back({sample.time, node, before.term, highest});
  }
  states.push_back(now);
}

std::set<std::string> Roles::nodes() const {
  std::set<std::string> names;
  for (const auto& [node, states] : states_) names.insert(node);
  return names;
}

Roles::State Roles::state(const std::string& node, Instant time) const {
  const auto found = states_.find(node);
  State known = found == states_.end() ? State() : last_until(found->second, time);
  // Without better knowledge a node is taken to follow the latest leader.
  if (known.time == no_time || (!has_terms_ && !known.leads)) known.term = last_election(time).highest_term;
  return known;
}

std::string Roles::leader(std::int64_t term, Instant time) const {
  const auto found = leaders_.find(term);
  if (found == leaders_.end()) return {};
  for (const std::string& node : found->second) {
    if (const State its = state(node, time); its.leads && its.term == term) return node;
  }
  return {};
}

bool Roles::serves_deposed_leader(const std::string& node, Instant time) const {
  const std::int64_t term = state(node, time).term, highest = last_election(time).highest_term;
  return term < highest && !leader(term, time).empty() && !leader(highest, time).empty();
}

Roles::Election Roles::last_election(Instant time) const { return last_until(elections_, time); }

Roles::ForgottenTerm Roles::last_forgotten_term(Instant time) const { return last_until(forgotten_, time); }

}  // namespace faultline::reports
