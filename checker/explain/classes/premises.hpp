// What the premises of several classes share, and the words for it. *Before* and *after* are real time; an operation that
// is not known to have failed *may* take effect.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "classify.hpp"
#include "history/finding_classes.hpp"

namespace faultline::premises {

using FactList = std::vector<const Fact*>;

// a had certainly returned when b was invoked.
bool before(const Fact& a, const Fact& b);

inline bool may_take_effect(const Fact& fact, std::string_view f) {
  return fact.call.f == f && !fact.failed() && !fact.call.failed;
}
// The operations of one function that may take effect, so none that was refused; with an argument: only those with it.
FactList effects(const Facts& facts, std::string_view f);
FactList effects(const Facts& facts, std::string_view f, const Value& argument);

// Of an initial value or a result: a list, a tagged set, or nil for none.
std::vector<Value> elements_or_none(const Value& value);
bool contains(const std::vector<Value>& values, const Value& value);

// "once", "twice", "3 times"
std::string times(std::size_t count);

// With the gap between the two; `contradicted` may be null.
Naming name(const Facts& facts, ClassName name, const Fact& culprit, const Fact* contradicted, std::string sentence);

// lost-element: "Read by client 1 (line 6) does not have 1, although add 1 by client 0 (line 2) had completed before it
// began." `claim` is what the observer said, `rest` what else belongs to the premise.
// REQUIRES: the effect is before the observer.
Naming misses(const Facts& facts, const Fact& observer, const Fact& effect, std::string_view claim,
              std::string_view rest = "");

// unexpected: the observer saw the value, and nothing that could have put it there began before it had returned.
struct Adding {
  std::string_view f, past;  // "add", "added"
};
std::optional<Naming> unexpected(const Facts& facts, const Fact& observer, std::string_view claim, const Value& value,
                                 const Adding& adding);

}  // namespace faultline::premises
