#include "shrink.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace faultline {

namespace {

// One search may not eat the whole budget, nor all together go on for ever: engines poll `stop` at least every 1,000 steps.
constexpr std::uint64_t max_polls_per_search = 1'000;
constexpr std::uint64_t max_polls = 20'000;
// And of histories of which nearly everything is needed: so many items may be looked at, in all searches together.
constexpr std::size_t max_items = 3'000'000;
constexpr std::size_t max_passes = 60;  // over everything, at least
// Starting points tried: the nearest ones, then ever farther ones.
constexpr std::size_t near_starts = 8;
// Of a container whose elements repeat, a relaxed operation stays as an open one. That makes a longer core harder to
// confirm, and no easier to read.
constexpr std::size_t most_halved = 40;
constexpr const char* keeps_every_change =
    "every change is kept, because the state of this model depends on all of them";

// What the operation needs the object to hold, if it is a read or a cas.
std::optional<Value> needed_value(const Call& call) {
  if ((call.f == "read" || call.f == "get") && call.result_known) return call.output;
  if (call.f == "cas" && !call.failed) return call.input.as_list()[0];
  return std::nullopt;
}

bool has_other_version(const Item& observer, const Item& write) {
  const bool are_known = observer.version != unversioned && write.version != unversioned;
  // The version of a cas is the one that it made.
  return are_known && observer.call.f != "cas" && observer.version != write.version;
}

class Shrinker {
 public:
  Shrinker(const ModelView& model, const Items& items, const Engine& engine, const Budget& budget, const Focus& focus)
      : model_(model),
        items_(items),
        engine_(engine),
        budget_(budget),
        focus_(focus),
        holds_nil_(may_hold_nil(model, items)) {}

  Core run() {
    for (const Item& item : items_)
      choice_.kept.push_back(!std::ranges::binary_search(focus_.relaxed_first, item.operation));
    const auto earliest = std::ranges::find(items_, focus_.earliest_start, &Item::operation);
    if (focus_.earliest_start != none) choice_ = starting_at(static_cast<std::uint32_t>(earliest - items_.begin()));
    if (has_too_many_changes()) {
      first_doubt_ = keeps_every_change;
      return result(/*all_tried=*/false);
    }
    choose_start();
    if (relax_repeated_elements() && kept().size() > most_halved) {
      first_doubt_ = "its elements repeat, so that only many operations together tell them apart";
      return result(/*all_tried=*/false);
    }
    halve();
    advance_start();
    show_old_values();
    drop_start();
    const bool all_tried = try_singles();
    return result(all_tried);
  }

  // The same from a few operations that are said to contradict each other; nullopt if the engine does not agree.
  std::optional<Core> run_from(const std::vector<std::uint32_t>& suspects) {
    KeptItems choice{.kept = std::vector<bool>(items_.size(), false)};
    for (const std::uint32_t i : suspects) choice.kept[i] = true;
    if (has_many_ways(choice) || !accept(std::move(choice))) return std::nullopt;
    const bool all_tried = try_singles();
    return result(all_tried);
  }

  [[nodiscard]] bool has_refuted_core() const { return accepted_.has_value(); }

 private:
  enum class Answer { accepted, legal, unknown };

  Answer ask(const KeptItems& choice) { return ask_about(items_, choice); }

  Answer ask_about(const Items& items, const KeptItems& choice) {
    if (spent()) return Answer::unknown;
    looked_at_ += items.size();
    std::uint64_t polls = 0;
    // Leaving out reads must not make a long core much harder to refute, or the verifier could not confirm it.
    const std::uint64_t limit =
        model_.keeps_changes ? 20 + items_.size() / 2 : max_polls_per_search + items_.size() / 100;
    const Budget step{.stop = [&] { return ++polls > limit || (budget_.stop && budget_.stop()); },
                      .memory_limit = budget_.memory_limit,
                      .kind_only = true};
    asked_ = relaxed(model_, items, choice, budget_.stop);
    const SearchResult found = engine_(asked_, step);
    polls_ += polls;
    if (found.kind == VerdictKind::unknown) {
      const bool stopped = budget_.stop && budget_.stop();
      return in_doubt(stopped ? "the time for shrinking ran out"
                      : found.reason == stopped_by_memory
                          ? "the search for a smaller counterexample ran out of memory"
                          : "the search for a smaller counterexample took too many steps");
    }
    return found.kind == VerdictKind::invalid ? Answer::accepted : Answer::legal;
  }

