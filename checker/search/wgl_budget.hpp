// SearchBudget: the steps and the memory of one WGL search (wgl.cpp), which all its parts share.
//
// Pace must be told how much memory the whole search holds, but each part knows only its own. So the search passes a
// function that adds them up. Steps also measure an engine's turns, so counting them differently can change which
// engine decides a history.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "pace.hpp"

namespace faultline::search::wgl {

class SearchBudget {
 public:
  SearchBudget(const Budget& limits, std::function<std::uint64_t()> held_bytes)
      : pace_(limits), held_bytes_(std::move(held_bytes)) {}

  void count_step() {
    pace_.step([this] { return held_bytes_(); });
  }
  // Returns whether the search may allocate that much more. If it may not, the budget is spent.
  bool may_grow(std::uint64_t bytes) { return pace_.may_grow(held_bytes_(), bytes); }
  // A full vector doubles at its next push, so the search must end before that if there is no memory for it.
  template <class T>
  void announce_growth(const std::vector<T>& stack) {
    const bool is_full = stack.size() == stack.capacity();
    may_grow(is_full ? stack.capacity() * 2 * sizeof(T) : 0);
  }

  [[nodiscard]] bool is_spent() const { return pace_.spent(); }
  [[nodiscard]] std::uint64_t steps() const { return pace_.steps(); }
  [[nodiscard]] const Pace& pace() const { return pace_; }

 private:
  Pace pace_;
  std::function<std::uint64_t()> held_bytes_;
};

}  // namespace faultline::search::wgl
