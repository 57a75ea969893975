// The fault `gate`: while it lasts, a script of the Raft suite decides the fate of each message between nodes.
#pragma once

#include "cluster/handler.hpp"
#include "gate/gate.hpp"

namespace faultline::live {

// Healed: {"gated_messages":52,"lost_messages":17}.
template <>
class Handler<action::Gate> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Gate&) : FaultHandler(cluster, fault) {}

  [[nodiscard]] Result<void> check() const override {
    if (cluster_.options.needs.gate && (!cluster_.is_set_up() || cluster_.network->gate() != nullptr)) return {};
    return Error::bad_input("fault 'gate' is available only to the tests of the Raft suite, on this machine",
                            "use `faultline suite`, or the fault 'clog'");
  }

  Result<Value> apply() override {
    cluster_.network->gate()->engage();
    return Value::map({});
  }

  Result<Value> heal() override {
    const Gate::Counters counters = cluster_.network->gate()->release();
    return Value::map({{"gated_messages", counters.passed + counters.lost}, {"lost_messages", counters.lost}});
  }
};

}  // namespace faultline::live
