// Guide: which moves the depth-first search should try last for a model of one's own. It cannot change a verdict.
//
// Many models are a list or a text that grows at one end, and that reads return whole. A state of such a model is on the
// way to a read's result if it is the beginning or the end of it. A move that leaves all such ways is unlikely.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/space.hpp>

#include "../problem.hpp"

namespace faultline::search {

// A Space derives from it if it has its states as JSON. Of any other, the guide compares the descriptions.
class JsonStates {
 public:
  virtual ~JsonStates() = default;
  [[nodiscard]] virtual std::string_view json(StateId state) const = 0;
};

class Guide {
 public:
  // The arguments must outlive it.
  Guide(const Items& items, const Space& space);

  [[nodiscard]] bool has_advice() const { return !reads_.empty(); }
  // Whether the move between these states is probably wrong. `waiting` are the observers in flight that are not placed,
  // and no item from `next` on has been invoked. REQUIRES: it has advice.
  [[nodiscard]] bool is_unlikely(StateId from, StateId to, std::span<const std::uint32_t> waiting, std::uint32_t next);
  [[nodiscard]] std::uint64_t bytes() const { return result_bytes_ + results_.capacity() * sizeof(std::string); }

 private:
  // The text holds until the next call.
  std::string_view text_of(StateId state);
  const std::string& result_of(std::uint32_t item);

  const Items& items_;
  const Space& space_;
  const JsonStates* const json_;      // It may be null.
  std::vector<std::uint32_t> reads_;  // Those that returned a list or a text.
  std::vector<std::string> results_;  // By item; empty until it is needed.
  std::uint64_t result_bytes_ = 0;
  std::string description_;
};

}  // namespace faultline::search
