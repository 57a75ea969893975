// Elements: what went into a container and what came out of it, paired by value; shared by the monitors of stacks and priority queues.
//
// An element is an insertion and the removal that returned its value. It is *surely inside* from the completion of its insertion to the
// invocation of its removal, for ever if it was never removed: in every legal order it is there throughout these gaps.
//
// Open removals may have taken anything. Taking an element out of a legal order, together with whatever removed it, leaves the order legal.
// So they are judged by a bracket:
//   - Is there an order of the elements that are known to have been removed, and the others away? If not there was none before: invalid.
//     Open removals cannot have taken these elements, for a value that is inserted once is removed once.
//   - Each monitor names, for elements that nobody was seen to remove, a gap by which every order has lost them, if it knows one. If there
//     are not as many open removals in time (takers.hpp) there is no order: invalid.
//   - Between the two it guesses which of them took which element: those with a deadline the earliest, then, while removals are left, the
//     others. An order for the guess is legal, however it was come by. If there is none, one element of the contradiction is taken earlier.
//     When that leads nowhere the monitor declines.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "monitors/ranks.hpp"
#include "problem.hpp"
#include "takers.hpp"

namespace faultline {

struct Element {
  std::uint32_t insertion = none;  // items
  std::uint32_t removal = none;    // none: never removed
};

// The gaps an element may be inserted and removed in: [first, end). Of one never removed: from the end of the history to `never_returns`.
struct Life {
  Rank insert_first = 0, insert_end = 0;
  Rank remove_first = 0, remove_end = 0;
};

struct Elements {
  std::vector<Element> elements;  // without those that never happened: open insertions whose value nobody saw
  std::vector<std::uint32_t> empty_removals;  // that found nothing
  std::vector<std::uint32_t> open_removals;
  std::vector<std::uint32_t> core;  // a contradiction among one value's operations, if there is one

  // nullopt: a value is inserted twice, or is nil, or a function is neither.
  static std::optional<Elements> of(const Items& items, std::string_view insert, std::string_view remove);

 private:
  void pair(const Items& items, std::uint32_t removal, std::uint32_t element);
};

Life life_of(const Element& element, const Ranks& ranks);

// Intervals of certain presence, one after the other without a gap between them, as few as possible, that cover [from, to): indices into
// `lives`. Empty if they do not cover it. `some`: those that may be used.
std::vector<std::uint32_t> covering_chain(const std::vector<Life>& lives, std::vector<std::uint32_t> some, Rank from,
                                          Rank to);

// What a monitor has found out about elements: one of the three, or nothing.
struct ElementsFinding {
  std::vector<std::uint32_t> core;      // items that contradict each other
  std::vector<std::uint32_t> elements;  // of the core
  bool lasting = false;                 // the core holds an element that was never removed
  std::optional<Layout> layout;         // a legal order
  bool stopped = false;                 // out of time
};

// These elements contradict each other, or that the removal found nothing.
ElementsFinding contradiction(const Elements& all, const std::vector<std::uint32_t>& some,
                              std::uint32_t empty_removal = none);

// The result a finding amounts to; nullopt if it is none, or a layout that does not keep to the intervals.
std::optional<SearchResult> conclude(const Items& items, const Ranks& ranks, std::string_view engine,
                                     const ElementsFinding& finding, const Budget& budget);
// As an answer for want of memory.
SearchResult too_large(std::string_view engine);
inline constexpr std::uint64_t element_bytes_per_item = 100;  // what such a monitor holds, by estimate

// The completion up to which the history is invalid already if these items contradict each other; all else may happen at any time after its
// invocation, or not. `lasting`: one of them inserted an element that nobody was seen to remove.
EventIndex death(const Items& items, const std::vector<std::uint32_t>& core, bool lasting);

// The deadlines of elements that nobody was seen to remove. Elements come in such an order that each must be gone when one that came before
// is removed, unless that happens before the later one is surely inside.
class Deadlines {
 public:
  explicit Deadlines(Rank gaps) : least_(gaps + 2, never_returns) {}

  // Removed in the first of these gaps at the earliest, in the last at the latest.
  void removed(Rank first, Rank last);
  // Surely inside from this gap on.
  [[nodiscard]] Rank of(Rank inserted) const;

 private:
  std::vector<Rank> least_;  // a Fenwick tree of the latest gaps, by the earliest, from the end
};

// Guesses which open removals took which elements.
class Guess {
 public:
  // `losses`: every element that nobody was seen to remove. REQUIRES: the takers can meet them.
  Guess(const Items& items, const Ranks& ranks, const Elements& all, const Takers& takers, std::vector<Loss> losses);

  // Has one element of the contradiction taken earlier; false if it does not know how.
  bool relieve(const ElementsFinding& finding);
  [[nodiscard]] const Elements& elements() const { return guessed_; }

 private:
  void assign();

  const Items& items_;
  const Ranks& ranks_;
  const Takers& takers_;
  Elements guessed_;
  std::vector<Loss> losses_;  // by deadline
  std::size_t attempts_;      // left; all together look at some ten million operations
};

// A container by the names of its functions, and what its monitor makes of elements. `losses`: one for each that has no removal.
struct Container {
  std::string_view engine, insert, remove;
  std::function<ElementsFinding(const Elements&, const Ranks&)> judge;
  std::function<std::vector<Loss>(const Elements&, const Ranks&)> losses;
};
// Judges by the bracket above.
std::optional<SearchResult> bracketed(const Items& items, const Container& container, const Budget& budget);

}  // namespace faultline
