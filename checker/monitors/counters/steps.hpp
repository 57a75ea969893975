// Steps: how each way that a search follows came to where it is, as a tree that all of them share. Private to checker/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include <faultline/event.hpp>

namespace faultline {

class Steps {
 public:
  // `last`: of the way, `none` at its beginning. The step that is its last one now.
  std::uint32_t add(std::uint32_t last, std::uint32_t item) {
    steps_.push_back({item, last});
    return static_cast<std::uint32_t>(steps_.size() - 1);
  }

  // Items, the first one first.
  [[nodiscard]] std::vector<std::uint32_t> until(std::uint32_t last) const {
    std::vector<std::uint32_t> items;
    for (std::uint32_t s = last; s != none; s = steps_[s].before) items.push_back(steps_[s].item);
    std::reverse(items.begin(), items.end());
    return items;
  }

  [[nodiscard]] bool is_untidy() const { return steps_.size() > tidy_at_; }
  // Forgets now and then what led nowhere. `ways` are all there are; each has a field `last`.
  template <class Way>
  void tidy(std::vector<Way>& ways) {
    if (!is_untidy()) return;
    std::vector<std::uint32_t> now(steps_.size(), none);
    for (const Way& way : ways) {
      for (std::uint32_t s = way.last; s != none && now[s] == none; s = steps_[s].before) now[s] = 0;
    }
    std::uint32_t kept = 0;
    for (std::uint32_t s = 0; s < steps_.size(); ++s) {
      if (now[s] == none) continue;
      const Step step = steps_[s];
      steps_[kept] = {step.item, step.before == none ? none : now[step.before]};
      now[s] = kept++;
    }
    steps_.resize(kept);
    for (Way& way : ways) way.last = way.last == none ? none : now[way.last];
    tidy_at_ = std::max(tidy_at_, std::size_t{2} * kept);
  }

 private:
  struct Step {
    std::uint32_t item, before;
  };
  std::vector<Step> steps_;
  std::size_t tidy_at_ = std::size_t{1} << 20;
};

using Slots = std::uint64_t;  // one bit for each change that is under way
inline constexpr std::uint32_t slots = 64;

}  // namespace faultline
