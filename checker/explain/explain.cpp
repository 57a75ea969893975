#include "explain.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>

#include <faultline/text.hpp>

#include "explain/classes/classify.hpp"
#include "history/difference.hpp"
#include "history/finding_classes.hpp"
#include "models/words.hpp"
#include "original.hpp"
#include "recording.hpp"
#include "registers/alternation.hpp"
#include "registers/versions.hpp"
#include "registers/widest.hpp"
#include "set_elements.hpp"

namespace faultline {

namespace {

constexpr std::uint64_t max_prefix_steps = 200'000;
constexpr std::size_t max_candidates = 8;
// A core that could not be made small in time is no evidence of a class, and looking for one takes quadratic time.
constexpr std::size_t max_classified = 1'000;

// The search for the longest prefix, and the words around it.
class Explainer {
 public:
  Explainer(const History& history, const ModelView& model, const Items& items, const Core& core, const Engine& engine,
            const Budget& budget, Stop is_overdue, const KeyExcerpt* excerpt = nullptr)
      : history_(history),
        model_(model),
        all_(items),
        unbroken_(excerpt == nullptr ? items : excerpt->window),
        core_(core),
        engine_(engine),
        budget_(budget),
        is_overdue_(std::move(is_overdue)) {}

  Anomaly run() {
    anomaly_.key = history_.key(all_.front().invoked);
    anomaly_.since = core_.since;
    anomaly_.one_minimal = core_.one_minimal;
    anomaly_.doubt = core_.doubt;
    for (const Item& item : core_.items)
      (item.completed == none ? anomaly_.context : anomaly_.core).push_back(item.operation);
    difference_ = first_difference(history_, anomaly_.core);
    find_prefix();
    if (prefix_known_) find_candidates(next());
    find_class();
    return std::move(anomaly_);
  }

  // The longest prefix may get past the read that the sentence blames, or order the writes against their versions. Then
  // the order of the other operations takes its place, up to that read.
  Anomaly with_prefix_of_sentence(Anomaly anomaly) {
    anomaly_ = std::move(anomaly);
    const auto blamed = std::ranges::find(core_.items, anomaly_.culprit, &Item::operation);
    const bool blames_read = anomaly_.is_culprit_certain && blamed != core_.items.end() && blamed->completed != none &&
                             model_.observer(blamed->call);
    if (!blames_read || anomaly_.prefix.empty() || !anomaly_.one_minimal || agrees_with_sentence())
      return std::move(anomaly_);
    const auto culprit = static_cast<std::uint32_t>(blamed - core_.items.begin());
    std::optional<Order> order = order_without(culprit);
    if (!order) return std::move(anomaly_);
    const auto is_too_late = [&](std::uint32_t i) { return core_.items[i].invoked > blamed->completed; };
    order->erase(std::ranges::find_if(*order, is_too_late), order->end());
    const auto placed = [this] {
      return std::ranges::count_if(anomaly_.prefix, [this](const PrefixStep& step) {
        return std::ranges::contains(anomaly_.core, step.operation);
      });
    };
    const auto longest = placed();
    difference_ = first_difference(history_, anomaly_.core);
    set_prefix(std::move(*order));
    anomaly_.is_prefix_longest = placed() == longest;
    find_candidates({culprit});
    return std::move(anomaly_);
  }

 private:
  void find_prefix() {
    // The search takes long for a core that there was no time to shrink.
    constexpr std::size_t most_when_late = 100;
    if (core_.items.size() > most_when_late && !model_.keeps_changes && budget_.stopped()) return;
    const BruteForceResult found = model_.search_until(core_.items, max_prefix_steps, is_overdue_);
    if (found.kind != VerdictKind::invalid) return;  // out of steps: what was found need not be the longest
    set_prefix(found.order);
  }

