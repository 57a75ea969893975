// Relaxing: from a key's items and the choice of those kept to a problem that admits more orders.
//
// A relaxed operation loses its result and its deadline: it may have happened at any time after its invocation, or
// never. Every legal order of the items is one of the relaxed problem, so if that has none, the items have none.
// Deleting an operation is another matter: without the write of 1, a correct read of 1 looks wrong. An operation is
// left out only if no legal order needs it:
//   - relaxed observers, and everything invoked after the last kept operation has returned;
//   - relaxed changes that no kept operation can tell from nothing; which those are depends on the model (relax.cpp);
//   - removals from a container that are known to have returned an element which no kept operation inserts;
//   - what returned before `since` was invoked; certificate.hpp gives the argument, and the conditions on `since` and on
//     what is kept.
#pragma once

#include "model_view.hpp"

namespace faultline {

// Which items are kept, and from where on.
struct KeptItems {
  std::vector<bool> kept;      // by index; of no effect on items that are open anyway
  std::uint32_t since = none;  // an index, kept; or none
};

bool is_queue_or_stack(const ModelView& model);

// True for a call after which the state does not depend on what was before, and which is legal at the beginning.
// `holds_nil`: nil may be an element of the queue or stack, so a removal that returned it need not have found nothing.
bool settles(const ModelView& model, const Call& call, bool holds_nil = false);
// What `settles` wants to know.
bool may_hold_nil(const ModelView& model, const Items& items);
// True for a call that settles and is legal in every state: it can be put in front of anything.
bool is_blind(const ModelView& model, const Call& call);

// The choice with this start. It keeps what was invoked after the start had returned, and what can be put in front of it.
KeptItems starting_at(const ModelView& model, const Items& items, KeptItems choice, std::uint32_t start);

// The kept items as they are, the relaxed ones that matter as open; by invocation. REQUIRES: kept items invoked before
// `since` had returned are blind.
// After `stop`, relaxed operations may stay that are of no use.
Items relaxed(const ModelView& model, const Items& items, const KeptItems& choice, const Stop& stop = {});

}  // namespace faultline
