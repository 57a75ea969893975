// The levels below snapshot isolation. None of them needs a choice: each demand follows from who read what.
#include <algorithm>

#include "causal_clocks.hpp"
#include "demands.hpp"

namespace faultline::txn {
namespace {

class Knowledge {
 public:
  Knowledge(const Index& index, const Level& level, Graph& graph, Budget& budget)
      : index_(index), level_(level), graph_(graph), budget_(budget) {}

  // The search is linear where reads are fresh, however many sessions there are. Clocks are linear where sessions are
  // few, however stale the reads are. So causality gets a linear allowance for the first, and then tries the second.
  Cycles run() {
    if (level_.rule == Level::causal) {
      const std::uint64_t allowance = 2000 + 32 * std::uint64_t{index_.reads.size() + index_.writes.size()};
      floor_ = budget_.left() - std::min(allowance, budget_.left());
      search();
      if (goes_on() || !cycles_.empty() || order_by_clocks()) return std::move(cycles_);
      floor_ = 0;
    }
    search();
    return std::move(cycles_);
  }

 private:
  using Way = std::vector<Id>;

  [[nodiscard]] bool goes_on() const { return cycles_.empty() && budget_.left() > floor_; }

  void search() {
    do {
      level_.rule <= Level::causal ? look_at_reads() : look_at_clients();
      budget_.spend(index_.reads.size());
    } while (goes_on() && !graph_.take_moved().empty());
  }

  // False if the clocks are too wide.
  bool order_by_clocks() {
    const auto demands = causal_demands(index_, graph_.order(), budget_, budget_.left() / 4 * 3);
    if (!demands) return false;
    const auto explained = [&](const CausalDemand& one) {
      return reason_of(one.known, one.read, one.reader, way_between(index_.writer(one.known), one.reader).value());
    };
    Arcs arcs;
    for (const CausalDemand& one : *demands) {
      if (index_.writer(one.read) == none) return cycles_.push_back({explained(one)}), true;
      arcs.push_back({index_.writer(one.known), index_.writer(one.read), Dependency::known, one.known,
                      static_cast<Id>(reasons_.size() + arcs.size())});
    }
    const Arcs cycle = graph_.add_all(arcs);
    if (cycle.empty()) return true;
    has_order_ = false;
    cycles_.push_back(graph_.dependencies(cycle, [&](const Arc& arc, Dependency& edge) {
      edge = arc.cause < reasons_.size() ? reasons_[arc.cause] : explained((*demands)[arc.cause - reasons_.size()]);
    }));
    return true;
  }

  [[nodiscard]] Process client_of(Id txn) const {
    return index_.reader->history().process(index_.reader->history().invoked(txn));
  }

  [[nodiscard]] bool in_session(Id earlier, Id later) const {
    return earlier < later && index_.reader->is_ok(earlier) && client_of(earlier) == client_of(later);
  }

  // Whether the version that is known comes after the other in the order, as it is now.
  [[nodiscard]] bool is_behind(Id known, Id other) const {
    const Id from = index_.writer(known), to = index_.writer(other);
    return from != none && from != to && (to == none || !graph_.keeps({from, to}));
  }

  [[nodiscard]] Dependency reason_of(Id known, Id later, Id knower, Way way) const {
    const Value key = index_.reader->value_of(index_.keys[index_.writes[known].key].token);
    return {Dependency::known, index_.writer(known), index_.writer(later), key, knower, std::move(way)};
  }

  void demand(Id known, Id later, Id knower, Way way) {
    const Dependency& reason = reasons_.emplace_back(reason_of(known, later, knower, std::move(way)));
    if (reason.to == none || reason.to == reason.from) return cycles_.push_back({reason});
    const Arcs cycle =
        graph_.add({reason.from, reason.to, Dependency::known, known, static_cast<Id>(reasons_.size() - 1)});
    if (!cycle.empty())
      cycles_.push_back(
          graph_.dependencies(cycle, [&](const Arc& arc, Dependency& edge) { edge = reasons_[arc.cause]; }));
  }