  void set_prefix(Order order) {
    prefix_known_ = true;
    prefix_ = std::move(order);
    states_ = model_.states(core_.items, prefix_);
    after_prefix_ = model_.after(core_.items, prefix_);
    anomaly_.prefix.clear();
    for (std::size_t i = 0; i < prefix_.size(); ++i) {
      if (const auto value = long_value_after(i + 1)) states_[i + 1] = shown(*value, difference_);
      anomaly_.prefix.push_back({.operation = core_.items[prefix_[i]].operation, .state = states_[i + 1]});
    }
  }

  // A model clips its states, and so may show two long values of a register alike.
  [[nodiscard]] std::optional<Value> long_value_after(std::size_t steps) const {
    if (difference_ == 0 || !is_register()) return std::nullopt;
    const Order order(prefix_.begin(), prefix_.begin() + static_cast<std::ptrdiff_t>(steps));
    for (const std::uint32_t i : order) {
      const Call& call = core_.items[i].call;
      const Value& value = call.f == "cas" ? call.input.as_list()[1] : call.input.is_null() ? call.output : call.input;
      const Call read{.f = model_.name == "kv" ? "get" : "read", .input = {}, .output = value, .result_known = true};
      if (!model_.refusal(core_.items, order, read)) return value;
    }
    return std::nullopt;
  }

  // A read comes after the write that made its version.
  [[nodiscard]] std::pair<std::int64_t, bool> place_by_version(const Item& item) const {
    return {recorded(item).version, model_.observer(item.call)};
  }

  [[nodiscard]] bool agrees_with_sentence() const {
    std::int64_t newest = unversioned;
    for (const PrefixStep& step : anomaly_.prefix) {
      const std::int64_t version = recorded(*std::ranges::find(core_.items, step.operation, &Item::operation)).version;
      if (step.operation == anomaly_.culprit || (version != unversioned && newest != unversioned && version < newest))
        return false;
      if (version != unversioned) newest = version;
    }
    return std::ranges::contains(anomaly_.candidates, anomaly_.culprit, &Candidate::operation);
  }

  [[nodiscard]] bool is_legal(const Order& order) const {
    EventIndex latest = 0;
    for (auto step = order.begin(); step != order.end(); ++step) {
      const Item& item = core_.items[*step];
      if (item.completed < latest || model_.refusal(core_.items, Order(order.begin(), step), item.call)) return false;
      latest = std::max(latest, item.invoked);
    }
    return true;
  }

  // The other operations of the core by their versions, if each that must take effect has one and that order is legal.
  [[nodiscard]] std::optional<Order> order_by_versions(std::uint32_t left_out) const {
    constexpr std::size_t most_sorted = 100;
    if (core_.items.size() > most_sorted) return std::nullopt;
    Order order;
    for (std::uint32_t i = 0; i < core_.items.size(); ++i) {
      const bool has_version = recorded(core_.items[i]).version != unversioned;
      if (i != left_out && has_version) order.push_back(i);
      if (i != left_out && !has_version && core_.items[i].completed != none) return std::nullopt;
    }
    std::ranges::stable_sort(order, {}, [this](std::uint32_t i) { return place_by_version(core_.items[i]); });
    return is_legal(order) ? std::optional(order) : std::nullopt;
  }

  [[nodiscard]] std::optional<Order> order_without(std::uint32_t left_out) const {
    if (auto order = order_by_versions(left_out)) return order;
    Items others = core_.items;
    others.erase(others.begin() + left_out);
    BruteForceResult found = model_.search_until(others, max_prefix_steps, is_overdue_);
    if (found.kind != VerdictKind::valid) return std::nullopt;
    for (std::uint32_t& i : found.order) i += i >= left_out ? 1 : 0;
    return found.order;
  }

  // What may come next: not placed, and invoked before the first of those that must still come has returned.
  Order next() const {
    std::vector<bool> placed(core_.items.size(), false);
    for (const std::uint32_t i : prefix_) placed[i] = true;
    EventIndex deadline = none;
    for (std::uint32_t i = 0; i < core_.items.size(); ++i) {
      if (!placed[i]) deadline = std::min(deadline, core_.items[i].completed);
    }
    Order order;
    for (std::uint32_t i = 0; i < core_.items.size(); ++i) {
      if (!placed[i] && core_.items[i].invoked < deadline) order.push_back(i);
    }
    return order;
  }

