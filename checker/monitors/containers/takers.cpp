#include "takers.hpp"

#include <algorithm>
#include <bit>

namespace faultline {

Takers::Takers(std::vector<std::uint32_t> removals, const Ranks& ranks) : removals_(std::move(removals)) {
  invoked_.reserve(removals_.size());
  for (const std::uint32_t item : removals_) invoked_.push_back(ranks.invoked[item]);
}

std::uint32_t Takers::by(Rank gap) const {
  return static_cast<std::uint32_t>(std::upper_bound(invoked_.begin(), invoked_.end(), gap) - invoked_.begin());
}

std::size_t Takers::unmet(std::span<const Loss> losses) const {
  for (std::size_t i = 0; i < losses.size() && losses[i].by != never_returns; ++i) {
    if (i >= invoked_.size() || invoked_[i] > losses[i].by) return i;
  }
  return losses.size();
}

EmptyMoments::EmptyMoments(const Takers& takers, std::vector<Lost> lost)
    : takers_(takers),
      lost_(std::move(lost)),
      width_(std::bit_ceil(takers.size() + 1)),
      sums_(2 * width_, 0),
      least_(2 * width_, 0) {
  std::sort(lost_.begin(), lost_.end(), [](const Lost& a, const Lost& b) { return a.inserted < b.inserted; });
  // Room for j takers: j, less the losses that only these are in time for.
  for (std::size_t j = 1; j <= takers.size(); ++j) sums_[width_ + j] = 1;
  for (const Lost& lost_one : lost_) {
    if (lost_one.by != never_returns) --sums_[width_ + takers_.by(lost_one.by)];
  }
  for (std::size_t node = 2 * width_; --node > 0;) {
    if (node >= width_) {
      least_[node] = sums_[node];
      continue;
    }
    sums_[node] = sums_[2 * node] + sums_[2 * node + 1];
    least_[node] = std::min(least_[2 * node], sums_[2 * node] + least_[2 * node + 1]);
  }
}

void EmptyMoments::add(std::size_t index, std::int32_t amount) {
  std::size_t node = index + width_;
  sums_[node] += amount;
  least_[node] = sums_[node];
  for (node /= 2; node > 0; node /= 2) {
    sums_[node] += amount;
    least_[node] = std::min(least_[2 * node], sums_[2 * node] + least_[2 * node + 1]);
  }
}

std::int32_t EmptyMoments::least_from(std::size_t index) const {
  std::size_t node = index + width_;
  std::int32_t before = 0, sum = sums_[node], least = least_[node];
  for (; node > 1; node /= 2) {
    if (node % 2 == 1) {
      before += sums_[node - 1];
    } else {
      least = std::min(least, sum + least_[node + 1]);
      sum += sums_[node + 1];
    }
  }
  return before + least;
}

bool EmptyMoments::possible(Rank gap) {
  const std::uint32_t takers = takers_.by(gap);
  bool changed = takers != takers_by_;
  takers_by_ = takers;
  for (; next_ < lost_.size() && lost_[next_].inserted <= gap; ++next_) {
    // From now on it counts whatever its deadline.
    add(0, -1);
    if (lost_[next_].by != never_returns) add(takers_.by(lost_[next_].by), 1);
    changed = true;
  }
  if (changed) possible_ = least_from(takers) >= 0;
  return possible_;
}

}  // namespace faultline
