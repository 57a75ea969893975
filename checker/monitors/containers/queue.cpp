// Queues with unique values, FIFO or not.
//
// Invalid patterns (the first three concern single values, the fourth pairs, the fifth empty dequeues):
//   1. a dequeue returns a value nobody enqueued, or completes before its enqueue was invoked;
//   2. two dequeues return the same value;
//   3. (fifo) a is enqueued wholly before b, and b is dequeued wholly before a, or a never;
//   4. a dequeue finds nothing, while in each of its gaps some value is certainly inside: its enqueue has returned and its dequeue, if
//      any, is not yet invoked.
//
// Without these an order exists, and this file builds it.
//   Empty moments. Give each empty dequeue its first gap in which nothing is certainly inside. These gaps cut time into epochs. A value
//   lies wholly before a cut if its enqueue and dequeue can both take effect by then, else wholly after: it is not certainly inside, so
//   its enqueue has not returned, or its dequeue was invoked. A value that comes before another (below) never has a later epoch.
//   FIFO order. a precedes b if a's enqueue returned before b's was invoked, or likewise for dequeues (never dequeued counts as last).
//   Both relations are interval orders; a cycle in their union shrinks to a pair of opposite edges, which is pattern 3: interval orders
//   have no two parallel chains a<b, c<d without a<d or c<b. So peeling values that nothing left precedes never gets stuck.
//   Open dequeues may have taken anything. Which values they must have taken, and by when, follows from two things:
//     - (fifo) a value enqueued wholly before b is gone when b leaves, so b's last gap is its deadline. Whatever was enqueued wholly before
//       that value is gone by then, too: so none is taken while an older one stays, and pattern 3 does not arise between them.
//     - an empty dequeue asks for one gap in which the queue may have been empty.
//   Both hold in every legal order. If there are not as many open dequeues in time (takers.hpp) the history is invalid; otherwise each of
//   these values gets a dequeue that begins with its taker's and ends after the history, and the patterns above decide the rest.
//   Times. Enqueues take effect as early as invocation and order allow, then dequeues likewise. An exchange puts every other legal
//   order into this shape, so if one exists the early times meet all deadlines; they are checked one by one all the same.
#include <algorithm>
#include <queue>

#include "elements.hpp"
#include "monitors/monitor.hpp"
#include "takers.hpp"

namespace faultline {

namespace {

constexpr std::uint32_t queue_polls_every = 65'536;
constexpr std::size_t largest_core = 12;  // operations; a larger one is sought by whoever explains it

class QueueMonitor {
 public:
  QueueMonitor(const Items& items, QueueKind kind, const Budget& budget)
      : items_(items), kind_(kind), budget_(budget), ranks_(Ranks::of(items)) {}

  std::optional<SearchResult> run() {
    if (!collect()) return std::nullopt;
    if (died() || !assign_takers()) return finish();
    place_empty_dequeues();
    if (died()) return finish();
    assign_epochs();
    if (!order_elements() || died()) return finish();
    lay_out();
    return finish();
  }

 private:
  bool died() const { return died_at_ != none; }
  bool stopped() { return budget_.stop && budget_.stop() ? (stopped_ = true) : false; }

  // Rank of a value's events; one that is never dequeued is dequeued after everything, one that an open dequeue took before that.
  Rank enqueue_invoked(std::uint32_t e) const { return ranks_.invoked[elements_[e].insertion]; }
  Rank enqueue_completed(std::uint32_t e) const { return ranks_.completed[elements_[e].insertion]; }
  Rank dequeue_invoked(std::uint32_t e) const {
    return elements_[e].removal == none ? never_returns : ranks_.invoked[elements_[e].removal];
  }
  Rank dequeue_completed(std::uint32_t e) const {
    if (elements_[e].removal == none) return never_returns;
    return std::min(ranks_.completed[elements_[e].removal], ranks_.count);
  }