  // How the reader knows of the writer, if it does. Whatever lies on the way lies between them in the order.
  std::optional<Way> way_between(Id writer, Id reader) {
    std::vector<std::pair<Id, Id>> open{{reader, none}};
    visits_.resize(index_.size());
    ++visit_;
    for (Id at = 0; at < open.size(); ++at, budget_.spend(4)) {
      const Id txn = open[at].first;
      bool is_found = level_.timing == Level::session && in_session(writer, txn);
      const auto follow = [&](Id source) {
        is_found |= source == writer;
        const bool may_lead_on =
            level_.rule == Level::causal && source != none && (!has_order_ || graph_.keeps({writer, source}));
        if (may_lead_on && std::exchange(visits_[source], visit_) != visit_) open.emplace_back(source, at);
      };
      for (const Index::Read& read : index_.reads_of(txn)) follow(index_.writer(read.version));
      if (level_.rule == Level::causal) follow(index_.transactions[txn].earlier);
      if (!is_found) continue;
      Way way;
      for (; at != 0; at = open[at].second) {
        // One hop spans any part of a session.
        if (way.empty() || !in_session(way.back(), open[open[at].second].first)) way.push_back(open[at].first);
      }
      return way;
    }
    return std::nullopt;
  }

  // Only a version between the one that was read and its reader can have been missed, and there are few.
  void look_at_reads() {
    std::vector<Id> next(index_.writes.size(), none), last(index_.keys.size());
    for (Id key = 0; key < last.size(); ++key) last[key] = index_.beginning(key);
    for (const Id txn : Way(graph_.order().begin(), graph_.order().end())) {
      for (const Index::Read& read : index_.reads_of(txn)) {
        for (Id missed = next[read.version]; missed != none; missed = next[missed], budget_.spend(1)) {
          auto way = is_behind(missed, read.version) ? way_between(index_.writer(missed), txn) : std::nullopt;
          if (way) demand(missed, read.version, txn, std::move(*way));
          if (!goes_on()) return;
        }
      }
      index_.versions_of(txn,
                         [&](Id version) { next[std::exchange(last[index_.writes[version].key], version)] = version; });
    }
  }

  void look_at_clients() {
    struct Last {
      Id client = none, version = none, txn = none;
    };
    const bool knows_by_reading = level_.rule == Level::monotonic_reads || level_.rule == Level::writes_follow_reads;
    const bool binds_reads = level_.rule == Level::monotonic_reads || level_.rule == Level::read_your_writes;
    // Each client's transactions as a list from its first. One that has never been ok knows nothing, and begins anew.
    std::vector<Id> following(index_.size(), none), tail(index_.size());
    for (Id txn = 0; txn < index_.size(); ++txn) {
      tail[txn] = txn;
      if (const Id earlier = index_.transactions[txn].earlier; earlier != none)
        following[std::exchange(tail[earlier], txn)] = txn;
    }
    std::vector<Last> by_key(index_.keys.size());
    for (Id client = 0; client < index_.size(); ++client) {
      for (Id txn = index_.transactions[client].earlier == none ? client : none; txn != none; txn = following[txn]) {
        const auto access = [&](Id version, bool reads) {
          Last& last = by_key[index_.writes[version].key];
          const bool was_read_ahead = !reads && last.version == version;
          if (reads == binds_reads && last.client == client && (was_read_ahead || is_behind(last.version, version)) &&
              goes_on())
            demand(last.version, version, txn, knows_by_reading && last.txn != txn ? Way{last.txn} : Way());
          if (reads == knows_by_reading && index_.reader->is_ok(txn)) last = {client, version, txn};
        };
        for (const Index::Read& read : index_.reads_of(txn)) access(read.version, true);
        if (index_.committed[txn]) index_.versions_of(txn, [&](Id version) { access(version, false); });
      }
    }
  }

  const Index& index_;
  const Level& level_;
  Graph& graph_;
  Budget& budget_;
  std::vector<Dependency> reasons_;
  std::vector<Id> visits_;
  Id visit_ = 0;
  std::uint64_t floor_ = 0;  // the search ends when the budget has shrunk to this
  bool has_order_ = true;
  Cycles cycles_;
};

}  // namespace

Cycles order_as_known(const Index& index, const Level& level, Graph& graph, Budget& budget) {
  return Knowledge(index, level, graph, budget).run();
}

// What failed, or may have, keeps its place in a list and has none in the order.
Cycles order_as_listed(const Index& index, Graph& graph, Budget& budget) {
  Id last = none;
  for (const Id write : index.listed) {
    if (write == none || !index.reader->is_ok(index.writer(write)) || budget.is_spent()) continue;
    const Id before = std::exchange(last, write);
    if (before == none || index.writes[before].key != index.writes[write].key ||
        index.writer(before) == index.writer(write))
      continue;
    const Arcs cycle = graph.add({index.writer(before), index.writer(write), Dependency::ww, before});
    if (!cycle.empty()) return {graph.dependencies(cycle)};
  }
  return {};
}

}  // namespace faultline::txn
