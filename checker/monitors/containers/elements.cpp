#include "elements.hpp"

#include <algorithm>

#include "monitors/value_index.hpp"

namespace faultline {

std::optional<Elements> Elements::of(const Items& items, std::string_view insert, std::string_view remove) {
  Elements found;
  ValueIndex index(items.size() / 2 + 1);
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    const Call& call = items[i].call;
    if (call.f != insert) continue;
    if (call.input.is_null() || index.add(call.input) != found.elements.size()) return std::nullopt;
    found.elements.push_back({.insertion = i});
  }
  for (std::uint32_t i = 0; i < items.size() && found.core.empty(); ++i) {
    const Call& call = items[i].call;
    if (call.f == insert) continue;
    if (call.f != remove) return std::nullopt;
    if (!call.result_known) {
      found.open_removals.push_back(i);
    } else if (call.output.is_null()) {
      found.empty_removals.push_back(i);
    } else {
      found.pair(items, i, index.find(call.output));
    }
  }
  std::erase_if(found.elements,
                [&](const Element& e) { return e.removal == none && items[e.insertion].completed == none; });
  return found;
}

// Never inserted, removed twice, or removed before it was inserted.
void Elements::pair(const Items& items, std::uint32_t removal, std::uint32_t element) {
  if (element == none) {
    core = {removal};
    return;
  }
  Element& e = elements[element];
  if (e.removal != none) {
    core = {e.insertion, e.removal, removal};
  } else if (items[removal].completed < items[e.insertion].invoked) {
    core = {e.insertion, removal};
  }
  e.removal = removal;
}

Life life_of(const Element& element, const Ranks& ranks) {
  Life life{.insert_first = ranks.invoked[element.insertion],
            .insert_end = ranks.completed[element.insertion],
            .remove_first = ranks.count,
            .remove_end = never_returns};
  if (element.removal == none) return life;
  life.remove_first = ranks.invoked[element.removal];
  life.remove_end = ranks.completed[element.removal];
  return life;
}

std::vector<std::uint32_t> covering_chain(const std::vector<Life>& lives, std::vector<std::uint32_t> some, Rank from,
                                          Rank to) {
  std::sort(some.begin(), some.end(), [&](auto a, auto b) { return lives[a].insert_end < lives[b].insert_end; });
  std::vector<std::uint32_t> chain;
  std::size_t next = 0;
  while (from < to) {
    std::uint32_t farthest = none;
    for (; next < some.size() && lives[some[next]].insert_end <= from; ++next) {
      if (farthest == none || lives[some[next]].remove_first > lives[farthest].remove_first) farthest = some[next];
    }
    if (farthest == none || lives[farthest].remove_first <= from) return {};
    chain.push_back(farthest);
    from = lives[farthest].remove_first;
  }
  return chain;
}

ElementsFinding contradiction(const Elements& all, const std::vector<std::uint32_t>& some,
                              std::uint32_t empty_removal) {
  ElementsFinding finding{.core = {}, .elements = some, .layout = {}};
  if (empty_removal != none) finding.core.push_back(empty_removal);
  for (const std::uint32_t e : some) {
    const Element& element = all.elements[e];
    finding.core.push_back(element.insertion);
    if (element.removal != none) finding.core.push_back(element.removal);
    finding.lasting = finding.lasting || element.removal == none;
  }
  return finding;
}

// All that is not of the core may happen at any time after its invocation, or not. But removals in flight might then have taken an element
// that nobody took in the whole history; if the core holds one, those invoked before its last completion are waited for. Later ones come
// too late to help.
EventIndex death(const Items& items, const std::vector<std::uint32_t>& core, bool lasting) {
  EventIndex last = 0;
  for (const std::uint32_t i : core) {
    if (items[i].completed != none) last = std::max(last, items[i].completed);
  }
  if (!lasting) return last;
  EventIndex settled = last;
  for (const Item& item : items) {
    if (item.invoked > last) break;
    if (item.completed != none) settled = std::max(settled, item.completed);
  }
  return settled;
}

SearchResult too_large(std::string_view engine) {
  return {.engine = std::string(engine), .reason = std::string(stopped_by_memory)};
}

std::optional<SearchResult> conclude(const Items& items, const Ranks& ranks, std::string_view engine,
                                     const ElementsFinding& finding, const Budget& budget) {
  SearchResult result{.engine = std::string(engine), .reason = {}};
  result.cost.configurations = items.size();
  result.cost.peak_bytes = items.size() * element_bytes_per_item;
  if (finding.stopped) {
    result.reason = budget.why_stopped();
  } else if (!finding.core.empty()) {
    result.kind = VerdictKind::invalid;
    result.died_at = death(items, finding.core, finding.lasting);
    result.core = finding.core;
  } else if (finding.layout && finding.layout->fits(ranks)) {
    result.kind = VerdictKind::valid;
    result.order = finding.layout->order(ranks.count);
  } else {
    return std::nullopt;
  }
  return result;
}

void Deadlines::removed(Rank first, Rank last) {
  for (std::size_t node = least_.size() - 1 - first; node < least_.size(); node += node & (~node + 1)) {
    least_[node] = std::min(least_[node], last);
  }
}

Rank Deadlines::of(Rank inserted) const {
  Rank least = never_returns;
  for (std::size_t node = least_.size() - 1 - inserted; node > 0; node &= node - 1) {
    least = std::min(least, least_[node]);
  }
  return least;
}

