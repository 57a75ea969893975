#include "subset_sums.hpp"

#include <algorithm>

namespace faultline::weak {

void SubsetSums::add(std::int64_t amount) {
  constexpr std::size_t most_ranges = 1024;
  std::vector<Range> shifted, all;
  for (const auto& [low, high] : ranges_) shifted.emplace_back(low + amount / unit_, high + amount / unit_);
  std::ranges::merge(ranges_, shifted, std::back_inserter(all));
  ranges_.clear();
  for (const Range& range : all) {
    if (ranges_.empty() || range.first > ranges_.back().second + 1) ranges_.push_back(range);
    ranges_.back().second = std::max(ranges_.back().second, range.second);
  }
  if (ranges_.size() <= most_ranges) return;
  ranges_ = {{ranges_.front().first, ranges_.back().second}};
  is_exact_ = false;
}

bool SubsetSums::may_contain(std::int64_t sum) const {
  const auto range = std::ranges::lower_bound(ranges_, sum / unit_, {}, &Range::second);
  return sum % unit_ == 0 && range != ranges_.end() && range->first <= sum / unit_;
}

}  // namespace faultline::weak