  // Sorts items into elements and empty dequeues; false: not ours to decide.
  bool collect() {
    std::optional<Elements> all = Elements::of(items_, "enqueue", "dequeue");
    if (!all) return false;
    elements_ = std::move(all->elements);
    for (const std::uint32_t dequeue : all->empty_removals) empties_.push_back({dequeue, 0});
    takers_ = Takers(std::move(all->open_removals), ranks_);
    // A contradiction among one value's operations holds as soon as its dequeues have returned.
    std::vector<std::uint32_t> dequeues = all->core;
    std::erase_if(dequeues, [this](std::uint32_t i) { return items_[i].call.f == "enqueue"; });
    if (!dequeues.empty()) die(std::move(all->core), death(items_, dequeues, /*lasting=*/false));
    return true;
  }

  void die(std::vector<std::uint32_t> core, EventIndex at) {
    std::erase(core, none);
    core_ = std::move(core);
    died_at_ = at;
  }

  // A contradiction that holds as soon as all its operations have returned, and the dequeues that might have taken what nobody took.
  void die(std::vector<std::uint32_t> core) {
    std::erase(core, none);
    const bool lasting = std::any_of(core.begin(), core.end(), [&](std::uint32_t item) {
      if (items_[item].call.f != "enqueue") return false;
      return std::none_of(core.begin(), core.end(), [&](std::uint32_t other) {
        return items_[other].call.f == "dequeue" && items_[other].call.output == items_[item].call.input;
      });
    });
    const EventIndex at = death(items_, core, lasting);
    die(std::move(core), at);
  }

  // What was found out of open dequeues is known when the history ends.
  void die_at_the_end() {
    EventIndex last = 0;
    for (const Item& item : items_) last = item.completed == none ? last : std::max(last, item.completed);
    die({}, last);
  }

  // Gives the values that must have been taken to open dequeues; false if that is impossible, or the budget ran out.
  bool assign_takers() {
    if (takers_.size() == 0) return true;
    std::vector<Loss> losses = losses_by_order();
    if (stopped()) return false;
    std::sort(losses.begin(), losses.end());
    if (const std::size_t unmet = takers_.unmet(losses); unmet < losses.size()) {
      die_of_losses(std::span(losses).first(unmet + 1));
      return false;
    }
    if (!empties_.empty() && !losses.empty() && !make_empty_moments(losses)) return false;
    std::sort(losses.begin(), losses.end());
    FL_ASSERT(takers_.unmet(losses) == losses.size());
    for (std::size_t i = 0; i < losses.size() && losses[i].by != never_returns; ++i) {
      elements_[losses[i].element].removal = takers_[i];
    }
    return !stopped();
  }

  // The values that nobody was seen to dequeue; (fifo) they must be gone when a value is that was enqueued wholly later.
  std::vector<Loss> losses_by_order() {
    std::vector<Rank>
        gone_by;  // by rank: the last gap of the dequeue that ends first, of values whose enqueue begins there or later
    if (kind_ == QueueKind::fifo) {
      gone_by.assign(ranks_.count + 1, never_returns);
      for (std::uint32_t e = 0; e < elements_.size(); ++e) {
        if (elements_[e].removal != none) gone_by[enqueue_invoked(e)] = dequeue_completed(e) - 1;
      }
      for (Rank rank = ranks_.count; rank-- > 0;) gone_by[rank] = std::min(gone_by[rank], gone_by[rank + 1]);
    }
    std::vector<Loss> losses;
    for (std::uint32_t e = 0; e < elements_.size(); ++e) {
      if (elements_[e].removal != none) continue;
      losses.push_back({.by = gone_by.empty() ? never_returns : gone_by[enqueue_completed(e)], .element = e});
    }
    return losses;
  }

