// What a transaction or an operation of a bank does with the values of its keys. Pure.
#pragma once

#include <map>

#include <faultline/event.hpp>
#include <faultline/workload.hpp>

namespace faultline::etcd {

using Values = std::map<Value, Value>;  // by key; null: it is not there

struct Evaluated {
  Value result;
  Values writes;
  std::string refusal;  // not empty: it is not to be done
};

// Those that it touches, each null. Bad input: it is no transaction.
Result<Values> keys_of(Objects objects, const Value& input);
// REQUIRES: keys_of() succeeded.
Evaluated evaluate(Objects objects, const Value& input, Values values);

}  // namespace faultline::etcd
