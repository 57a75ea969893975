// Whether a history without a contradiction shows anything: could one of its answers have been a violation?
//
// A legal order exists for every history in which nothing worked: all writes refused and every read nil, or nothing but timeouts. To call
// that linearizable would be true and worthless. So a verdict is `valid` only if, on one key at least, something successful saw the object
// after something may have changed it:
//
//   1. An answer that the object could not have given at its beginning is enough by itself: it saw a change, whoever made it, perhaps a
//      write that never returned. Had the change been lost, this answer would have been another one.
//   2. An operation that asks and changes at once is enough by itself if it changed the object (a cas, an acquire, a dequeue that found
//      something, a generate): its success was the object's own statement about its state.
//   3. Otherwise it takes two: a change that succeeded, and an answer that did not come before the change began. Whatever was written may be
//      what was read, so a wrong answer was possible.
//
// What is left proves nothing: reads of the initial value while no change succeeded (an object that refuses or forgets everything answers
// the same), changes that nobody looked at, changes and reads of different keys. An operation that failed counts as an answer only where
// the rules of semantics say that it observed something (a cas that was refused because of the value).
//
// The search stops at the first key that suffices, mostly after a few operations. Only a history that shows nothing is read to its end.
#pragma once

#include <functional>
#include <string>

#include "checker/verdict_worth.hpp"
#include "models/concrete.hpp"
#include "prepare.hpp"

namespace faultline {

// What a call does to the object as it is at first.
enum class FirstStep : std::uint8_t { impossible, changes_nothing, changes };
using AtFirst = std::function<FirstStep(const Call& call)>;

// Of a Model or of AnyModel.
template <class M>
AtFirst at_first(const M& model) {
  return [model](const Call& call) {
    return with_concrete(model, [&](const auto& concrete) {
      const auto first = concrete.init();
      const auto next = concrete.step(first, call);
      if (!next) return FirstStep::impossible;
      return concrete.equal(*next, first) ? FirstStep::changes_nothing : FirstStep::changes;
    });
  };
}

// Why the history shows nothing, as a sentence that names the most frequent errors of what was missing; empty if it shows something.
// REQUIRES: the preparation is finished, and of this history.
std::string why_untested(const History& history, const Preparation& keys, const ModelRules& rules,
                         const CheckOptions& options, const AtFirst& at_first);

}  // namespace faultline