  // The one of them that must return first: it is what stays stuck.
  std::uint32_t stuck() const {
    std::uint32_t first = none;
    for (const std::uint32_t i : next()) {
      if (first == none || core_.items[i].completed < core_.items[first].completed) first = i;
    }
    return first;
  }

  // The operation that left the present state behind; null if that is the initial one.
  const Item* origin() const {
    for (std::size_t i = prefix_.size(); i > 0; --i) {
      if (states_[i] != states_[i - 1]) return &core_.items[prefix_[i - 1]];
    }
    return nullptr;
  }

  std::string place_of(const Item& item) const {
    const EventIndex completed = item.completed;
    return place(history_, completed != none ? completed : item.invoked);
  }

  std::string name_of(const Item& item) const {
    return fmt::format("{} by {} ({})", phrase_of(history_, item.invoked, item.call, difference_),
                       client(history_, item.invoked), place_of(item));
  }

  [[nodiscard]] std::string needs(const Call& call) const {
    if (model_.keeps_changes) return call.output.is_null() ? "" : shown(call.output);
    if (model_.name == "fencing") return "";  // its sentences say what a token needs
    if (call.f == "cas") return (call.failed ? "not " : "") + shown(call.input.as_list()[0], difference_);
    if (call.f == "acquire" || call.f == "try_acquire") return call.failed ? "held" : "free";
    if (call.f == "release") return "held";
    constexpr std::array<std::string_view, 5> observing{"read", "get", "dequeue", "pop", "contains"};
    const bool observes = std::find(observing.begin(), observing.end(), call.f) != observing.end();
    return call.result_known && observes ? shown(call.output, difference_) : "";
  }

  [[nodiscard]] bool is_register() const {
    return model_.name == "register" || model_.name == "cas-register" || model_.name == "kv";
  }

  // An open cas is legal also where it does nothing.
  [[nodiscard]] bool would_not_match(const Item& item) const {
    if (!is_register() || item.call.f != "cas") return false;
    const Call succeeded{.f = item.call.f, .input = item.call.input, .output = {}, .result_known = true};
    return after_prefix_.refusal(succeeded).has_value();
  }

  void find_candidates(const Order& candidates) {
    anomaly_.candidates.clear();
    const std::uint32_t blocked = stuck();
    const Item* const before = origin();
    const std::string since = before == nullptr ? "" : fmt::format(" ({})", place_of(*before));
    for (const std::uint32_t i : candidates) {
      if (anomaly_.candidates.size() == max_candidates) break;
      const Item& item = core_.items[i];
      const auto refusal = after_prefix_.refusal(item.call);
      Candidate candidate{
          .operation = item.operation, .legal = !refusal, .needs = needs(item.call), .has = states_.back(), .why = {}};
      if (refusal && difference_ > 0 && is_register() && !candidate.needs.empty()) {
        candidate.why =
            fmt::format("{} needs the state {}, but it is {}{}", name_of(item), candidate.needs, candidate.has, since);
      } else if (refusal) {
        candidate.why = fmt::format("{} {}{}", name_of(item), refusal->empty() ? "is not possible" : *refusal, since);
      } else {
        const std::string after = after_prefix_.next(item.call);
        candidate.needs.clear();
        const std::string effect = would_not_match(item) ? "does not match here, so"
                                                         : fmt::format("may have happened and leads to {}, but", after);
        candidate.why = fmt::format("{} {} {} stays impossible", name_of(item), effect, name_of(core_.items[blocked]));
      }
      anomaly_.candidates.push_back(std::move(candidate));
    }
  }

