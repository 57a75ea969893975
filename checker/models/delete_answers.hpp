// A delete that answers whether the key was there, as erase() does. Private to checker/.
//
// One that answered false is a cas from nothing to nothing. One that answered true is a write of nothing whose output is
// true: it needs some value to be there. Whatever takes it for a plain write allows more orders, so a refutation by the
// register engines holds, while their order has to be replayed.
#pragma once

#include <faultline/checker.hpp>
#include <faultline/model.hpp>

#include "history/read/rewriting/answers.hpp"

namespace faultline {

// REQUIRES: the call is one of a register or a kv store.
inline bool has_deleted_value(const Call& call) {
  return call.output.is_boolean() && call.result_known && (call.f == "write" || call.f == "put");
}

// As a delete that answered false does.
inline bool only_finds_nothing(const Call& call) {
  return call.f == "cas" && !call.failed && call.input.as_list()[0].is_null() && call.input.as_list()[1].is_null();
}

// Under Returns::previous, the number that a delete answers is a value.
inline std::optional<History> with_plain_answers(const History& history, Returns returns) {
  return with_plain_answers(history, returns == Returns::previous ? DeleteCounts::kept : DeleteCounts::rewritten);
}

inline constexpr std::string_view deleted_nothing = "answered that it had removed a value, but there is none";

}  // namespace faultline