  // Says why, for the core that is left.
  bool spent() {
    if (budget_.stopped()) {
      doubt_ = "the time for shrinking ran out";
    } else if (polls_ > max_polls || looked_at_ > max_items + max_passes * items_.size()) {
      doubt_ = "the search for a smaller counterexample used up its budget";
    } else {
      return false;
    }
    return true;
  }
  Answer in_doubt(std::string_view why) {
    doubt_ = why;
    return Answer::unknown;
  }

  bool accept(KeptItems choice) {
    const bool accepted = has_context(choice) && ask(choice) == Answer::accepted;
    if (!accepted) return false;
    choice_ = std::move(choice);
    accepted_ = std::exchange(asked_, {});
    return true;
  }

  [[nodiscard]] Items current() const {
    return accepted_ ? *accepted_ : relaxed(model_, items_, choice_, budget_.stop);
  }

  // Where values repeat, a core without a start makes every earlier cas optional. They then lead from any value to any
  // other, so it is hardly ever a proof, and the search that says so tries their combinations.
  [[nodiscard]] bool has_many_ways(const KeptItems& choice) const {
    constexpr std::size_t most_repeated = 30;
    std::set<Value> targets;
    std::size_t repeated = 0;
    for (const Item& item : relaxed(model_, items_, choice, budget_.stop)) {
      const bool is_optional_cas = item.completed == none && item.call.f == "cas" && item.call.input.is_pair();
      if (is_optional_cas && !targets.insert(item.call.input.as_list()[1]).second) ++repeated;
    }
    return repeated > most_repeated;
  }

  // Whether the items have all that the context of this choice needs.
  [[nodiscard]] bool has_context(const KeptItems& choice) const {
    if (focus_.earliest_start == none) return true;
    if (choice.since != none) return items_[choice.since].operation >= focus_.earliest_start;
    std::size_t kept = 0;
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      if (!choice.kept[i] || items_[i].completed == none) continue;
      if (items_[i].call.failed || ++kept > Focus::most_without_start) return false;
    }
    return true;
  }

  [[nodiscard]] KeptItems starting_at(std::uint32_t start) const {
    return faultline::starting_at(model_, items_, choice_, start);
  }