  void find_class() {
    Facts::Core shrunk{
        .operations = anomaly_.core, .since = anomaly_.since, .context = anomaly_.context, .stop = budget_.stop};
    if (prefix_known_ && anomaly_.one_minimal) {
      shrunk.was_right_before = [this](OperationIndex read, EventIndex by) {
        return was_right_before(model_, unbroken_, core_, read, by, engine_, budget_);
      };
    }
    const Facts facts(history_, all_, shrunk);
    const bool small = anomaly_.core.size() <= max_classified;
    if (const auto naming = small ? classify(facts, model_) : std::nullopt) {
      anomaly_.name = naming->name;
      anomaly_.sentence = naming->sentence;
      anomaly_.culprit = naming->culprit;
      anomaly_.contradicted = naming->contradicted;
      anomaly_.gap = naming->gap;
      anomaly_.overlap = naming->overlap;
      anomaly_.is_culprit_certain = naming->is_culprit_certain && !naming->overlap;
      return;
    }
    anomaly_.is_culprit_certain = false;
    anomaly_.name = ClassName("no-legal-order");
    if (!prefix_known_) {
      const Item& last = last_returned();
      anomaly_.culprit = last.operation;
      anomaly_.sentence = fmt::format("Together these {} operations{} have no legal order; the last of them is {}{}.",
                                      anomaly_.core.size(), on_key(), name_of(last), result_of(last));
      return;
    }
    const std::uint32_t wrong = model_.keeps_changes ? wrong_one() : stuck();
    const bool is_placed = std::ranges::count(prefix_, wrong) > 0;
    anomaly_.culprit = core_.items[wrong].operation;
    anomaly_.sentence = is_placed ? conflict(core_.items[wrong]) : fallback(core_.items[wrong]);
  }

  // How far the recorded history is legal if nothing is known of this operation's outcome; 0 if that is undecided.
  [[nodiscard]] EventIndex legal_until_without(const Item& doubted) const {
    constexpr EventIndex horizon = 200;  // events after the core
    Items items = begun_before(model_, all_, core_.last_completion() + horizon);
    for (Item& item : items) {
      if (item.operation != doubted.operation) continue;
      item.completed = none;
      item.call = {.f = item.call.f, .input = item.call.input, .output = {}, .result_known = false};
    }
    std::erase_if(items, [&](const Item& item) { return item.completed == none && model_.observer(item.call); });
    std::uint64_t polls = 0;
    const Budget step{.stop = [&] { return ++polls > 50 + items.size() || budget_.stopped(); },
                      .memory_limit = budget_.memory_limit};
    const SearchResult found = engine_(items, step);
    if (found.kind == VerdictKind::unknown) return 0;
    return found.kind == VerdictKind::valid ? none : found.died_at;
  }

  // A correct operation is stuck if it needs a wrong one that overlaps it. Of those that overlap, the wrong one is that
  // without whose result the history stays legal for longest.
  [[nodiscard]] std::uint32_t wrong_one() const {
    constexpr std::size_t most_tried = 16;
    const Item& blocked = core_.items[stuck()];
    Order rivals;
    for (std::uint32_t i = 0; i < core_.items.size() && rivals.size() < most_tried; ++i) {
      const Item& item = core_.items[i];
      const bool overlaps = item.invoked < blocked.completed && item.completed > blocked.invoked;
      if (&item != &blocked && item.completed != none && overlaps) rivals.push_back(i);
    }
    std::uint32_t wrong = stuck();
    if (rivals.empty()) return wrong;
    EventIndex furthest = legal_until_without(blocked);
    if (furthest == 0) return wrong;
    // An operation that returned something is the likelier to be wrong, so it wins a tie.
    std::ranges::stable_partition(rivals, [&](std::uint32_t i) { return !core_.items[i].call.output.is_null(); });
    for (const std::uint32_t rival : rivals) {
      const EventIndex until = furthest == none ? 0 : legal_until_without(core_.items[rival]);
      if (until <= std::max(furthest, core_.last_completion())) continue;
      furthest = until;
      wrong = rival;
    }
    return wrong;
  }

  // ", which returned 3"
  std::string result_of(const Item& item) const {
    const std::string& f = history_.functions()[history_.operation_function(item.operation)];
    if (item.call.f == "cas" && (f == "swap" || f == "write" || f == "put"))  // It returned what it replaced.
      return ", which returned " + shown(item.call.input.as_list()[0], difference_);
    const bool has_result = item.call.result_known && !item.call.output.is_null();
    return has_result ? ", which returned " + shown(item.call.output, difference_) : "";
  }

