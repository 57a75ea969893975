// Classes of queues, stacks and priority queues: what is inside is a matter of counting, who comes first of order.
#include <fmt/format.h>

#include <algorithm>

#include <faultline/states.hpp>

#include "premises.hpp"

namespace faultline {

using namespace premises;

namespace {

// The functions of a container, and their past for sentences.
struct Words {
  std::string_view insert, inserted, remove, removed;
};
constexpr Words queue_words{"enqueue", "enqueued", "dequeue", "dequeued"};
constexpr Words stack_words{"push", "pushed", "pop", "popped"};

// What all premises look at.
struct Turnover {
  const Facts& facts;
  const Words& words;
  std::vector<Value> beginning;
  FactList core, insertions, removals;

  Turnover(const Facts& f, const Value& initial, const Words& w)
      : facts(f),
        words(w),
        beginning(elements_or_none(initial)),
        core(f.core()),
        insertions(effects(f, w.insert)),
        removals(effects(f, w.remove)) {
    std::erase_if(core, [](const Fact* fact) { return fact->call.failed; });  // refused: it put nothing in
  }

  [[nodiscard]] FactList insertions_of(const Value& value) const { return effects(facts, words.insert, value); }

  // Removals that may have taken the value before the observer had returned, the observer not among them.
  [[nodiscard]] std::size_t takers(const Value& value, const Fact& observer) const {
    return static_cast<std::size_t>(std::ranges::count_if(facts.all(), [&](const Fact& taker) {
      const bool may_have = !taker.certain() || taker.call.output == value;
      return may_have && may_take_effect(taker, words.remove) && &taker != &observer && !before(observer, taker);
    }));
  }
  [[nodiscard]] std::size_t at_first(const Value& value) const {
    return static_cast<std::size_t>(std::count(beginning.begin(), beginning.end(), value));
  }
  // More of it were certainly inside when the observer began than can have been taken until it returned.
  [[nodiscard]] bool surely_inside(const Value& value, const Fact& observer) const {
    std::size_t inside = at_first(value);
    for (const Fact* insertion : insertions_of(value)) inside += before(*insertion, observer);
    return inside > takers(value, observer);
  }
};

// It found nothing, though something was surely inside. Where nil may be an element, a removal that returned nil may have
// taken one.
std::optional<Naming> found_nothing(const Turnover& c, const Fact& removal) {
  if (c.at_first({}) > 0 || !c.insertions_of({}).empty()) return std::nullopt;
  for (const Fact* insertion : c.core) {
    if (insertion->call.f != c.words.insert || !before(*insertion, removal)) continue;
    const Value& value = insertion->call.input;
    if (!c.surely_inside(value, removal)) continue;
    const std::size_t taken = c.takers(value, removal);
    return misses(
        c.facts, removal, *insertion, "found nothing",
        taken == 0 ? fmt::format(" and no client had {} {}", c.words.removed, shown(value))
                   : fmt::format(" and {} was {} more often than {}", shown(value), c.words.inserted, c.words.removed));
  }
  std::size_t inside = c.beginning.size(), taken = 0;
  for (const Fact* insertion : c.insertions) inside += before(*insertion, removal);
  for (const Fact* taker : c.removals) {
    const bool may_have = !taker->certain() || !taker->call.output.is_null();
    taken += taker != &removal && may_have && !before(removal, *taker);
  }
  if (inside <= taken) return std::nullopt;
  return name(
      c.facts, "lost-element", removal, nullptr,
      fmt::format("{} found nothing, although {} element{} had been {} before it began and only {} can have been "
                  "{}.",
                  capital(c.facts.act(removal)), inside, inside == 1 ? "" : "s", c.words.inserted, taken,
                  c.words.removed));
}

// When it had returned, the value had been taken more often than it was there at first and can have been inserted.
std::optional<Naming> taken_too_often(const Turnover& c, const Fact& removal) {
  const Value& value = removal.call.output;
  const std::size_t first = c.at_first(value);
  std::size_t there = first, taken = 0;
  const Fact* other = nullptr;
  for (const Fact* insertion : c.insertions_of(value)) there += !before(removal, *insertion);
  for (const Fact* taker : c.removals) {
    if (!taker->certain() || taker->call.output != value || taker->returned > removal.returned) continue;
    ++taken;
    if (taker != &removal && (other == nullptr || taker->returned > other->returned)) other = taker;
  }
  if (taken <= there || other == nullptr) return std::nullopt;
  const std::string source = c.facts.key_name("");
  const std::string what = shown(value) + (source.empty() ? "" : " from " + source);
  const std::string supply = first == 0 ? fmt::format("{} only {}", c.words.inserted, times(there))
                                        : fmt::format("there only {}", times(there));
  const std::string sentence =
      taken == 2 ? fmt::format("{} and {} both returned {}, which was {}.", capital(c.facts.act(*other)),
                               c.facts.act(removal), what, supply)
                 : fmt::format("{} returned {}, which had been {} {} already and was {}.",
                               capital(c.facts.act(removal)), what, c.words.removed, times(taken - 1), supply);
  return name(c.facts, "duplicate", removal, other, sentence);
}

std::optional<Naming> classify_content(const Turnover& c) {
  for (const Fact* removal : c.core) {
    if (removal->call.f != c.words.remove) continue;
    const Value& value = removal->call.output;
    if (value.is_null()) {
      if (auto naming = found_nothing(c, *removal)) return naming;
      continue;
    }
    if (!contains(c.beginning, value)) {
      auto naming =
          unexpected(c.facts, *removal, "returned " + shown(value), value, {c.words.insert, c.words.inserted});
      if (naming) return naming;
    }
    if (auto naming = taken_too_often(c, *removal)) return naming;
  }
  return std::nullopt;
}

// The removals of the core that returned something which was not there at first, with whatever can have put it there.
struct Taken {
  const Fact* removal;
  FactList sources;
};
std::vector<Taken> taken(const Turnover& c) {
  std::vector<Taken> all;
  for (const Fact* removal : c.core) {
    if (removal->call.f != c.words.remove || removal->call.output.is_null()) continue;
    if (!contains(c.beginning, removal->call.output)) all.push_back({removal, c.insertions_of(removal->call.output)});
  }
  return all;
}

}  // namespace

std::optional<Naming> classify_unordered_queue(const Facts& facts, const Value& initial) {
  return classify_content(Turnover(facts, initial, queue_words));
}

// Besides what can be wrong with any container: something was inside before whatever enqueued the value, and nobody can
// have taken it by the time the value was dequeued.
std::optional<Naming> classify_fifo_queue(const Facts& facts, const Value& initial) {
  const Turnover c(facts, initial, queue_words);
  if (auto naming = classify_content(c)) return naming;
  for (const auto& [removal, sources] : taken(c)) {
    const std::string start = fmt::format("{} returned {}", capital(facts.act(*removal)), shown(removal->call.output));
    for (const Value& older : c.beginning) {
      if (c.takers(older, *removal) >= c.at_first(older)) continue;
      return name(facts, "out-of-order", *removal, nullptr,
                  fmt::format("{}, although {} was in the queue from the beginning and no client had dequeued it yet.",
                              start, shown(older)));
    }
    for (const Fact* older : c.core) {
      if (older->call.f != "enqueue") continue;
      const Value& value = older->call.input;
      const bool ahead = std::all_of(sources.begin(), sources.end(),
                                     [&](const Fact* source) { return source != older && before(*older, *source); });
      if (!ahead || value == removal->call.output || c.takers(value, *removal) > 0) continue;
      return name(
          facts, "out-of-order", *removal, older,
          fmt::format("{}, although {} had been enqueued earlier, by {} ({}), and no client had dequeued it yet.",
                      start, shown(value), facts.who(*older), facts.where(*older)));
    }
  }
  return std::nullopt;
}

// Besides what can be wrong with any container: something was pushed after the value, which was pushed once, and before it
// was popped, and nobody can have popped that in between.
std::optional<Naming> classify_stack(const Facts& facts, const Value& initial) {
  const Turnover c(facts, initial, stack_words);
  if (auto naming = classify_content(c)) return naming;
  for (const Fact* pop : c.core) {
    if (pop->call.f != "pop" || pop->call.output.is_null()) continue;
    const FactList sources = c.insertions_of(pop->call.output);
    for (const Fact* above : c.core) {
      if (above->call.f != "push" || above->call.input == pop->call.output || !before(*above, *pop)) continue;
      const bool on_top = std::all_of(sources.begin(), sources.end(), [&](const Fact* source) {
        return before(*source, *above) || before(*pop, *source);
      });
      if (!on_top || c.takers(above->call.input, *pop) > 0) continue;
      return name(
          facts, "out-of-order", *pop, above,
          fmt::format("{} returned {} from under {}, which {} had pushed later ({}) and no client had popped yet.",
                      capital(facts.act(*pop)), shown(pop->call.output), shown(above->call.input), facts.who(*above),
                      facts.where(*above)));
    }
  }
  return std::nullopt;
}

namespace {

// What a priority queue gives first, found out by asking it: 1 the greatest, -1 the least, 0 if that cannot be told.
int direction(const ModelView& model) {
  const auto call = [](std::string_view f, const Value& input, const Value& output) {
    return Item{.call = {.f = f, .input = input, .output = output, .result_known = true}};
  };
  const Value least(INT64_MIN), greatest(INT64_MAX);
  const Items both{call("enqueue", least, {}), call("enqueue", greatest, {})};
  if (model.refusal(both, {}, both[0].call) || model.refusal(both, {0}, both[1].call)) return 0;
  const auto gives = [&](const Value& value) { return !model.refusal(both, {0, 1}, call("dequeue", {}, value).call); };
  return gives(greatest) ? 1 : gives(least) ? -1 : 0;
}

}  // namespace

// Besides what can be wrong with any container: something that goes first was surely inside during the dequeue.
std::optional<Naming> classify_priority_queue(const Facts& facts, const ModelView& model) {
  const Turnover c(facts, model.initial, queue_words);
  if (auto naming = classify_content(c)) return naming;
  const int first = direction(model);
  if (first == 0) return std::nullopt;
  const std::string_view rank = first > 0 ? "greater" : "less";
  const auto precedes = [&](const Value& a, const Value& b) {
    return first > 0 ? by_priority(a, b) > 0 : by_priority(a, b) < 0;
  };
  for (const Fact* dequeue : c.core) {
    if (dequeue->call.f != "dequeue" || dequeue->call.output.is_null()) continue;
    const Value& given = dequeue->call.output;
    const std::string start = fmt::format("{} returned {}", capital(facts.act(*dequeue)), shown(given));
    for (const Fact* other : c.core) {
      if (other->call.f != "enqueue" || !precedes(other->call.input, given) || !before(*other, *dequeue)) continue;
      if (!c.surely_inside(other->call.input, *dequeue)) continue;
      return name(facts, "out-of-order", *dequeue, other,
                  fmt::format("{}, although {} is {} and was inside, enqueued by {} ({}).", start,
                              shown(other->call.input), rank, facts.who(*other), facts.where(*other)));
    }
    for (const Value& other : c.beginning) {
      if (!precedes(other, given) || !c.surely_inside(other, *dequeue)) continue;
      return name(facts, "out-of-order", *dequeue, nullptr,
                  fmt::format("{}, although {} is {} and was inside from the beginning.", start, shown(other), rank));
    }
  }
  return std::nullopt;
}

}  // namespace faultline