  // More values had to be gone than dequeues could have taken: with each the one that says so.
  void die_of_losses(std::span<const Loss> losses) {
    std::vector<std::uint32_t> core;
    const std::vector<RankedEvent> events = ranks_.events();
    for (const Loss& loss : losses) {
      const std::uint32_t dequeue = events[loss.by + 1].item;
      const auto witness = std::find_if(elements_.begin(), elements_.end(),
                                        [&](const Element& element) { return element.removal == dequeue; });
      for (const std::uint32_t item : {elements_[loss.element].insertion, witness->insertion, dequeue}) {
        if (std::find(core.begin(), core.end(), item) == core.end()) core.push_back(item);
      }
      if (core.size() > largest_core) break;
    }
    const EventIndex at = death(items_, {events[losses.back().by + 1].item}, true);
    die(std::move(core), at);
  }

  // Sets the deadlines that empty dequeues ask for: each gets its first gap in which the queue may have been empty. False: one has none.
  bool make_empty_moments(std::vector<Loss>& losses) {
    const std::vector<std::int32_t> inside = surely_inside();
    std::vector<EmptyMoments::Lost> lost;
    for (const Loss& loss : losses) lost.push_back({.inserted = enqueue_completed(loss.element), .by = loss.by});
    EmptyMoments moments(takers_, std::move(lost));
    std::vector<bool> possible(ranks_.count + 1, false);
    for (Rank gap = 0; gap < ranks_.count; ++gap) possible[gap] = inside[gap] == 0 && moments.possible(gap);
    const std::vector<Rank> next = next_of(possible);
    std::vector<bool> chosen(ranks_.count + 1, false);
    for (const Empty& empty : empties_) {
      const Rank gap = next[ranks_.invoked[empty.item]];
      if (gap >= ranks_.completed[empty.item]) {
        refuse(empty.item, inside);
        return false;
      }
      chosen[gap] = true;
    }
    const std::vector<Rank> cut = next_of(chosen);
    for (Loss& loss : losses) {
      const Rank gap = cut[enqueue_completed(loss.element)];
      if (gap < ranks_.count) loss.by = std::min(loss.by, gap);
    }
    return true;
  }

  // By index: the first one from there on that is marked; the last index if there is none.
  static std::vector<Rank> next_of(const std::vector<bool>& marked) {
    const auto last = static_cast<Rank>(marked.size() - 1);
    std::vector<Rank> next(marked.size(), last);
    for (Rank at = last; at-- > 0;) next[at] = marked[at] ? at : next[at + 1];
    return next;
  }

  // An empty dequeue that has no gap: because of values that were seen to leave, or of how little open dequeues can have taken.
  void refuse(std::uint32_t dequeue, const std::vector<std::int32_t>& inside) {
    const auto from = inside.begin() + ranks_.invoked[dequeue], to = inside.begin() + ranks_.completed[dequeue];
    const bool seen = std::none_of(from, to, [](std::int32_t count) { return count == 0; });
    if (seen || takers_.by(ranks_.completed[dequeue]) == 0) return die(cover(dequeue, seen));
    die_at_the_end();
  }

  // How many values are surely inside, by gap; without those that nobody was seen to dequeue while it is open who took them.
  [[nodiscard]] std::vector<std::int32_t> surely_inside(bool lost_too = false) const {
    std::vector<std::int32_t> inside(ranks_.count + 1, 0);
    for (std::uint32_t e = 0; e < elements_.size(); ++e) {
      if (!lost_too && elements_[e].removal == none) continue;
      const Rank from = enqueue_completed(e);
      const Rank to = std::min(dequeue_invoked(e), ranks_.count);
      if (from >= to) continue;
      ++inside[from];
      --inside[to];
    }
    for (Rank gap = 1; gap <= ranks_.count; ++gap) inside[gap] += inside[gap - 1];
    return inside;
  }

  // Pattern 4, and the gap of each empty dequeue.
  void place_empty_dequeues() {
    if (empties_.empty()) return;
    const std::vector<std::int32_t> inside = surely_inside(true);
    std::vector<Rank> next_free(ranks_.count + 1, ranks_.count);
    for (Rank gap = ranks_.count; gap-- > 0;) next_free[gap] = inside[gap] == 0 ? gap : next_free[gap + 1];
    for (Empty& empty : empties_) {
      empty.gap = next_free[ranks_.invoked[empty.item]];
      if (empty.gap >= ranks_.completed[empty.item]) return die(cover(empty.item));
    }
    std::sort(empties_.begin(), empties_.end(), [](const Empty& a, const Empty& b) { return a.gap < b.gap; });
  }