  // The sentence of an anomaly without a class. A refusal that ends with a full stop holds in every state.
  std::string fallback(const Item& item) const {
    const std::string refusal = after_prefix_.refusal(item.call).value_or("");
    if (refusal.ends_with('.')) return capital(name_of(item)) + " " + refusal;
    if (std::string sentence = refusal_in_forced_state(item); !sentence.empty()) return sentence;
    // The operations of a register show their values. Other states are worth an example.
    if (is_register() || refusal.empty() || !prefix_follows_real_time(item)) return conflict(item);
    return fmt::format("{} In the order that gets furthest, it {}.", conflict(item), refusal);
  }

  // "Read by client 1 (line 6) returned 1, but the register holds 2 after write 2 by client 0 (line 4)." Empty unless
  // the recorded changes leave only that state.
  std::string refusal_in_forced_state(const Item& item) const {
    const std::optional<Items> changes = forced_changes(model_, all_, item);
    if (!changes) return "";
    Order order(changes->size());
    std::iota(order.begin(), order.end(), 0U);
    const auto refusal = model_.refusal(*changes, order, item.call);
    if (!refusal) return "";
    const std::string subject = capital(name_of(item));
    const std::string when = changes->empty() ? "so far" : "after " + name_of(changes->back());
    if (!refusal->empty()) return fmt::format("{} {} {}.", subject, *refusal, when);
    const std::string result = result_of(item);
    return fmt::format("{}{}{} is not possible {}.", subject, result, result.empty() ? "" : ",", when);
  }

  const Item& recorded(const Item& item) const {
    return *std::ranges::lower_bound(all_, item.invoked, {}, &Item::invoked);
  }

  // Whether the prefix has every change that had completed before it and the stuck operation, in an order and with
  // results that the history allows.
  bool prefix_follows_real_time(const Item& stuck_item) const {
    std::vector<OperationIndex> placed;
    EventIndex latest = 0;
    for (const std::uint32_t i : prefix_) {
      const Item& item = recorded(core_.items[i]);
      if (item.completed < latest || item.call.output != core_.items[i].call.output) return false;
      latest = std::max(latest, item.invoked);
      placed.push_back(item.operation);
    }
    latest = std::max(latest, stuck_item.invoked);
    std::ranges::sort(placed);
    return std::ranges::all_of(all_, [&](const Item& item) {
      return item.completed > latest || model_.observer(item.call) ||
             std::ranges::binary_search(placed, item.operation);
    });
  }

  // "read by client 1 (line 6), which returned 3", as it was recorded.
  std::string with_outcome(const Item& item) const {
    if (item.completed == none) return name_of(item) + ", which may have happened";
    return name_of(item) + (item.call.failed ? ", which was refused" : result_of(item));
  }

  // Names the operations that conflict, and claims no state. Where they are many, those of the core come first.
  std::string conflict(const Item& stuck_item) const {
    constexpr std::size_t most_named = 6;
    std::vector<const Item*> others;
    for (const Item& item : core_.items) {
      if (&item != &stuck_item) others.push_back(&item);
    }
    const std::size_t unnamed = others.size() - std::min(others.size(), most_named);
    std::ranges::stable_partition(others, [](const Item* item) { return item->completed == none; });
    others.erase(others.begin(), others.begin() + static_cast<std::ptrdiff_t>(unnamed));
    std::ranges::sort(others, {}, &Item::invoked);
    std::string sentence = fmt::format("No order of the operations{} allows {}", on_key(), with_outcome(stuck_item));
    for (const Item* other : others) {
      sentence += other == others.front() ? ", together with: " : "; ";
      sentence += with_outcome(recorded(*other));
    }
    return unnamed == 0 ? sentence + "." : fmt::format("{}; and {} more.", sentence, unnamed);
  }