  void choose_start() {
    // A start hides the insertions before it, so that a later removal seems to return what nobody inserted.
    if (is_queue_or_stack(model_) && items_.size() <= most_halved) return;
    std::vector<std::uint32_t> starts;
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      if (items_[i].completed != none && settles(model_, items_[i].call, holds_nil_)) starts.push_back(i);
    }
    std::sort(starts.begin(), starts.end(), [&](auto a, auto b) { return items_[a].completed > items_[b].completed; });
    for (std::size_t i = 0; i < starts.size() && !spent(); i = i < near_starts ? i + 1 : i + i / 4) {
      if (accept(starting_at(starts[i]))) return;
    }
  }

  [[nodiscard]] bool may_relax(const Item& item) const {
    if (!model_.keeps_changes) return true;
    return model_.observer({.f = item.call.f, .input = item.call.input, .output = {}, .result_known = false});
  }

  [[nodiscard]] bool has_too_many_changes() const {
    const auto changes = std::ranges::count_if(items_, [this](const Item& item) { return !may_relax(item); });
    return std::cmp_greater(changes, model_.most_changes_shrunk);
  }

  // The kept operations that may be relaxed, far from the death first.
  [[nodiscard]] std::vector<std::uint32_t> kept() const {
    std::vector<std::uint32_t> indices;
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      if (std::ranges::binary_search(focus_.relaxed_last, items_[i].operation)) continue;
      if (choice_.kept[i] && items_[i].completed != none && i != choice_.since && may_relax(items_[i]))
        indices.push_back(i);
    }
    std::sort(indices.begin(), indices.end(),
              [&](auto a, auto b) { return items_[a].completed < items_[b].completed; });
    return indices;
  }

  // A container's operations on one value vanish if they are relaxed together. False unless there are few values, which
  // repeat.
  bool relax_repeated_elements() {
    constexpr std::size_t most_values = 32;
    if (!is_queue_or_stack(model_)) return false;
    std::map<Value, std::vector<std::uint32_t>> by_element;
    const std::vector<std::uint32_t> candidates = kept();
    for (const std::uint32_t i : candidates) {
      const Call& call = items_[i].call;
      by_element[call.input.is_null() ? call.output : call.input].push_back(i);
      if (by_element.size() > most_values) return false;
    }
    if (candidates.size() <= 3 * by_element.size()) return false;
    for (const auto& [element, operations] : by_element) {
      KeptItems choice = choice_;
      for (const std::uint32_t i : operations) choice.kept[i] = false;
      accept(std::move(choice));
    }
    return true;
  }

  void halve() {
    const std::size_t first_chunk = focus_.relaxed_last.empty() ? kept().size() / 2 : kept().size();
    for (std::size_t chunk = first_chunk; chunk > 0 && !spent(); chunk /= 2) {
      const std::vector<std::uint32_t> candidates = kept();
      for (std::size_t from = 0; from < candidates.size() && !spent(); from += chunk) {
        KeptItems choice = choice_;
        for (std::size_t i = from; i < std::min(from + chunk, candidates.size()); ++i)
          choice.kept[candidates[i]] = false;
        accept(std::move(choice));
      }
    }
  }

  // Among the few left there may be a later start, which makes the former one needless.
  void advance_start() {
    if (choice_.since == none || spent()) return;
    std::vector<std::uint32_t> starts = kept();
    std::reverse(starts.begin(), starts.end());
    for (const std::uint32_t start : starts) {
      if (spent()) return;
      if (items_[start].invoked < items_[choice_.since].completed || !settles(model_, items_[start].call, holds_nil_))
        continue;
      if (accept(starting_at(start))) return;
    }
  }

  // A read of an old value is hard to believe if nobody seems to have written it. Writes that returned before the start
  // do not make anything legal, so one of each such value may be shown: that with the read's version, or else the last.
  void show_old_values() {
    if (choice_.since == none || spent()) return;
    std::set<Value> shown{model_.initial};
    for (const Item& item : current()) {
      if (is_blind(model_, item.call)) shown.insert(item.call.input);
    }
    for (const std::uint32_t reader : kept()) {
      if (spent()) return;
      const std::optional<Value> value = needed_value(items_[reader].call);
      if (!value || shown.contains(*value)) continue;
      std::uint32_t writer = none;
      for (std::uint32_t i = 0; i < items_.size(); ++i) {
        if (is_blind(model_, items_[i].call) && items_[i].call.input == *value &&
            items_[i].completed < items_[choice_.since].invoked && !has_other_version(items_[reader], items_[i])) {
          writer = i;
        }
      }
      if (writer == none) continue;
      shown.insert(*value);
      KeptItems choice = choice_;
      choice.kept[writer] = true;
      accept(std::move(choice));
    }
  }

  // Without a start the proof is easier to follow, if it still is one.
  void drop_start() {
    if (choice_.since == none || spent()) return;
    KeptItems choice = choice_;
    choice.since = none;
    if (has_context(choice) && !has_many_ways(choice)) accept(std::move(choice));
  }

  // Relaxes single operations of the small history. True if each was tried and made it legal.
  bool try_singles() {
    bool all_tried = true;
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      if (!choice_.kept[i] || items_[i].completed == none) continue;
      if (!may_relax(items_[i])) {
        if (all_tried) first_doubt_ = keeps_every_change;
        all_tried = false;
        continue;
      }
      if (spent()) {  // relaxing is work already, where much is kept
        if (all_tried) first_doubt_ = doubt_;
        return false;
      }
      const Answer answer = relax_single(i);
      if (answer == Answer::legal) continue;
      KeptItems without = choice_;
      without.kept[i] = false;
      const bool removed = answer == Answer::accepted && i != choice_.since && accept(std::move(without));
      if (removed || !all_tried) continue;
      all_tried = false;
      if (answer == Answer::accepted) doubt_ = "a core with one operation less exists, but it has no certificate";
      first_doubt_ = doubt_;
    }
    return all_tried;
  }

  Answer relax_single(std::uint32_t i) {
    const Items small = current();
    KeptItems others{.kept = std::vector<bool>(small.size(), true)};
    for (std::size_t j = 0; j < small.size(); ++j) others.kept[j] = small[j].operation != items_[i].operation;
    const Answer answer = ask_about(small, others);
    if (answer == Answer::legal || i != choice_.since) return answer;
    KeptItems without_start = choice_;  // relaxing the start brings back what was before it
    without_start.kept[i] = false;
    without_start.since = none;
    return ask(without_start);
  }

  [[nodiscard]] Core result(bool all_tried) const {
    return {.items = current(),
            .since = choice_.since == none ? none : items_[choice_.since].operation,
            .one_minimal = all_tried,
            .doubt = first_doubt_};
  }

  const ModelView& model_;
  const Items& items_;
  const Engine& engine_;
  const Budget& budget_;
  const Focus& focus_;
  const bool holds_nil_;
  KeptItems choice_;
  Items asked_;                    // the problem of the latest search
  std::optional<Items> accepted_;  // that of `choice_`, once a search has refuted it
  std::uint64_t polls_ = 0;
  std::size_t looked_at_ = 0;
  std::string doubt_;        // why the latest answer was unknown
  std::string first_doubt_;  // of the single operations
};

}  // namespace

