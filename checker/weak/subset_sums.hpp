// The sums of all subsets of some integers, as ranges. Pure.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace faultline::weak {

class SubsetSums {
 public:
  // REQUIRES: `unit` is positive and divides every amount; the amounts' magnitudes add up to less than 2^62.
  explicit SubsetSums(std::int64_t unit) : unit_(unit) {}

  void add(std::int64_t amount);
  // True for every sum; unless is_exact(), also for other numbers between the least and the greatest sum.
  [[nodiscard]] bool may_contain(std::int64_t sum) const;
  [[nodiscard]] bool is_exact() const { return is_exact_; }

 private:
  using Range = std::pair<std::int64_t, std::int64_t>;  // in units, both ends included

  std::int64_t unit_;
  std::vector<Range> ranges_{{0, 0}};  // ascending, with gaps between them
  bool is_exact_ = true;
};

}  // namespace faultline::weak