Guess::Guess(const Items& items, const Ranks& ranks, const Elements& all, const Takers& takers,
             std::vector<Loss> losses)
    : items_(items),
      ranks_(ranks),
      takers_(takers),
      guessed_(all),
      losses_(std::move(losses)),
      attempts_(std::min(4 * takers.size(), 16 + 20'000'000 / items.size())) {
  assign();
}

void Guess::assign() {
  std::sort(losses_.begin(), losses_.end());
  for (std::size_t i = 0; i < losses_.size(); ++i) {
    guessed_.elements[losses_[i].element].removal = i < takers_.size() ? takers_[i] : none;
  }
}

// One of those that contradict each other was taken before the last of their operations ended, and before its present taker was invoked.
bool Guess::relieve(const ElementsFinding& finding) {
  if (attempts_ == 0) return false;
  --attempts_;
  Rank until = 0;
  for (const std::uint32_t i : finding.core) {
    if (items_[i].completed != none) until = std::max(until, ranks_.completed[i] - 1);
  }
  std::vector<std::uint32_t> candidates = finding.elements;
  std::sort(candidates.begin(), candidates.end(), std::greater<>());  // the newest first
  for (const std::uint32_t element : candidates) {
    const auto loss = std::find_if(losses_.begin(), losses_.end(), [&](const Loss& l) { return l.element == element; });
    if (loss == losses_.end()) continue;
    const std::uint32_t taker = guessed_.elements[element].removal;
    if (taker != none && ranks_.invoked[taker] == 0) continue;
    const Rank before = taker == none ? until : std::min(until, ranks_.invoked[taker] - 1);
    std::vector<Loss> tighter = losses_;
    tighter[static_cast<std::size_t>(loss - losses_.begin())].by = std::min(loss->by, before);
    std::sort(tighter.begin(), tighter.end());
    if (takers_.unmet(tighter) < tighter.size()) continue;
    losses_ = std::move(tighter);
    assign();
    return true;
  }
  return false;
}

namespace {

// Every loss up to the first that no removal is in time for, with the removal that says when it must be gone.
ElementsFinding overdrawn(const Ranks& ranks, const Elements& all, std::span<const Loss> losses) {
  const std::vector<RankedEvent> events = ranks.events();
  ElementsFinding finding{.core = {}, .elements = {}, .lasting = true, .layout = {}};
  const auto add = [&](std::uint32_t item) {
    const bool known = std::find(finding.core.begin(), finding.core.end(), item) != finding.core.end();
    if (item != none && !known) finding.core.push_back(item);
  };
  constexpr std::size_t most = 8;  // a larger core is sought by whoever explains it
  for (const Loss& loss : losses.size() > most ? losses.last(1) : losses) {
    add(all.elements[loss.element].insertion);
    const std::uint32_t witness = events[loss.by + 1].item;
    const auto removed = std::find_if(all.elements.begin(), all.elements.end(),
                                      [&](const Element& element) { return element.removal == witness; });
    if (removed != all.elements.end()) add(removed->insertion);
    add(witness);
  }
  return finding;
}

// With open removals. nullopt: cannot decide.
std::optional<ElementsFinding> judge_taken(const Items& items, const Container& container, const Ranks& ranks,
                                           const Elements& all) {
  Elements removed = all;
  std::erase_if(removed.elements, [](const Element& e) { return e.removal == none; });
  ElementsFinding finding = container.judge(removed, ranks);
  if (!finding.layout || removed.elements.size() == all.elements.size()) return finding;
  const Takers takers(all.open_removals, ranks);
  std::vector<Loss> losses = container.losses(all, ranks);
  std::sort(losses.begin(), losses.end());
  if (const std::size_t unmet = takers.unmet(losses); unmet < losses.size()) {
    return overdrawn(ranks, all, std::span(losses).first(unmet + 1));
  }
  Guess guess(items, ranks, all, takers, std::move(losses));
  for (;;) {
    finding = container.judge(guess.elements(), ranks);
    if (finding.core.empty()) return finding;
    if (!guess.relieve(finding)) return std::nullopt;
  }
}

}  // namespace

std::optional<SearchResult> bracketed(const Items& items, const Container& container, const Budget& budget) {
  if (items.size() * element_bytes_per_item > budget.memory_limit) return too_large(container.engine);
  const std::optional<Elements> all = Elements::of(items, container.insert, container.remove);
  if (!all) return std::nullopt;
  const Ranks ranks = Ranks::of(items);
  const auto concluded = [&](const ElementsFinding& finding) {
    return conclude(items, ranks, container.engine, finding, budget);
  };
  if (!all->core.empty()) return concluded({.core = all->core, .layout = {}});
  if (!all->open_removals.empty()) {
    const std::optional<ElementsFinding> finding = judge_taken(items, container, ranks, *all);
    return finding ? concluded(*finding) : std::nullopt;
  }
  ElementsFinding finding = container.judge(*all, ranks);
  if (finding.lasting) {  // a core of removed elements is worth another look: no relaxed removal can have taken them
    Elements removed = *all;
    std::erase_if(removed.elements, [](const Element& e) { return e.removal == none; });
    ElementsFinding other = container.judge(removed, ranks);
    if (!other.layout) finding = std::move(other);
  }
  return concluded(finding);
}

}  // namespace faultline