Items cut(const Items& items, EventIndex last) {
  Items result;
  for (const Item& item : items) {
    if (item.invoked > last) break;
    if (item.completed > last && item.call.failed) continue;
    result.push_back(item);
    Item& kept = result.back();
    if (kept.completed == none || kept.completed <= last) continue;
    kept.completed = none;
    kept.call.output = {};
    kept.call.result_known = false;
  }
  return result;
}

EventIndex Core::last_completion() const {
  EventIndex last = 0;
  for (const Item& item : items) {
    if (item.completed != none) last = std::max(last, item.completed);
  }
  return last;
}

EventIndex first_failure(const ModelView& model, const Items& items, EventIndex died_at, const Engine& engine,
                         const Budget& budget) {
  // Together these prefixes are shorter than the one that is known to fail.
  for (std::size_t length = 64; 2 * length < items.size() && items[2 * length].invoked < died_at; length *= 4) {
    std::uint64_t polls = 0;
    const Budget step{.stop = [&] { return ++polls > 50 + length / 20 || budget.stopped(); },
                      .memory_limit = budget.memory_limit};
    Items prefix = cut(items, items[length].invoked);
    // Engines take no read without a result.
    std::erase_if(prefix, [&](const Item& item) { return item.completed == none && model.observer(item.call); });
    const SearchResult found = engine(prefix, step);
    if (found.kind == VerdictKind::invalid) return std::min(found.died_at, items[length].invoked);
    if (found.kind == VerdictKind::unknown) break;
  }
  return died_at;
}

Core shrink(const ModelView& model, const Items& items, const SearchResult& found, const Engine& engine,
            const Budget& budget, const Focus& focus) {
  FL_ASSERT(found.kind == VerdictKind::invalid);
  if (!found.core.empty()) {
    if (auto core = Shrinker(model, items, engine, budget, focus).run_from(found.core)) return *core;
  }
  // An engine may have died of what operations in flight were to return later (which token an acquisition will be given):
  // then the cut is legal, and the whole is not. So a cut counts only once a search has refuted it. A register's engines
  // never look ahead.
  const bool is_cut_refuted = model.name == "register" || model.name == "cas-register";
  const auto shrunk_until = [&](EventIndex last) -> std::optional<Core> {
    const Items until = cut(items, last);
    Shrinker shrinker(model, until, engine, budget, focus);
    Core core = shrinker.run();
    if (shrinker.has_refuted_core()) return core;
    const VerdictKind again = engine(core.items, {.stop = budget.stop, .memory_limit = budget.memory_limit}).kind;
    const bool stands = again == VerdictKind::invalid || (again == VerdictKind::unknown && is_cut_refuted);
    return stands ? std::optional(std::move(core)) : std::nullopt;
  };
  if (auto core = shrunk_until(found.died_at)) return *core;
  // A core that keeps every change should end as soon as those operations have returned.
  EventIndex settled = found.died_at;
  for (const Item& item : items) {
    if (item.invoked < found.died_at && item.completed != none) settled = std::max(settled, item.completed);
  }
  if (auto core = model.keeps_changes ? shrunk_until(settled) : std::nullopt) return *core;
  return Shrinker(model, items, engine, budget, focus).run();
}

}  // namespace faultline
