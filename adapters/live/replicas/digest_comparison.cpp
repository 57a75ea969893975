#include "digest_comparison.hpp"

#include <algorithm>

#include "adapters/live/replicas/replicas.hpp"

namespace faultline::members {

DigestComparison::DigestComparison(const Names& members) {
  for (const std::string& member : members) seen_.try_emplace(member);
}

void DigestComparison::add(const std::map<std::string, NodeStatus>& round) {
  if (!goal_) {
    for (const auto& [member, status] : round) goal_ = std::max(goal_, live::position_of(status));
  }
  for (const auto& [member, status] : round) {
    if (const auto position = live::position_of(status); position && position < goal_) continue;
    Seen& seen = seen_.at(member);
    const bool is_steady = seen.last && seen.last->applied == status.applied && seen.last->digest == status.digest;
    seen.last = status;
    if (status.digest.empty()) continue;
    seen.digests.insert(status.digest);
    if (is_steady) seen.steady[status.applied] = status.digest;
  }
}

DigestComparison DigestComparison::among(const Names& members) const {
  DigestComparison some = *this;
  std::erase_if(some.seen_, [&](const auto& entry) { return std::ranges::count(members, entry.first) == 0; });
  return some;
}

DigestComparison::Names DigestComparison::behind() const {
  Names members;
  for (const auto& [member, seen] : seen_) {
    if (!seen.last) members.push_back(member);
  }
  return members;
}

DigestComparison::Names DigestComparison::without_digest() const {
  Names members;
  for (const auto& [member, seen] : seen_) {
    if (seen.last && seen.digests.empty()) members.push_back(member);
  }
  return members;
}

// Members that are linked by equal digests, the largest group first.
std::vector<DigestComparison::Names> DigestComparison::groups() const {
  std::vector<Names> groups;
  for (const auto& entry : seen_) {
    const std::set<std::string>& digests = entry.second.digests;
    if (digests.empty()) continue;
    const auto shares_digest = [&](const std::string& other) {
      return std::ranges::any_of(seen_.at(other).digests,
                                 [&](const std::string& one) { return digests.contains(one); });
    };
    Names merged;
    for (Names& group : groups) {
      if (!std::ranges::any_of(group, shares_digest)) continue;
      merged.insert(merged.end(), group.begin(), group.end());
      group.clear();
    }
    merged.push_back(entry.first);
    std::erase(groups, Names());
    groups.push_back(std::move(merged));
  }
  std::ranges::stable_sort(groups, std::greater(), [](const Names& group) { return group.size(); });
  return groups;
}

// REQUIRES: they share no digest.
std::optional<DigestComparison::Difference> DigestComparison::difference_of(const std::string& one,
                                                                            const std::string& other) const {
  const Seen &first = seen_.at(one), &second = seen_.at(other);
  const bool stand_still = first.digests.size() == 1 && second.digests.size() == 1;
  for (const auto& [index, digest] : first.steady) {
    if (!second.steady.contains(index) || !(index || stand_still)) continue;
    Difference difference{.members = {std::min(one, other), std::max(one, other)}, .index = index};
    for (const auto& [member, seen] : seen_) {
      if (seen.steady.contains(index)) difference.answers.push_back(member + ": " + seen.steady.at(index));
    }
    return difference;
  }
  return std::nullopt;
}

std::optional<DigestComparison::Difference> DigestComparison::difference() const {
  const std::vector<Names> all = groups();
  for (const Names& group : all) {
    for (const std::string& one : group) {
      for (const auto& [other, seen] : seen_) {
        auto found = std::ranges::count(group, other) == 0 ? difference_of(one, other) : std::nullopt;
        if (!found) continue;
        if (all.size() == 2 && all[0].size() > 1 && all[1].size() == 1) found->outlier = all[1].front();
        return found;
      }
    }
  }
  return std::nullopt;
}

}  // namespace faultline::members
