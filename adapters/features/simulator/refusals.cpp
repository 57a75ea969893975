// Which faults the simulator refuses, although they are well-formed.
#include <fmt/format.h>

#include <faultline/grudge.hpp>

#include <algorithm>

#include "engine.hpp"

namespace faultline::sim {

namespace {

struct Refusal {
  const Engine& engine;
  const Fault& fault;

  // A target that is still open is resolved before the fault is applied.
  [[nodiscard]] Result<void> hits_somebody() const {
    const bool is_open = !fault.parameters.get("target").is_null() || !fault.parameters.get("pairs").is_null();
    if (is_open || is_explicit(fault)) return {};
    return Error::bad_input(fmt::format("fault '{}' names no node", fault.kind), "name its nodes, or a target");
  }

  template <class Action>
  Result<void> operator()(const Action&) const {
    if (std::is_constructible_v<SimulatedAction, Action>) return hits_somebody();
    return Error::bad_input(fmt::format("fault '{}' is not available in the simulator", fault.kind), "run it live");
  }
  Result<void> operator()(const action::Partition&) const { return {}; }
  Result<void> operator()(const action::SwizzleClog& swizzle) const {
    if (std::all_of(swizzle.turns.begin(), swizzle.turns.end(), [](const auto& turn) { return turn.from <= turn.to; }))
      return {};
    return Error::bad_input("fault 'swizzle_clog': a clog ends before it begins");
  }
  Result<void> operator()(const action::Upgrade&) const {
    return Error::bad_input(
        "fault 'upgrade' is not available in the simulator: one version of the daemon is linked into it",
        "run it live with --binary and --upgrade-to, or use 'restart'");
  }
  Result<void> operator()(const action::Kill& kill) const {
    if (kill.hold == Duration()) return hits_somebody();
    return Error::bad_input("fault 'kill' with 'hold' is not available in the simulator, whose syncs always take time",
                            "remove 'hold'");
  }
  static Error any_call() {
    return Error::bad_input("the call 'any' is not available in the simulator", "name a call, or run it live");
  }
  Result<void> operator()(const action::IoError& error) const {
    return error.nth_change == 0 ? hits_somebody() : any_call();
  }
  Result<void> operator()(const action::CrashPoint& point) const {
    if (point.at_any_change) return any_call();
    if (fault.parameters.get("hold").is_null()) return hits_somebody();
    return Error::bad_input("fault 'crash_point' with 'hold' is not available in the simulator", "remove 'hold'");
  }
  Result<void> operator()(const action::SlowDisk& slow) const {
    if (slow.nth_change == 0 && !slow.snapshot_call) return hits_somebody();
    const std::string name = slow.snapshot_call ? "'snapshot_call'" : "'nth'";
    return Error::bad_input("fault 'slow_disk' with " + name + " is not available in the simulator", "remove " + name);
  }
  Result<void> operator()(const action::Gate&) const {
    return Error::bad_input("fault 'gate' is not available in the simulator", "use `faultline suite`");
  }
  Result<void> operator()(const action::Membership& membership) const {
    if (membership.once)
      return Error::bad_input("a member change cannot be requested only once in the simulator", "remove 'once'");
    if (membership.non_voter)
      return Error::bad_input("a member cannot stay without a vote in the simulator", "remove 'non_voter'");
    if (membership.promotes) return Error::bad_input("the simulator has no member without a vote", "remove 'promote'");
    if (membership.keeps_running)
      return Error::bad_input("a removed member cannot keep running in the simulator", "remove 'keeps_running'");
    if (engine.system.changes_members()) return membership.grows ? Result<void>() : hits_somebody();
    return Error::bad_input(
        "fault 'membership' is not available: this system's members cannot be changed while it runs", "remove it");
  }
  Result<void> operator()(const action::Clock& clock) const {
    if (clock.stays)
      return Error::bad_input("the simulator does not support a clock step with 'stays'", "remove 'stays'");
    const bool strobes = clock.change == action::Clock::Change::strobe;
    if ((strobes || clock.change == action::Clock::Change::jump) && clock.by == Duration::zero())
      return Error::bad_input("fault 'clock': a jump of 0 has no effect", R"(e.g. {"by":"2s"})");
    if (strobes && clock.period == Duration::zero())
      return Error::bad_input("fault 'clock': a strobe needs a period above 0", R"(e.g. {"period":"10ms"})");
    if (!clock.is_beyond_model() || engine.options.beyond_model) return hits_somebody();
    return Error::bad_input("a monotonic clock that steps back is outside the fault model",
                            "jump forward, or allow faults outside the model");
  }
};

}  // namespace

Result<SimulatedAction> Engine::accept(const Fault& fault) const {
  std::vector<NodeName> names = options.nodes;
  names.insert(names.end(), options.spares.begin(), options.spares.end());
  auto wanted = action::read(fault, names);
  if (!wanted) return wanted.error();
  if (auto possible = std::visit(Refusal{*this, fault}, wanted.value()); !possible) return possible.error();
  const auto simulated = []<class Action>(const Action& action) -> SimulatedAction {
    if constexpr (std::is_constructible_v<SimulatedAction, Action>) return action;
    FL_ASSERT(false && "Refusal lets no other fault pass");
  };
  return std::visit(simulated, wanted.value());
}

}  // namespace faultline::sim
