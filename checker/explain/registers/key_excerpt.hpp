// KeyExcerpt: the few operations of a long register that an explanation needs, so that its cost does not grow with the
// key's length beyond some passes over a compact form.
//
// Its *window* is every operation from some write on, up to the completion that no order survives. If the window has no
// legal order, neither has the key (`since` in certificate.hpp). A value is *wanted* if the window or a suspect mentions
// it, or a cas leads from it to a wanted one. Of the other operations, the excerpt has:
//   - the earlier open changes to wanted values, or all if a failed cas could see them: the context of a core with a start;
//   - the first changes of each kind to a wanted value: the context of a small core without a start;
//   - what the classes of anomalies ask of a whole key: the last write and cas of each wanted value before the window, its
//     first observer, and the next change after the window and after each suspect.
//
// Leaving out operations proves nothing, so a core must begin within the window, or be small and have no failed cas.
//
// If the key has several violations, the core need not show the first.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "explain/shrink.hpp"
#include "register/register.hpp"

namespace faultline {

// Shorter keys are explained from all their items.
inline constexpr std::size_t least_excerpted = 20'000;

struct LongRegister {
  RegisterProblem problem;
  std::function<Item(OperationIndex)> item;  // REQUIRES: the problem has the operation.
  std::function<Items()> all_items;          // Empty if they do not fit into memory.
};

struct KeyExcerpt {
  Items items;
  OperationIndex start = none;  // The write at which the window begins; none if it begins with the key.
  Items window;                 // As a relaxation of the key, up to `died_at`. It has no legal order.
  EventIndex died_at = none;
  std::vector<std::uint32_t> suspects;  // The positions in `items` of the widest stale read, if there is one.
  std::function<Items()> all_items;
};

// Nullopt if no window of less than a quarter of the key is refuted in a short search.
std::optional<KeyExcerpt> excerpt_of(const History& history, const ModelView& model, const LongRegister& key,
                                     EventIndex died_at, const Engine& engine, const Budget& budget);

}  // namespace faultline
