#include "merging.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "explain/facts.hpp"
#include "proof/sweep.hpp"

namespace faultline::program {

namespace {

Error wrong_merging(const std::string& problem, const std::string& rule) {
  return Error::environment("the model program merges states wrongly: " + problem,
                            rule + R"(; without "preview" in its answer to `start`, nothing is merged)");
}

BruteForceResult sweep_merged(const Items& core, DeclaredRules& rules, const PlainModel& model, std::uint64_t max_steps,
                              const Stop& stop) {
  const Preview preview(rules, core);
  BruteForceResult found = sweep(model, preview.needed(), max_steps, stop);
  found.order = preview.among_all(std::move(found.order));
  return found;
}

}  // namespace

Preview::Preview(DeclaredRules& rules, const Items& items) : rules_(rules) {
  const std::vector<bool> is_skipped = rules.start_merging(items);
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    if (is_skipped[i]) continue;
    needed_.push_back(items[i]);
    positions_.push_back(i);
  }
}

std::vector<std::uint32_t> Preview::among_all(std::vector<std::uint32_t> positions) const {
  for (std::uint32_t& position : positions) position = positions_[position];
  return positions;
}

Error IllegalStep::error(const History& history) const {
  const EventIndex invoked = history.invoked(operation), completed = history.completed(operation);
  const std::string step = fmt::format("{} by {} ({}) {}", escape_controls(f), client(history, invoked),
                                       place(history, completed != none ? completed : invoked), refusal);
  return wrong_merging("an order that is legal on merged states is not legal on unmerged ones\n  " + step,
                       "a merged state must not allow a result that the state which it stands for does not allow");
}

PlainModel::State replay_unmerged(const Items& items, std::span<const std::uint32_t> order, const PlainModel& model) {
  PlainModel::State state = model.init();
  for (const std::uint32_t i : order) {
    const Call& call = items[i].call;
    auto next = model.step(state, call);
    if (!next)
      throw IllegalStep{
          .operation = items[i].operation, .f = std::string(call.f), .refusal = model.explain(state, call)};
    state = std::move(*next);
  }
  return state;
}

BruteForceResult sweep_unmerged(const Items& core, const PlainModel& model, std::uint64_t max_steps, const Stop& stop) {
  constexpr std::uint64_t least_steps = 4'000, steps_per_item = 2, most_steps = 100'000;
  return sweep(model, core, std::min({max_steps, most_steps, least_steps + steps_per_item * core.size()}), stop);
}

CoreSearch sweep_core(const Items& core, DeclaredRules& rules, const PlainModel& model, std::uint64_t max_steps,
                      const Stop& stop) {
  BruteForceResult unmerged = sweep_unmerged(core, model, max_steps, stop);
  if (unmerged.kind != VerdictKind::unknown) return {.found = std::move(unmerged)};
  BruteForceResult merged = sweep_merged(core, rules, model, max_steps, stop);
  if (merged.kind == VerdictKind::valid) {
    replay_unmerged(core, merged.order, model);
  } else {
    merged.order.clear();
  }
  merged.steps += unmerged.steps;
  return {.found = std::move(merged), .is_merged = true};
}

void reject_refutation() {
  throw Failure{wrong_merging(
      "its unmerged states allow an order of the operations, but its merged states allow none",
      "merge only states that no listed result tells apart, and refuse or skip only what no order needs")};
}

}  // namespace faultline::program
