// Memo: Lowe's cache for the WGL search (wgl.cpp). It holds configurations from which no order reaches the end.
//
// Lowe's cache keeps every configuration, and so can exhaust memory. This one is a bounded hash table in which a new
// entry replaces the one that it collides with. A forgotten dead end is explored again, which costs time but cannot
// change the verdict.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include <faultline/rng.hpp>

#include "wgl_budget.hpp"
#include "wgl_linearization.hpp"

namespace faultline::search::wgl {

template <class Mask>
class Memo {
 public:
  explicit Memo(SearchBudget& budget) : budget_(budget), table_(initial_size) {}

  [[nodiscard]] bool contains(const Configuration<Mask>& configuration) const {
    return table_[index_of(configuration)] == configuration;
  }

  void remember(const Configuration<Mask>& dead_end) {
    ++insertions_;
    if (insertions_ > table_.size() && table_.size() < largest_size && budget_.may_grow(2 * bytes())) grow();
    table_[index_of(dead_end)] = dead_end;
  }

  void clear() {
    std::fill(table_.begin(), table_.end(), Configuration<Mask>{});
    insertions_ = 0;
  }

  [[nodiscard]] std::uint64_t bytes() const { return table_.capacity() * sizeof(Configuration<Mask>); }

 private:
  static constexpr std::size_t initial_size = 1 << 10;
  static constexpr std::size_t largest_size = 1 << 20;

  [[nodiscard]] std::size_t index_of(const Configuration<Mask>& configuration) const {
    const std::uint64_t state_and_uses = std::uint64_t{configuration.state} << 32 | configuration.uses;
    const std::uint64_t hash = configuration.placed.hash() ^ mix64(state_and_uses);
    return mix64(hash + configuration.position * 0x9e3779b97f4a7c15ULL) & (table_.size() - 1);
  }

  void grow() {
    std::vector<Configuration<Mask>> old(table_.size() * 2);
    old.swap(table_);
    for (Configuration<Mask>& entry : old) {
      if (entry.position != none) table_[index_of(entry)] = std::move(entry);
    }
  }

  SearchBudget& budget_;
  std::vector<Configuration<Mask>> table_;  // Its size is a power of two. An empty entry has the position `none`.
  std::size_t insertions_ = 0;
};

}  // namespace faultline::search::wgl