  std::string on_key() const { return anomaly_.key.is_null() ? "" : " on key " + bare(anomaly_.key); }

  const Item& last_returned() const {
    const Item* last = nullptr;
    for (const Item& item : core_.items) {
      if (item.completed != none && (last == nullptr || item.completed > last->completed)) last = &item;
    }
    return *last;
  }

  const History& history_;
  const ModelView& model_;
  const Items& all_;
  const Items& unbroken_;  // Those that a search can be given: an excerpt has gaps outside its window.
  const Core& core_;
  const Engine& engine_;
  const Budget& budget_;
  const Stop is_overdue_;
  std::size_t difference_ = 0;  // see difference.hpp
  bool prefix_known_ = false;
  Order prefix_;
  ReachedState after_prefix_;
  std::vector<std::string> states_{""};  // before the prefix and after each of its steps
  Anomaly anomaly_;
};

// A read of what a cas has written can take the place of that cas in a core, although the cas itself is what conflicts.
// This is a core that keeps the acknowledged cas operations instead, if the anomaly may be about them.
std::optional<Core> core_with_relaxed_cas(const History& history, const ModelView& model, const Items& items,
                                          const Core& core, const Anomaly& anomaly, const Engine& engine,
                                          const Budget& budget, Focus focus) {
  if (!core.one_minimal) return std::nullopt;
  for (const Item& item : core.items) {
    if (item.call.f != "cas" || item.completed != none || history.outcome(item.operation) != Outcome::ok) continue;
    const bool is_named = item.operation == anomaly.culprit || item.operation == anomaly.contradicted;
    if (anomaly.name == "no-legal-order" || (anomaly.name == "lost-update" && is_named))
      focus.relaxed_last.push_back(item.operation);
  }
  if (focus.relaxed_last.empty()) return std::nullopt;
  const SearchResult refuted{.kind = VerdictKind::invalid};
  return shrink(model, begun_before(model, items, core.last_completion()), refuted, engine, budget, focus);
}

struct Shrunk {
  Core core;
  Anomaly anomaly;
};

// `excerpt` is null if the items are all those of the key.
Shrunk shrink_and_name(const History& history, const ModelView& model, const Items& items,
                       const SearchResult& suspected, const Engine& engine, const Budget& budget,
                       const Stop& is_overdue, const KeyExcerpt* excerpt) {
  const Focus focus{.earliest_start = excerpt == nullptr ? none : excerpt->start};
  Core core = shrink(model, items, suspected, engine, budget, focus);
  Anomaly anomaly = Explainer(history, model, items, core, engine, budget, is_overdue, excerpt).run();
  if (auto other = core_with_relaxed_cas(history, model, items, core, anomaly, engine, budget, focus);
      other && other->one_minimal) {
    Anomaly clearer = Explainer(history, model, items, *other, engine, budget, is_overdue, excerpt).run();
    if (anomaly.name == "no-legal-order" || clearer.name == anomaly.name) {
      core = std::move(*other);
      anomaly = std::move(clearer);
    }
  }
  if (anomaly.name == "no-legal-order")
    anomaly = with_alternation_named(history, model, core, engine, budget, std::move(anomaly));
  return {.core = std::move(core), .anomaly = std::move(anomaly)};
}

// The verifier repeats the search for the prefix. Where that was too hard, prices may make a proof that it can follow.
bool is_hard_to_confirm(const Shrunk& shrunk) {
  constexpr std::size_t most_easy = 12;  // operations; such a core may simply have no legal beginning
  return shrunk.anomaly.prefix.empty() && shrunk.core.items.size() > most_easy;
}

// Nullopt unless the violation is about a few elements of a large set.
std::optional<Shrunk> shrink_by_elements(const History& history, const ModelView& model, const Items& items,
                                         const Engine& engine, const Budget& budget, const Stop& is_overdue) {
  const std::optional<FewElements> few = few_elements(model, items, engine, budget);
  if (!few) return std::nullopt;
  const SearchResult found = engine(few->items, budget);
  if (found.kind != VerdictKind::invalid) return std::nullopt;
  Shrunk shrunk = shrink_and_name(history, model, few->items, found, engine, budget, is_overdue, nullptr);
  if (std::ranges::any_of(shrunk.core.items, [](const Item& item) { return item.call.f == "read"; }))
    shrunk.anomaly.elements = few->elements;
  if (shrunk.anomaly.name == "no-legal-order")
    shrunk.anomaly.sentence += fmt::format(" Of the set, only {} is shown.", models::shown(few->elements, '{', '}'));
  return shrunk;
}

}  // namespace

Anomaly explain(const History& history, const ModelView& model, const Items& items, const SearchResult& found,
                const Engine& engine, const Budget& budget, const Stop& is_overdue) {
  FL_ASSERT(found.kind == VerdictKind::invalid && !items.empty());
  const auto finished = [&](const Core& core, Anomaly anomaly) {
    anomaly = with_versions_applied(history, items, core, std::move(anomaly));
    anomaly = Explainer(history, model, items, core, engine, budget, is_overdue).with_prefix_of_sentence(anomaly);
    return with_other_read(history, model, items, core.items, std::move(anomaly), engine, budget);
  };
  if (auto shrunk = shrink_by_elements(history, model, items, engine, budget, is_overdue))
    return finished(shrunk->core, std::move(shrunk->anomaly));
  // If one timeout is all that runs out, this is an ordinary stale read or inversion, and a small core explains it better.
  auto priced = found.prices.empty() ? std::nullopt : priced_core(history, model, items, found, budget);
  if (priced && priced->timeouts > 1) return finished(priced->core, explain_priced(history, *priced));
  SearchResult suspected = found;
  if (model.name == "register" || model.name == "cas-register") {
    if (auto widest = widest_stale_read(history, items); !widest.empty()) suspected.core = std::move(widest);
  }
  if (suspected.core.empty()) suspected.died_at = first_failure(model, items, found.died_at, engine, budget);
  Shrunk shrunk = shrink_and_name(history, model, items, suspected, engine, budget, is_overdue, nullptr);
  if (is_hard_to_confirm(shrunk)) {
    if (found.prices.empty()) priced = priced_core(history, model, items, suspected, budget);
    if (priced) return finished(priced->core, explain_priced(history, *priced));
  }
  return finished(shrunk.core, std::move(shrunk.anomaly));
}

std::optional<Anomaly> explain(const History& history, const ModelView& model, const KeyExcerpt& excerpt,
                               const Engine& engine, const Budget& budget, const Stop& is_overdue) {
  const SearchResult suspected{.kind = VerdictKind::invalid, .died_at = excerpt.died_at, .core = excerpt.suspects};
  Shrunk shrunk = shrink_and_name(history, model, excerpt.items, suspected, engine, budget, is_overdue, &excerpt);
  if (is_hard_to_confirm(shrunk) && !budget.stopped()) return std::nullopt;
  // The excerpt need not have the write that a read returned.
  if (has_versions(shrunk.core.items) && !budget.stopped())
    shrunk.anomaly = with_versions_applied(history, excerpt.all_items(), shrunk.core, std::move(shrunk.anomaly));
  shrunk.anomaly = Explainer(history, model, excerpt.items, shrunk.core, engine, budget, is_overdue)
                       .with_prefix_of_sentence(shrunk.anomaly);
  return with_other_read(history, model, excerpt.items, shrunk.core.items, std::move(shrunk.anomaly), engine, budget,
                         &excerpt);
}

Anomaly explain_core(const History& history, const ModelView& model, const Items& items, const Core& core,
                     const Engine& engine, const Budget& budget) {
  Anomaly anomaly = Explainer(history, model, items, core, engine, budget, budget.stop).run();
  anomaly = with_versions_applied(history, items, core, std::move(anomaly));
  anomaly = Explainer(history, model, items, core, engine, budget, budget.stop).with_prefix_of_sentence(anomaly);
  return with_other_read(history, model, items, core.items, std::move(anomaly), engine, budget);
}

}  // namespace faultline
