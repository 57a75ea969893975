#include "graph.hpp"

#include <algorithm>
#include <queue>

namespace faultline::txn {

namespace {

using enum Dependency::Kind;

// Instead of a position: its arcs are being followed.
constexpr Id being_placed = none - 1;

}  // namespace

Graph::Graph(const Index& index, const Level& level, Budget& budget)
    : index_(index),
      level_(level),
      budget_(budget),
      is_isolated_(level.rule == Level::snapshot || level.rule == Level::serial),
      begins_(level.rule == Level::snapshot ? index.size() : 0),
      barriers_(begins_ + index.size()),
      positions_(barriers_ + (level.timing == Level::strict ? index.completions.size() : 0), none) {}

template <class Visit>
void Graph::arcs_into_version(Id version, bool to_begin, bool to_commit, Visit visit) const {
  const Index::Write& write = index_.writes[version];
  if (!is_isolated_ && !index_.keys[write.key].is_list) return;
  const Id before = write.before != none ? write.before : index_.keys[write.key].last_known;
  if (to_begin && index_.writer(before) != none) visit(Arc{index_.writer(before), begin_of(write.txn), ww, before});
  // All readers before all later writers would be too many; order_writes() sees to the rest.
  Id most = !is_isolated_ || !to_commit ? 0 : write.before != none ? none : 16;
  for (Id r = index_.writes[before].first_read; r != none && most-- > 0; r = index_.reads[r].next) {
    if (index_.reads[r].txn != write.txn) visit(Arc{begin_of(index_.reads[r].txn), write.txn, rw, before});
  }
}

// Those that are not added.
template <class Visit>
void Graph::arcs_into(Id node, Visit visit) const {
  if (node >= barriers_) {
    visit(Arc{index_.completions[node - barriers_], node});
    if (node > barriers_) visit(Arc{node - 1, node});
    return;
  }
  const Id txn = transaction_of(node);
  const bool is_begin = node >= begins_, is_commit = node == txn;
  const Index::Transaction& its = index_.transactions[txn];
  if (!is_begin) visit(Arc{begin_of(txn), node});
  if (is_begin && level_.timing == Level::strict && its.completed_before > 0)
    visit(Arc{barriers_ + its.completed_before - 1, node});
  if (is_begin && level_.timing == Level::session && its.earlier != none) visit(Arc{its.earlier, node, session});
  if (level_.rule == Level::uncommitted) return;
  for (const Index::Read& read : is_begin ? index_.reads_of(txn) : std::span<const Index::Read>()) {
    if (index_.writer(read.version) != none) visit(Arc{index_.writer(read.version), node, wr, read.version});
  }
  index_.versions_of(txn, [&](Id version) { arcs_into_version(version, is_begin, is_commit, visit); });
}

// After all that it needs, depth first. A node on a cycle if that cannot be done.
[[gnu::flatten]] Id Graph::place(Id root, std::vector<Id>& stack) {
  Id on_cycle = none;
  for (stack.push_back(root); !stack.empty() && on_cycle == none;) {
    const Id node = stack.back();
    if (positions_[node] == none) {
      positions_[node] = being_placed;
      const auto follow = [&](const Arc& arc) {
        if (positions_[arc.from] == being_placed) on_cycle = arc.from;
        if (positions_[arc.from] == none) stack.push_back(arc.from);
      };
      arcs_into(node, follow);
      for (Id a = first_added_.empty() ? none : first_added_[node]; a != none; a = added_[a].next)
        follow(added_[a].arc);
      continue;
    }
    stack.pop_back();
    if (positions_[node] != being_placed) continue;
    positions_[node] = static_cast<Id>(order_.size());
    order_.push_back(node);
  }
  return on_cycle;
}

Arcs Graph::sort() {
  order_.reserve(positions_.size());
  std::vector<Id> stack;
  for (Id i = 0; i < index_.completions.size(); ++i) {
    const Id on_cycle = place(level_.timing == Level::strict ? barriers_ + i : index_.completions[i], stack);
    if (on_cycle != none) return short_cycle(on_cycle);
  }
  return {};
}

// The cheapest way from source to sink, found backwards (Dijkstra). Without one, all that leads to the sink from there on is in reached_.
Arcs Graph::search(Id source, Id sink, Id least_position) {
  constexpr std::uint64_t of_a_step = 4, of_a_doubt = 4096;
  is_reached_.resize(positions_.size());
  for (const Id node : reached_) is_reached_[node] = false;
  reached_.clear();
  std::vector<std::pair<Arc, Id>> ways{{Arc{sink}, none}};  // each with the way on from there
  std::priority_queue<std::pair<std::uint64_t, Id>, std::vector<std::pair<std::uint64_t, Id>>, std::greater<>> open;
  for (open.emplace(0, 0); !open.empty(); budget_.spend(8)) {
    const auto next = open.top();
    open.pop();
    const Id node = ways[next.second].first.from;
    if (node == source && next.second != 0) {
      Arcs path;
      for (Id way = next.second; way != 0; way = ways[way].second) path.push_back(ways[way].first);
      return path;
    }
    if (is_reached_[node]) continue;
    is_reached_[reached_.emplace_back(node)] = true;
    const auto follow = [&](const Arc& arc, std::uint64_t cost = 0) {
      if (positions_[arc.from] < least_position || (is_reached_[arc.from] && arc.from != source)) return;
      // Of equally short cycles, one without time and with few rw refutes most.
      cost += arc.kind == real_time ? (arc.from < barriers_ && arc.to >= barriers_ ? of_a_step + 2 : 0)
                                    : of_a_step + (arc.kind == rw || arc.kind == session);
      open.emplace(next.first + cost, static_cast<Id>(ways.size()));
      ways.emplace_back(arc, next.second);
    };
    arcs_into(node, follow);
    for (Id a = first_added_.empty() ? none : first_added_[node]; a != none; a = added_[a].next)
      follow(added_[a].arc, added_[a].is_certain ? 0 : of_a_doubt);
  }
  return {};
}

// What has its place is on no cycle.
Arcs Graph::short_cycle(Id member) {
  constexpr std::size_t most_tries = 8, most_reached = 20'000;
  const Arcs first = search(member, member, being_placed);
  Arcs best = first;
  std::size_t tries = 0, reached = reached_.size();
  for (const Arc& arc : first) {
    if (arc.to >= barriers_) continue;
    if (++tries > most_tries || reached >= most_reached || dependencies(best).size() <= 2) break;
    Arcs other = search(arc.to, arc.to, being_placed);
    reached += reached_.size();
    if (dependencies(other).size() < dependencies(best).size()) best = std::move(other);
  }
  return best;
}

Arcs Graph::add(const Arc& arc, bool is_certain) {
  if (!keeps(arc)) {
    const Id first = positions_[arc.to], last = positions_[arc.from];
    if (Arcs cycle = search(arc.to, arc.from, first); !cycle.empty()) return cycle.push_back(arc), cycle;
    std::stable_partition(order_.begin() + first, order_.begin() + last + 1,
                          [&](Id node) -> bool { return is_reached_[node]; });
    for (Id at = first; at <= last; ++at) positions_[order_[at]] = at;
    moved_.insert(moved_.end(), reached_.begin(), reached_.end());
    budget_.spend((last - first) / 4);
  }
  first_added_.resize(positions_.size(), none);
  added_.push_back({arc, std::exchange(first_added_[arc.to], static_cast<Id>(added_.size())), is_certain});
  return {};
}

Arcs Graph::add_all(const Arcs& arcs) {
  first_added_.resize(positions_.size(), none);
  for (const Arc& arc : arcs)
    added_.push_back({arc, std::exchange(first_added_[arc.to], static_cast<Id>(added_.size())), true});
  std::ranges::fill(positions_, none);
  order_.clear();
  moved_.clear();
  return sort();
}

void Graph::remove(Id node, Id cause) {
  if (first_added_.empty()) return;
  for (Id* link = &first_added_[node]; *link != none;) {
    Added& added = added_[*link];
    added.arc.cause == cause ? void(*link = added.next) : void(link = &added.next);
  }
}

Cycle Graph::dependencies(const Arcs& arcs, const std::function<void(const Arc&, Dependency&)>& fill_known) const {
  const History& history = index_.reader->history();
  // Only an arc that leaves a transaction counts; it leads to where the next one does.
  Arcs leaving = arcs;
  std::erase_if(leaving, [&](const Arc& arc) {
    return arc.from >= barriers_ || transaction_of(arc.from) == transaction_of(arc.to);
  });
  std::ranges::rotate(
      leaving, std::ranges::find_if(leaving, [](const Arc& arc) { return arc.kind != ww && arc.kind != session; }));
  Cycle cycle;
  for (std::size_t i = 0; i < leaving.size(); ++i) {
    const Arc &arc = leaving[i], &next = leaving[(i + 1) % leaving.size()];
    Dependency edge{.kind = arc.kind, .from = transaction_of(arc.from), .to = transaction_of(next.from)};
    if (edge.kind == real_time &&
        history.process(history.invoked(edge.from)) == history.process(history.invoked(edge.to)))
      edge.kind = session;
    if (arc.version != none) {
      const Index::Write& write = index_.writes[arc.version];
      const Index::Key& key = index_.keys[write.key];
      edge.key = index_.reader->value_of(key.token);
      if (arc.kind == rw) edge.via = write.txn;
      const bool is_listed = key.is_list && (write.before != none || level_.rule == Level::uncommitted);
      if (is_listed && (arc.kind == ww || arc.kind == rw)) edge.witnesses = {key.longest_reader};
    }
    if (arc.kind == known && fill_known) fill_known(arc, edge);
    // One edge will do for a client's order, and for versions that follow each other.
    Dependency* last = cycle.empty() ? nullptr : &cycle.back();
    const bool is_later = last != nullptr && edge.kind == ww && edge.key == last->key && arc.cause == none &&
                          leaving[i - 1].cause == none && level_.rule != Level::uncommitted &&
                          (last->kind == ww || (last->kind == rw && next.kind != rw));
    const bool goes_on =
        last != nullptr && last->from != edge.to && (is_later || (last->kind == session && edge.kind == session));
    goes_on ? void(last->to = edge.to) : cycle.push_back(std::move(edge));
  }
  return cycle;
}

LevelProof Graph::proof() const {
  LevelProof proof{.level = std::string(level_.name)};
  proof.order.reserve(index_.size());
  std::vector<Id> began(begins_);
  for (const Id node : order_) {
    if (node < index_.size()) {
      proof.order.push_back(node);
      if (begins_ > 0) proof.snapshots.push_back(began[node]);
    } else if (node < barriers_) {
      began[node - begins_] = static_cast<Id>(proof.order.size());
    }
  }
  return proof;
}

}  // namespace faultline::txn
