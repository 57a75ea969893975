// Copier: a History made from another one, for rules that can only be applied once all of it is known. Private to
// history/.
//
// Events are handed over in their new order: as they are, changed, or new ones; what is left out is not in the copy.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

class Copier {
 public:
  // `later` is added to every time.
  explicit Copier(const History& from, Duration later = {});

  void copy(EventIndex i);
  // REQUIRES for both: the event fits the copy so far. The first one that does not is remembered as refusal().
  void add(Event event);
  [[nodiscard]] const std::optional<Error>& refusal() const { return refusal_; }
  // A process that no client has, in the original or the copy; each is one more than the one before.
  Process new_process() { return ++last_process_; }
  History take() { return std::move(to_); }

 private:
  const History& from_;
  History to_;
  Duration later_;
  std::vector<std::uint32_t> functions_;  // by id of the original: in the copy, or `none` so far
  std::vector<std::uint32_t> keys_;
  Process last_process_;
  std::optional<Error> refusal_;
};

}  // namespace faultline