  // The dequeue and few elements, one after the other certainly inside, that leave it no gap.
  std::vector<std::uint32_t> cover(std::uint32_t dequeue, bool seen_only = false) const {
    std::vector<std::uint32_t> core{dequeue};
    for (Rank gap = ranks_.invoked[dequeue]; gap < ranks_.completed[dequeue];) {
      std::uint32_t best = none;
      for (std::uint32_t e = 0; e < elements_.size(); ++e) {
        if (seen_only && elements_[e].removal == none) continue;
        const bool covers = enqueue_completed(e) <= gap && gap < dequeue_invoked(e);
        if (covers && (best == none || dequeue_invoked(e) > dequeue_invoked(best))) best = e;
      }
      FL_ASSERT(best != none);
      core.push_back(elements_[best].insertion);
      core.push_back(elements_[best].removal);
      gap = dequeue_invoked(best);
    }
    return core;
  }

  void assign_epochs() {
    for (const Empty& empty : empties_) {
      if (cuts_.empty() || cuts_.back() != empty.gap) cuts_.push_back(empty.gap);
    }
    epochs_.resize(elements_.size());
    for (std::uint32_t e = 0; e < elements_.size(); ++e) {
      const Rank possible = std::max(enqueue_invoked(e), dequeue_invoked(e));
      epochs_[e] = static_cast<std::uint32_t>(std::lower_bound(cuts_.begin(), cuts_.end(), possible) - cuts_.begin());
    }
  }

  template <class Key>
  std::vector<std::uint32_t> sorted_by(Key key) const {
    std::vector<std::uint64_t> keyed(elements_.size());
    for (std::uint32_t e = 0; e < elements_.size(); ++e) keyed[e] = std::uint64_t{key(e)} << 32 | e;
    std::sort(keyed.begin(), keyed.end());
    std::vector<std::uint32_t> sorted(elements_.size());
    for (std::size_t i = 0; i < keyed.size(); ++i) sorted[i] = static_cast<std::uint32_t>(keyed[i]);
    return sorted;
  }

  // Pattern 3, and the order of the elements; false if the budget ran out.
  bool order_elements() {
    if (kind_ == QueueKind::unordered) {
      sequence_ = sorted_by([&](std::uint32_t e) { return epochs_[e]; });
      return true;
    }
    const auto by_enqueue = sorted_by([&](std::uint32_t e) { return enqueue_invoked(e); });
    const auto by_dequeue = sorted_by([&](std::uint32_t e) { return dequeue_invoked(e); });
    const auto enqueued = sorted_by([&](std::uint32_t e) { return enqueue_completed(e); });
    const auto dequeued = sorted_by([&](std::uint32_t e) { return dequeue_completed(e); });
    std::vector<std::uint8_t> gates(elements_.size(), 0);  // how many of the two relations let it go first
    std::vector<bool> removed(elements_.size(), false);
    std::priority_queue<std::uint64_t, std::vector<std::uint64_t>, std::greater<>> ready;  // epoch, then element
    std::size_t next_enqueue = 0, next_dequeue = 0, first_enqueued = 0, first_dequeued = 0;
    const auto open_gate = [&](std::uint32_t e) {
      if (++gates[e] == 2) ready.push(std::uint64_t{epochs_[e]} << 32 | e);
    };
    sequence_.reserve(elements_.size());
    while (sequence_.size() < elements_.size()) {
      while (removed[enqueued[first_enqueued]]) ++first_enqueued;
      while (removed[dequeued[first_dequeued]]) ++first_dequeued;
      const std::uint32_t a = enqueued[first_enqueued];
      const std::uint32_t b = dequeued[first_dequeued];
      while (next_enqueue < by_enqueue.size() && enqueue_invoked(by_enqueue[next_enqueue]) < enqueue_completed(a)) {
        open_gate(by_enqueue[next_enqueue++]);
      }
      while (next_dequeue < by_dequeue.size() && (dequeue_invoked(by_dequeue[next_dequeue]) < dequeue_completed(b) ||
                                                  dequeue_completed(b) == never_returns)) {
        open_gate(by_dequeue[next_dequeue++]);
      }
      if (ready.empty()) {  // a may go first among enqueues and b among dequeues, and neither in both
        die({elements_[a].insertion, elements_[b].insertion, elements_[b].removal, elements_[a].removal});
        return true;
      }
      const auto e = static_cast<std::uint32_t>(ready.top());
      ready.pop();
      removed[e] = true;
      sequence_.push_back(e);
      if (sequence_.size() % queue_polls_every == 0 && stopped()) return false;
    }
    return true;
  }

