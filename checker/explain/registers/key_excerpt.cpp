#include "key_excerpt.hpp"

#include <algorithm>
#include <map>

#include "register/prices/refutation.hpp"
#include "widest.hpp"

namespace faultline {

namespace {

// Chooses the operations of an excerpt. All numbers are positions in the problem.
class ExcerptChoice {
 public:
  ExcerptChoice(const RegisterProblem& problem, std::uint32_t start, EventIndex died_at)
      : all_(problem.operations),
        begin_(start == none ? 0 : all_[start].invoked),
        end_(died_at),
        chosen_(all_.size()),
        wanted_(problem.values) {
    for (const RegisterOperation& op : all_) {
      if (op.invoked > died_at) break;
      if (!op.open()) end_ = std::max(end_, op.completed);
    }
  }

  // Empty if the chains of cas are too tangled to follow.
  std::vector<std::uint32_t> run(const std::vector<std::uint32_t>& suspects) {
    choose_window();
    for (const std::uint32_t suspect : suspects) {
      choose_with_values(suspect);
      choose_change_after(all_[suspect].invoked, suspect);
    }
    choose_change_after(end_, none, /*must_begin_later=*/true);
    if (!follow_chains()) return {};
    choose_first_mentions();
    choose_earlier_changes();
    std::vector<std::uint32_t> positions;
    for (std::uint32_t i = 0; i < all_.size(); ++i) {
      if (chosen_[i]) positions.push_back(i);
    }
    return positions;
  }

 private:
  static bool stores(const RegisterOperation& op) {
    return op.kind == RegisterKind::write || op.kind == RegisterKind::cas;
  }

  void choose_with_values(std::uint32_t i) {
    const RegisterOperation& op = all_[i];
    chosen_[i] = true;
    if (op.kind != RegisterKind::write) wanted_[op.from] = true;
    if (stores(op)) wanted_[op.to] = true;
    has_failed_cas_ = has_failed_cas_ || op.kind == RegisterKind::differs;
  }

  void choose_window() {
    for (std::uint32_t i = 0; i < all_.size() && all_[i].invoked <= end_; ++i) {
      if ((all_[i].open() ? all_[i].invoked : all_[i].completed) >= begin_) choose_with_values(i);
    }
  }

  // The first change, other than `except`, that has not completed by then.
  void choose_change_after(EventIndex event, std::uint32_t except, bool must_begin_later = false) {
    for (std::uint32_t i = 0; i < all_.size(); ++i) {
      const EventIndex time = must_begin_later ? all_[i].invoked : all_[i].completed;
      if (i == except || !stores(all_[i]) || time < event) continue;
      chosen_[i] = true;
      return;
    }
  }

  // A chain mostly leads back in time, so few passes in that direction are enough.
  bool follow_chains() {
    constexpr int most_passes = 12;
    for (int pass = 0; pass < most_passes; ++pass) {
      bool has_grown = false;
      for (auto op = all_.rbegin(); op != all_.rend(); ++op) {
        if (op->kind != RegisterKind::cas || !wanted_[op->to] || wanted_[op->from]) continue;
        wanted_[op->from] = true;
        has_grown = true;
      }
      if (!has_grown) return true;
    }
    return false;
  }

  // A core uses each kind of change once per operation at most, and its own operations may be among the first.
  void choose_first_mentions() {
    std::map<registers::OpenClass, std::size_t> changes;
    std::vector<bool> is_observed(wanted_.size());
    for (std::uint32_t i = 0; i < all_.size(); ++i) {
      const RegisterOperation& op = all_[i];
      if (stores(op) && wanted_[op.to] && ++changes[registers::OpenClass::of(op)] <= 2 * Focus::most_without_start)
        chosen_[i] = true;
      const bool observes = !op.open() && (op.kind == RegisterKind::read || op.kind == RegisterKind::cas);
      if (!observes || !wanted_[op.from] || is_observed[op.from]) continue;
      is_observed[op.from] = true;
      chosen_[i] = true;
    }
  }

  void choose_earlier_changes() {
    std::vector<bool> is_written(wanted_.size()), is_swapped(wanted_.size());
    for (auto i = static_cast<std::uint32_t>(all_.size()); i-- > 0;) {
      const RegisterOperation& op = all_[i];
      if (op.invoked >= begin_ || !stores(op)) continue;
      if (op.open() && (has_failed_cas_ || wanted_[op.to])) chosen_[i] = true;
      std::vector<bool>& is_shown = op.kind == RegisterKind::write ? is_written : is_swapped;
      if (op.completed >= begin_ || !wanted_[op.to] || is_shown[op.to]) continue;
      is_shown[op.to] = true;
      chosen_[i] = true;
    }
  }

  const std::vector<RegisterOperation>& all_;
  const EventIndex begin_;
  EventIndex end_;  // By then, all operations that were in flight at the death have completed.
  std::vector<bool> chosen_;
  std::vector<bool> wanted_;  // By value.
  bool has_failed_cas_ = false;
};

// The items up to the death, from the start on, as a relaxation.
Items window_of(const ModelView& model, const KeyExcerpt& excerpt) {
  const Items items = cut(excerpt.items, excerpt.died_at);
  KeptItems choice{.kept = std::vector<bool>(items.size(), true)};
  const auto start =
      static_cast<std::uint32_t>(std::ranges::find(items, excerpt.start, &Item::operation) - items.begin());
  if (excerpt.start != none) choice = starting_at(model, items, std::move(choice), start);
  return relaxed(model, items, choice);
}

}  // namespace

std::optional<KeyExcerpt> excerpt_of(const History& history, const ModelView& model, const LongRegister& key,
                                     EventIndex died_at, const Engine& engine, const Budget& budget) {
  constexpr std::uint64_t first_width = 1'000;  // events
  const std::vector<RegisterOperation>& all = key.problem.operations;
  if (all.empty() || died_at == none) return std::nullopt;
  const auto suspects = model.name == "kv" ? std::vector<std::uint32_t>() : widest_stale_read(history, key.problem);
  for (std::uint64_t width = first_width; width < 2 * history.size(); width *= 8) {
    const auto from = static_cast<EventIndex>(died_at - std::min<std::uint64_t>(width, died_at));
    const std::uint32_t start = registers::write_before(key.problem, from);
    const std::vector<std::uint32_t> positions = ExcerptChoice(key.problem, start, died_at).run(suspects);
    const bool is_small =
        positions.size() <= all.size() / 4 && positions.size() * sizeof(Item) <= budget.memory_limit / 4;
    if (positions.empty() || !is_small) break;
    KeyExcerpt excerpt;
    excerpt.start = start == none ? none : all[start].operation;
    excerpt.died_at = died_at;
    excerpt.all_items = key.all_items;
    for (const std::uint32_t i : positions) {
      if (std::ranges::count(suspects, i) > 0)
        excerpt.suspects.push_back(static_cast<std::uint32_t>(excerpt.items.size()));
      excerpt.items.push_back(key.item(all[i].operation));
    }
    excerpt.window = window_of(model, excerpt);
    std::uint64_t polls = 0;
    const Budget step{.stop = [&] { return ++polls > 2'000 + excerpt.window.size(); },
                      .memory_limit = budget.memory_limit,
                      .kind_only = true};
    const VerdictKind kind = engine(excerpt.window, step).kind;
    if (kind == VerdictKind::invalid) return excerpt;
    if (kind == VerdictKind::unknown || start == none) break;
  }
  return std::nullopt;
}

}  // namespace faultline
