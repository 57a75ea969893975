// The order of writes that nobody has seen in order. NP-complete in general (Papadimitriou 1979), and easy where time says most of it.
//
// Versions that are known to follow each other form a *run*, which lasts from its first write to the last read of its last. Runs of one
// key must not overlap. Wherever two do in the graph's order, one is put before the other. If both ways close a cycle, the latest guess that
// these rest on is turned round, and guesses that have nothing to do with it stay (Ginsberg, "Dynamic Backtracking", 1993). If they rest on
// no guess, the cycles are the proof.
#include <algorithm>
#include <set>

#include "demands.hpp"

namespace faultline::txn {
namespace {

class WriteOrder {
 public:
  WriteOrder(const Index& index, Graph& graph, Budget& budget)
      : index_(index), graph_(graph), budget_(budget), runs_(index.keys.size()), is_waiting_(index.keys.size()) {
    for (Id version = 0; version < index.beginning(0); ++version) {
      const Index::Write& write = index.writes[version];
      if (write.before != none || write.version != version || !index.committed[write.txn]) continue;
      Id last = version;
      while (index.writes[last].after != none) last = index.writes[last].after;
      runs_[write.key].push_back({version, last});
      look_again_at(write.key);
    }
  }

  Cycles run() {
    while (!waiting_.empty() && !budget_.is_spent()) {
      for (const Id key : std::exchange(waiting_, {})) {
        is_waiting_[key] = false;
        if (const Id conflict = separate_runs(key); conflict != none) return cycles_behind(conflict);
        // What moves forward can only get into the way of others by writing.
        for (const Id node : graph_.take_moved()) {
          if (const Id txn = graph_.transaction_of(node); txn != none)
            index_.versions_of(txn, [&](Id version) { look_again_at(index_.writes[version].key); });
        }
      }
    }
    return {};
  }

 private:
  struct Run {
    Id first, last;
  };
  // Why these guesses cannot all be right: a cycle, and the conflicts that forced arcs on it.
  struct Conflict {
    Arcs cycle;
    std::vector<Id> earlier;
    std::vector<Id> guesses;  // ascending
  };
  struct Choice {
    Run earlier, later;
    Id forced_by;                // a conflict of the other way round, without its last guess; none: it is a guess
    std::vector<Id> dependents;  // of a guess: the choices that are forced by it
  };

  void look_again_at(Id key) {
    if (runs_[key].empty() || is_waiting_[key]) return;
    is_waiting_[key] = true;
    waiting_.push_back(key);
  }

  // Whether `visit` accepts all that put one before the other.
  template <class Visit>
  bool arcs_between(Run earlier, Run later, Visit visit) const {
    const Id from = index_.writer(earlier.last), to = index_.writer(later.first);
    if (from != none && !visit(Arc{from, graph_.begin_of(to), Dependency::ww, earlier.last})) return false;
    for (Id r = index_.writes[earlier.last].first_read; r != none; r = index_.reads[r].next) {
      const Id reader = index_.reads[r].txn;
      if (reader != to && !visit(Arc{graph_.begin_of(reader), to, Dependency::rw, earlier.last})) return false;
    }
    return true;
  }

  bool is_before(Run earlier, Run later) const {
    return arcs_between(earlier, later, [&](const Arc& arc) { return budget_.spend(1), graph_.keeps(arc); });
  }

  // By real time if that tells; else the one goes first whose readers are done first.
  bool seems_later(Run one, Run other) const {
    const History& history = index_.reader->history();
    const auto ends_before = [&](Run a, Run b) {
      const Id first = index_.writer(a.first);
      return index_.reader->is_ok(first) && history.completed(first) < history.invoked(index_.writer(b.last));
    };
    if (ends_before(one, other) || ends_before(other, one)) return !ends_before(one, other);
    const auto end_of = [&](Run a, Run b) {
      Id end = 0;
      arcs_between(a, b, [&](const Arc& arc) { return end = std::max(end, graph_.position(arc.from)), true; });
      return end;
    };
    return end_of(one, other) > end_of(other, one);
  }

  // The run to settle this one against: the next, unless a very stale read makes it overlap many. Passing those one by
  // one would cost a round over the key for each, so it is then settled against one half way, as in a binary search.
  std::size_t rival_of(const std::vector<Run>& runs, std::size_t overlapping) const {
    constexpr std::size_t many = 128;
    const auto overlaps = [&](std::size_t ahead) {
      if (overlapping + ahead >= runs.size()) return false;
      const Run one = runs[overlapping];
      const Run other = runs[overlapping + ahead];
      return !is_before(one, other) && !is_before(other, one);
    };
    std::size_t half_way = 1;
    for (std::size_t ahead = many; overlaps(ahead) && overlaps(2 * ahead); ahead *= 2) half_way = ahead;
    return overlapping + half_way;
  }

