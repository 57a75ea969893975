// The verifier's search for a core of a register that comes with prices (certificate.hpp).
//
// A legal order uses each open operation at most once, and after its invocation. So whenever an operation returns, the
// open ones that come before it in the order cost no more than all that have been invoked. The sweep passes over the
// returns once and follows every order that obeys this limit, however often it repeats an open operation. If there is
// none, there is no legal order, whatever the prices are. Its savings, each justified by an exchange in such an order:
//   just in time  Changes are placed only when an operation returns, and only until that one is placed.
//   observers     A read or a failed cas is satisfied as soon as the value fits.
//   hidden        A write in flight is satisfied by any other write, in front of which it can stand. It may still be used.
//   twins         Of equal changes in flight, the one that returns first is used.
//   idle          An open change whose value no operation can look at could be taken out.
//   dominance     Of two configurations with the same value and cas, one can do whatever the other can if it has paid no
//                 more, has used no other writes, and has satisfied the same operations or more.
//
// It shares no code with register/, and trusts nothing but the items.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "proof/brute_force.hpp"

namespace faultline {

struct PricedCall {
  Call call;
  std::uint32_t price = 0;
};

// Invalid: the items have no legal order. Valid: the prices do not show that; `order` stays empty. Unknown: it would take
// more than `max_steps` at one return, or fifty times as many in all. Nullopt unless `kind`, which is that of kind_in(),
// and the calls are those of a register. Items by `invoked`. A change without a price is free.
std::optional<BruteForceResult> sweep_with_prices(const Items& items, std::string_view kind, const Value& initial,
                                                  const std::vector<PricedCall>& prices, std::uint64_t max_steps,
                                                  const Stop& stop = {});

}  // namespace faultline
