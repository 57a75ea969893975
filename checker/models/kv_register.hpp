// A key of a kv store is a register as long as nothing is appended to it and it cannot expire. The register engines
// then decide it, whatever its operations are called. Private to checker/.
#pragma once

#include <faultline/history.hpp>
#include <faultline/models.hpp>

#include "problem.hpp"

namespace faultline {

// The value that each key begins with; nullopt unless the model is a `kv` that takes "" for a missing key.
std::optional<Value> kv_initial(const AnyModel& model);
// Whether the operations of one key, or of all keys, are those of a register. REQUIRES: they are of the model `kv`.
bool kv_is_register(const Items& items);
bool kv_is_register(const History& history);
// Whether no key expires, and "" is the same as a missing key.
bool is_plain_kv(const History& history);

// As kind_of(). The rules about `kv` also hold for a store of any values, if its keys are registers in this history,
// and those about `set` for one whose elements are removed, or whose changes answer, unless its size is asked.
std::string_view kind_in(const AnyModel& model, const History& history);

}  // namespace faultline