  void lay_out() {
    layout_.emplace(items_.size());
    Rank cut = 0, enqueue_time = 0, dequeue_time = 0;
    std::size_t next = 0, empty = 0;
    std::vector<Rank> enqueue_times(elements_.size());
    for (std::uint32_t epoch = 0; epoch <= cuts_.size(); ++epoch) {
      const std::size_t first = next;
      enqueue_time = dequeue_time = cut;
      for (; next < sequence_.size() && epochs_[sequence_[next]] == epoch; ++next) {
        const std::uint32_t e = sequence_[next];
        const Rank time = std::max(enqueue_invoked(e), kind_ == QueueKind::fifo ? enqueue_time : cut);
        enqueue_times[e] = enqueue_time = time;
        layout_->put(elements_[e].insertion, time);
      }
      for (std::size_t i = first; i < next; ++i) {
        const std::uint32_t e = sequence_[i];
        if (elements_[e].removal == none) continue;
        Rank time = std::max({dequeue_invoked(e), enqueue_times[e], kind_ == QueueKind::fifo ? dequeue_time : cut});
        dequeue_time = std::max(dequeue_time, time);
        layout_->put(elements_[e].removal, time);
      }
      if (epoch == cuts_.size()) break;
      cut = cuts_[epoch];
      if (dequeue_time > cut) return layout_.reset();  // not what the argument above says: decline
      for (; empty < empties_.size() && empties_[empty].gap == cut; ++empty) layout_->put(empties_[empty].item, cut);
    }
    if (!layout_->fits(ranks_)) layout_.reset();
  }

  std::optional<SearchResult> finish() {
    SearchResult result{.engine = kind_ == QueueKind::fifo ? "queue" : "unordered-queue"};
    result.cost.configurations = items_.size();
    result.cost.peak_bytes = items_.size() * 64;
    if (stopped_) {
      result.reason = budget_.why_stopped();
      return result;
    }
    if (died()) {
      result.kind = VerdictKind::invalid;
      result.died_at = died_at_;
      result.core = core_;
      return result;
    }
    if (!layout_) return std::nullopt;
    result.kind = VerdictKind::valid;
    result.order = layout_->order(ranks_.count);
    return result;
  }

  struct Empty {
    std::uint32_t item;
    Rank gap;
  };

  const Items& items_;
  const QueueKind kind_;
  const Budget& budget_;
  const Ranks ranks_;
  std::vector<Element> elements_;
  std::vector<Empty> empties_;
  Takers takers_;  // open dequeues
  std::vector<Rank> cuts_;
  std::vector<std::uint32_t> epochs_;    // by element
  std::vector<std::uint32_t> sequence_;  // elements in the order they go through the queue
  std::optional<Layout> layout_;
  std::vector<std::uint32_t> core_;
  EventIndex died_at_ = none;
  bool stopped_ = false;
};

}  // namespace

std::optional<SearchResult> monitor_queue(const Items& items, QueueKind kind, const Budget& budget) {
  return QueueMonitor(items, kind, budget).run();
}

}  // namespace faultline
