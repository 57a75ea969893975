// Bans: the keys and revisions at which replies rule out one type of change. Pure.
//
// A ban is a rectangle, a range of keys by a span of revisions. They are kept in a segment tree over the keys, so that
// a watch of many keys costs no more than a logarithm.
#pragma once

#include "mvcc/log.hpp"

namespace faultline::mvcc {

class Bans {
 public:
  explicit Bans(std::size_t keys) : keys_(keys), nodes_(2 * keys) {}

  void add(KeyRange keys, Span span) {
    if (span.first > span.last) return;
    for (std::size_t low = keys_ + keys.begin, high = keys_ + keys.end; low < high; low /= 2, high /= 2) {
      if (low % 2 == 1) nodes_[low++].push_back(span);
      if (high % 2 == 1) nodes_[--high].push_back(span);
    }
  }

  // Extends each span as far as any earlier one reaches, so that a query looks at one span of each node.
  void close() {
    for (std::vector<Span>& spans : nodes_) {
      std::ranges::sort(spans, {}, &Span::first);
      for (std::size_t i = 1; i < spans.size(); ++i) spans[i].last = std::max(spans[i].last, spans[i - 1].last);
    }
  }

  // REQUIRES: close() was called after the last add().
  [[nodiscard]] bool covers(KeyId key, Revision revision) const {
    for (std::size_t node = keys_ + key; node > 0; node /= 2) {
      const auto after = std::ranges::upper_bound(nodes_[node], revision, {}, &Span::first);
      if (after != nodes_[node].begin() && std::prev(after)->last >= revision) return true;
    }
    return false;
  }

 private:
  std::size_t keys_;
  std::vector<std::vector<Span>> nodes_;
};

}  // namespace faultline::mvcc
