#include "rules.hpp"
#include "history/base/glob.hpp"

#include <algorithm>
#include <array>

namespace faultline::live {

bool disk_file_matches(std::string_view glob, std::string_view path) {
  if (glob.empty()) return true;
  for (;;) {
    if (glob_matches(glob, path)) return true;
    const std::size_t slash = path.find('/');
    if (slash == std::string_view::npos) return false;
    path.remove_prefix(slash + 1);
  }
}

}  // namespace faultline::live

namespace faultline::live::disk {

namespace {

std::string change_text(DiskCall call, std::string_view path) {
  return std::string(action::to_string(call)) + " " + std::string(path.empty() ? "." : path);
}

// The number of the change that the rule waits for, or 0 if changes of this file are nothing to it.
template <class Rule>
std::uint64_t awaited_change(const Rule& rule, [[maybe_unused]] std::string_view path) {
  if constexpr (requires { rule.at_any_change; }) {
    if (rule.at_any_change && disk_file_matches(rule.file, path)) return rule.nth;
  } else if constexpr (requires { rule.nth_change; }) {
    if (disk_file_matches(rule.file, path)) return rule.nth_change;
  }
  return 0;
}

}  // namespace

bool is_named_like_snapshot(std::string_view path) {
  constexpr std::array<std::string_view, 3> words{"snap", "Snap", "checkpoint"};
  return std::ranges::any_of(words, [path](std::string_view word) { return path.find(word) != path.npos; });
}

DiskSupervisor::RuleId Rules::add(DiskRule rule) {
  rules_.emplace(next_, Active{.rule = std::move(rule), .effect = {}});
  return next_++;
}

DiskRuleEffect Rules::remove(DiskSupervisor::RuleId id) {
  const DiskRuleEffect done = effect(id);
  rules_.erase(id);
  return done;
}

DiskRuleEffect Rules::effect(DiskSupervisor::RuleId id) const {
  const auto found = rules_.find(id);
  return found == rules_.end() ? DiskRuleEffect() : found->second.effect;
}

Duration Rules::delay(DiskCall call) {
  Duration sum{};
  for (auto& [id, active] : rules_) {
    const auto* slow = std::get_if<SlowRule>(&active.rule);
    if (slow == nullptr || (slow->only_syncs && call != DiskCall::fsync)) continue;
    ++active.effect.count;
    sum += slow->latency;
  }
  return sum;
}

bool Rules::slows_writes() const {
  return std::ranges::any_of(rules_, [](const auto& entry) {
    const auto* slow = std::get_if<SlowRule>(&entry.second.rule);
    return slow != nullptr && !slow->only_syncs;
  });
}

void Rules::count_change(DiskCall call, std::string_view path) {
  for (auto& [id, active] : rules_) {
    const auto* watch = std::get_if<WatchRule>(&active.rule);
    const bool awaits_snapshot = watch != nullptr && watch->is_of_new_snapshot && !active.fired;
    if (awaits_snapshot) {
      const bool may_begin = watch->at_any_change || call == DiskCall::open || call == DiskCall::mkdir;
      if (may_begin && is_named_like_snapshot(path)) active.new_snapshots.emplace(path);
      if (active.new_snapshots.empty()) continue;
    }
    const auto awaited = std::visit([path](const auto& rule) { return awaited_change(rule, path); }, active.rule);
    if (active.effect.changes >= awaited || !active.changes.add(call, path)) continue;
    constexpr std::size_t most_earlier_changes = 5;
    std::vector<std::string>& earlier = active.effect.earlier_changes;
    if (active.effect.changes++ > 0) earlier.push_back(active.effect.last_change);
    if (earlier.size() > most_earlier_changes) earlier.erase(earlier.begin());
    active.effect.last_change = change_text(call, path);
  }
}

bool Rules::Active::is_at_change(std::uint64_t nth, DiskCall call, std::string_view path) const {
  return effect.count == 0 && effect.changes == nth && effect.last_change == change_text(call, path);
}

template <class Point>
bool Rules::Active::reaches(const Point& point, DiskCall call, std::string_view path, bool after) {
  if (fired || point.after != after || !disk_file_matches(point.file, path)) return false;
  fired = point.at_any_change ? is_at_change(point.nth, call, path) : point.call == call && ++seen >= point.nth;
  if (fired) effect.count = 1;
  return fired;
}

std::function<void()> Rules::crash(DiskCall call, std::string_view path, bool after) {
  for (auto& [id, active] : rules_) {
    const auto* point = std::get_if<CrashRule>(&active.rule);
    if (point != nullptr && active.reaches(*point, call, path, after)) return point->crash;
  }
  return {};
}

const WatchRule* Rules::watch(DiskCall call, std::string_view path, bool after) {
  const WatchRule* met = nullptr;
  for (auto& [id, active] : rules_) {
    const auto* rule = std::get_if<WatchRule>(&active.rule);
    if (rule == nullptr) continue;
    if (rule->is_of_new_snapshot && !rule->at_any_change && !active.new_snapshots.contains(path)) continue;
    if (!active.reaches(*rule, call, path, after)) continue;
    rule->seen();
    met = rule;
  }
  return met;
}

int Rules::error(DiskCall call, std::string_view path) {
  const bool writes = call == DiskCall::write || call == DiskCall::allocate;
  for (auto& [id, active] : rules_) {
    const auto* rule = std::get_if<ErrorRule>(&active.rule);
    if (rule == nullptr || !disk_file_matches(rule->file, path)) continue;
    const bool is_of_kind = rule->reads ? call == DiskCall::read : writes;
    const bool fails = rule->nth_change > 0 ? active.is_at_change(rule->nth_change, call, path)
                                            : is_of_kind && rng_.chance(rule->probability);
    if (!fails) continue;
    ++active.effect.count;
    return rule->error;
  }
  return 0;
}

Rules::FailedSync Rules::sync(std::string_view path) {
  for (auto& [id, active] : rules_) {
    const auto* rule = std::get_if<SyncErrorRule>(&active.rule);
    if (rule == nullptr || active.fired || !disk_file_matches(rule->file, path) || ++active.seen < rule->nth) continue;
    active.fired = true;
    active.effect.count = 1;
    return {rule->error, rule->drops_pages, id};
  }
  return {};
}

void Rules::dropped(DiskSupervisor::RuleId rule, std::uint64_t pages) {
  if (const auto found = rules_.find(rule); found != rules_.end()) found->second.effect.pages += pages;
}

std::uint64_t Rules::take_space(std::uint64_t wanted) {
  std::uint64_t fits = wanted;
  for (auto& [id, active] : rules_) {
    auto* space = std::get_if<SpaceRule>(&active.rule);
    if (space == nullptr) continue;
    if (space->bytes < wanted) ++active.effect.count;
    fits = std::min(fits, space->bytes);
  }
  for (auto& [id, active] : rules_) {
    if (auto* space = std::get_if<SpaceRule>(&active.rule)) space->bytes -= fits;
  }
  return fits;
}

bool Rules::take_all_space(std::uint64_t wanted) {
  const std::uint64_t fits = take_space(wanted);
  if (fits < wanted) give_space(fits);
  return fits == wanted;
}

void Rules::give_space(std::uint64_t bytes) {
  for (auto& [id, active] : rules_) {
    if (auto* space = std::get_if<SpaceRule>(&active.rule)) space->bytes += bytes;
  }
}

}  // namespace faultline::live::disk
