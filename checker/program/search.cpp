#include "search.hpp"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "explain/shrink.hpp"
#include "merging.hpp"
#include "search/guide.hpp"
#include "search/own_model.hpp"

namespace faultline::program {

namespace {

class ProgramSpace final : public ModelSpace<PlainModel>, public search::JsonStates {
 public:
  ProgramSpace(const PlainModel& model, const DeclaredRules& rules) : ModelSpace(model), rules_(rules) {}

  [[nodiscard]] std::string_view json(StateId id) const override { return rules_.json_of(state(id)); }

 private:
  const DeclaredRules& rules_;
};

bool is_same_item(const Item& a, const Item& b) {
  return a.invoked == b.invoked && a.completed == b.completed && a.call.f == b.call.f && a.call.input == b.call.input &&
         a.call.output == b.call.output && a.call.result_known == b.call.result_known && a.call.failed == b.call.failed;
}

}  // namespace

SpaceFactory OrderSearch::spaces() const {
  return [this](const Items&, const Budget&) { return new_space<ProgramSpace>(model_, *rules_); };
}

SearchResult OrderSearch::search_merged(const Items& items, const Budget& budget) {
  if (!items.empty() && std::ranges::equal(items, last_refuted_, is_same_item)) return last_refutation_;
  const Preview preview(*rules_, items);
  SearchResult found = search_generic(preview.needed(), spaces(), budget, GenericEngine::sparing);
  found.order = preview.among_all(std::move(found.order));
  if (found.kind == VerdictKind::invalid) {
    last_refuted_ = items;
    last_refutation_ = found;
  }
  return found;
}

// A program may refuse a step because of results that come much later, so the search can die at a completion up to which
// the history is legal. This is the first completion from there on with which it is not, as far as the budget tells.
EventIndex OrderSearch::first_refuted_completion(const Items& items, EventIndex died_at, const Budget& budget) {
  std::vector<EventIndex> ends;
  for (const Item& item : items) {
    if (item.completed != none && item.completed >= died_at) ends.push_back(item.completed);
  }
  std::ranges::sort(ends);
  std::size_t low = 0, refuted = ends.size() - 1;
  for (std::size_t stride = 1; low < refuted && !budget.stopped(); stride = std::min(2 * stride, ends.size())) {
    const std::size_t tried = low + std::min(stride - 1, (refuted - low) / 2);
    Items prefix = cut(items, ends[tried]);
    std::erase_if(prefix, [&](const Item& item) { return item.completed == none && model_.observer(item.call); });
    if (search_merged(prefix, budget).kind == VerdictKind::invalid) {
      refuted = tried;
    } else {
      low = tried + 1;
    }
  }
  return ends[refuted];
}

SearchResult OrderSearch::run(const Items& items, const Budget& budget) {
  if (!rules_->declaration().wants_preview) return search_own_model(items, spaces(), budget);
  if (auto found = in_order_of_invocation(items, spaces(), budget)) return std::move(*found);
  SearchResult found = search_merged(items, budget);
  if (found.kind == VerdictKind::valid) replay_unmerged(items, found.order, model_);
  if (found.kind == VerdictKind::invalid && !budget.kind_only)
    found.died_at = first_refuted_completion(items, found.died_at, budget);
  return found;
}

// Whether the order reaches the completion at which the search died, and leaves a state that refuses that operation.
bool OrderSearch::is_stuck(const Items& items, const SearchResult& refutation) const {
  std::vector<bool> is_placed(items.size(), false);
  for (const std::uint32_t i : refutation.order) is_placed[i] = true;
  const Item* due = nullptr;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!is_placed[i] && (due == nullptr || items[i].completed < due->completed)) due = &items[i];
  }
  if (due == nullptr || due->completed != refutation.died_at) return false;
  return !model_.step(replay_unmerged(items, refutation.order, model_), due->call);
}

BruteForceResult OrderSearch::longest_prefix(const Items& core, std::uint64_t max_steps, const Stop& stop) {
  BruteForceResult unmerged = sweep_unmerged(core, model_, max_steps, stop);
  // The verifier compares the prefix with its own if its sweep ends, which it may if this one only lacked time.
  if (unmerged.kind != VerdictKind::unknown || (stop && stop())) return unmerged;
  constexpr std::uint64_t steps_per_poll = 64;
  std::uint64_t polls = 0;
  const auto is_spent = [&] { return ++polls * steps_per_poll > max_steps || (stop && stop()); };
  SearchResult merged = search_merged(core, {.stop = is_spent});
  if (merged.kind == VerdictKind::valid) replay_unmerged(core, merged.order, model_);
  if (merged.kind == VerdictKind::invalid && !is_stuck(core, merged)) return {};
  return {.kind = merged.kind, .order = std::move(merged.order), .steps = unmerged.steps};
}

}  // namespace faultline::program
