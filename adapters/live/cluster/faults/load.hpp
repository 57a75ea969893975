// The fault `load`, which changes no node. The run's generator holds the clients back, and its world sends the bursts.
#pragma once

#include "cluster/handler.hpp"

namespace faultline::live {

// {"throttled":1} or {"burst_writes":100}.
template <>
class Handler<action::Load> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Load& asked)
      : FaultHandler(cluster, fault), asked_(asked) {}

  bool needs_healing() const override { return false; }

  Result<Value> apply() override {
    if (asked_.pattern != action::Load::Pattern::burst) return Value::map({{"throttled", 1}});
    const std::size_t at = aimed_at().front();
    if (node(at).state() == State::down) skip(at, node(at).why_idle());
    return applied(node(at).state() != State::down, {{"burst_writes", static_cast<std::int64_t>(asked_.writes)}});
  }

  Result<Value> heal() override { return Value::map({}); }

 private:
  action::Load asked_;
};

}  // namespace faultline::live