  // The conflict that ends the search, or none.
  Id separate_runs(Id key) {
    std::vector<Run>& runs = runs_[key];
    std::ranges::sort(runs, {}, [&](Run run) { return graph_.position(index_.writer(run.first)); });
    for (std::size_t i = 0; i < runs.size() && !budget_.is_spent(); ++i) {
      Run earlier = i == 0 ? Run{none, index_.keys[key].last_known} : runs[i - 1], later = runs[i];
      if (is_before(earlier, later)) continue;
      look_again_at(key);
      if (i > 0 && is_before(later, earlier)) continue;
      if (i > 0) later = runs[rival_of(runs, i - 1)];
      if (i > 0 && seems_later(earlier, later)) std::swap(earlier, later);
      if (const Id conflict = settle({earlier, later, i == 0 ? no_other_way : none}); conflict != none) return conflict;
    }
    return none;
  }

  Id settle(Choice choice) {
    for (Id conflict = none; !budget_.is_spent() && (conflict = make(choice)) != none;) {
      std::vector<Id>& guesses = conflicts_[conflict].guesses;
      if (guesses.empty()) return conflict;
      const Id wrong = guesses.back();
      guesses.pop_back();
      take_back(wrong);
      for (const Id dependent : std::exchange(choices_[wrong].dependents, {})) take_back(dependent);
      choice = {choices_[wrong].later, choices_[wrong].earlier, conflict};
    }
    return none;
  }

  // The conflict if it cannot be made.
  Id make(const Choice& choice) {
    budget_.spend(64);
    const auto id = static_cast<Id>(choices_.size());
    choices_.push_back(choice);
    const bool is_certain = choice.forced_by != none && conflicts_[choice.forced_by].guesses.empty();
    Conflict conflict;
    const bool is_made = arcs_between(choice.earlier, choice.later, [&](Arc arc) {
      arc.cause = id;
      return (conflict.cycle = graph_.add(arc, is_certain)).empty();
    });
    if (is_made) {
      for (const Id guess : conflicts_[choice.forced_by == none ? no_other_way : choice.forced_by].guesses)
        choices_[guess].dependents.push_back(id);
      return none;
    }
    take_back(id);
    std::set<Id> guesses;
    for (const Arc& arc : conflict.cycle) {
      if (arc.cause == none) continue;
      if (const Id forced_by = choices_[arc.cause].forced_by; forced_by == none) {
        guesses.insert(arc.cause);
      } else {
        conflict.earlier.push_back(forced_by);
        guesses.insert(conflicts_[forced_by].guesses.begin(), conflicts_[forced_by].guesses.end());
      }
    }
    conflict.guesses.assign(guesses.begin(), guesses.end());
    conflicts_.push_back(std::move(conflict));
    return static_cast<Id>(conflicts_.size() - 1);
  }

  void take_back(Id choice) {
    const Index::Write& later = index_.writes[choices_[choice].later.first];
    graph_.remove(later.txn, choice);
    graph_.remove(graph_.begin_of(later.txn), choice);
    look_again_at(later.key);
  }

  // The last one first.
  Cycles cycles_behind(Id last) const {
    Cycles cycles;
    for (std::set<Id, std::greater<>> needed{last, no_other_way}; needed.size() > 1;) {
      const Conflict& conflict = conflicts_[needed.extract(needed.begin()).value()];
      cycles.push_back(graph_.dependencies(conflict.cycle));
      needed.insert(conflict.earlier.begin(), conflict.earlier.end());
    }
    return cycles;
  }

  // What forces the run from the beginning of a key before all others.
  static constexpr Id no_other_way = 0;

  const Index& index_;
  Graph& graph_;
  Budget& budget_;
  std::vector<std::vector<Run>> runs_;  // by key, but for the one from its beginning
  std::vector<bool> is_waiting_;
  std::vector<Id> waiting_;
  std::vector<Choice> choices_;  // also those that were taken back
  std::vector<Conflict> conflicts_{1};
};

}  // namespace

Cycles order_writes(const Index& index, Graph& graph, Budget& budget) { return WriteOrder(index, graph, budget).run(); }

}  // namespace faultline::txn
