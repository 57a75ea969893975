#include "load.hpp"

#include <faultline/nemesis.hpp>

#include <algorithm>

namespace faultline {
namespace {

struct Throttle final : Generator::Node {
  explicit Throttle(Generator its_clients) : clients(std::move(its_clients)) {}

  Step op(const Context& context) const override {
    for (const action::Load& load : in_force) {
      // A silence may last until the run's time limit, so the run must not wait for an event.
      if (load.pattern == action::Load::Pattern::silence) return Step::pending(context.now + std::chrono::seconds(1));
      if (context.now < last_invoked + load.every) return Step::pending(last_invoked + load.every);
    }
    Step step = clients.op(context);
    if (step.is_exhausted()) return step;
    Throttle next = *this;
    next.clients = std::move(*step.next);
    if (step.is_invoke()) next.last_invoked = context.now;
    step.next = make_generator<Throttle>(std::move(next));
    return step;
  }

  std::optional<Generator> update(const Context& context, const Event& event) const override {
    Throttle next = *this;
    next.clients = clients.update(context, event);
    if (event.process == nemesis_process && event.type != EventType::invoke && event.error().is_null())
      next.follow(event);
    return make_generator<Throttle>(std::move(next));
  }

  void follow(const Event& completion) {
    const auto fault = fault_of_note(completion.value);
    const auto load = fault ? load_of(fault.value()) : std::nullopt;
    if (!load || load->pattern == action::Load::Pattern::burst) return;
    if (completion.f == "start-load") return in_force.push_back(*load);
    const auto ended = std::ranges::find_if(
        in_force, [&](const action::Load& one) { return one.pattern == load->pattern && one.every == load->every; });
    if (ended != in_force.end()) in_force.erase(ended);
  }

  Generator clients;
  std::vector<action::Load> in_force;  // silences and trickles
  Instant last_invoked{};
};

}  // namespace

std::optional<action::Load> load_of(const Fault& fault) {
  if (fault.kind != "load") return std::nullopt;
  const auto asked = action::read(fault);
  return asked ? std::optional(std::get<action::Load>(asked.value())) : std::nullopt;
}

Generator under_load_faults(Generator clients) { return make_generator<Throttle>(std::move(clients)); }

}  // namespace faultline
