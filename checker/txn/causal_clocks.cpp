#include "causal_clocks.hpp"

#include <algorithm>
#include <tuple>

namespace faultline::txn {
namespace {

class CausalClocks {
 public:
  CausalClocks(const Index& index, Budget& budget)
      : index_(index), budget_(budget), sessions_(index.size()), uses_(index.size()), clocks_(index.size()) {}

  std::optional<std::vector<CausalDemand>> run(std::span<const Id> order, std::uint64_t steps) {
    constexpr std::size_t most_entries = std::size_t{1} << 25;  // 256 MiB of clocks
    const std::uint64_t floor = budget_.left() - std::min(steps, budget_.left());
    prepare(order);
    for (const Id txn : order) {
      visit(txn);
      if (budget_.left() <= floor || entries_ > most_entries) return std::nullopt;
    }
    return std::move(demands_);
  }

 private:
  // Within a session, transactions ascend by id.
  struct Entry {
    Id session, writer;
  };
  using Clock = std::vector<Entry>;  // by session
  struct SessionWrite {
    Id key, session, writer, version;
    Id last_demand = none;  // the version that this one was last ordered before

    [[nodiscard]] auto place() const { return std::tuple(key, session, writer); }
  };

  [[nodiscard]] std::vector<Id> predecessors(Id txn) const {
    std::vector<Id> all{index_.transactions[txn].earlier};
    for (const Index::Read& read : index_.reads_of(txn)) all.push_back(index_.writer(read.version));
    std::ranges::sort(all);
    all.erase(std::unique(all.begin(), all.end()), all.end());
    std::erase(all, none);
    return all;
  }

  // An indeterminate transaction is a session by itself, since its client's later ones need not know it.
  void prepare(std::span<const Id> order) {
    for (const Id txn : order) {
      const Id earlier = index_.transactions[txn].earlier;
      sessions_[txn] = earlier != none && index_.reader->is_ok(txn) ? sessions_[earlier] : txn;
      for (const Id predecessor : predecessors(txn)) ++uses_[predecessor];
      index_.versions_of(txn, [&](Id v) { writes_.push_back({index_.writes[v].key, sessions_[txn], txn, v}); });
    }
    std::ranges::sort(writes_, {}, &SessionWrite::place);
  }

  Clock merged(const Clock& a, const Clock& b) {
    Clock both;
    both.reserve(std::max(a.size(), b.size()));
    auto other = b.begin();
    for (Entry entry : a) {
      while (other != b.end() && other->session < entry.session) both.push_back(*other++);
      if (other != b.end() && other->session == entry.session) entry.writer = std::max(entry.writer, (other++)->writer);
      both.push_back(entry);
    }
    both.insert(both.end(), other, b.end());
    budget_.spend(1 + both.size() / 8);
    return both;
  }

  void visit(Id txn) {
    const std::vector<Id> before = predecessors(txn);
    Clock clock;
    for (const Id predecessor : before) clock = merged(clock, clocks_[predecessor]);
    for (const Index::Read& read : index_.reads_of(txn)) {
      if (!budget_.is_spent()) add_demands(read, clock);
    }
    for (const Id predecessor : before) {
      if (--uses_[predecessor] == 0) entries_ -= std::exchange(clocks_[predecessor], Clock()).size();
    }
    if (uses_[txn] == 0) return;
    const bool writes = index_.transactions[txn].first_write != index_.transactions[txn + 1].first_write;
    clocks_[txn] = writes ? merged(clock, {{sessions_[txn], txn}}) : std::move(clock);
    entries_ += clocks_[txn].size();
  }

  // A write that the read's source knew, too, already comes before that source.
  void add_demands(const Index::Read& read, const Clock& clock) {
    const Id source = index_.writer(read.version), key = index_.writes[read.version].key;
    const std::span<const Entry> of_source = source == none ? std::span<const Entry>() : clocks_[source];
    auto shared = of_source.begin();
    budget_.spend(1 + clock.size() / 8);
    for (const Entry& entry : clock) {
      const bool is_shared = shared != of_source.end() && shared->session == entry.session;
      const Id first_new = is_shared ? (shared++)->writer + 1 : 0;
      if (first_new > entry.writer) continue;
      budget_.spend(2);
      const auto after =
          std::ranges::upper_bound(writes_, std::tuple(key, entry.session, entry.writer), {}, &SessionWrite::place);
      if (after == writes_.begin()) continue;
      SessionWrite& known = after[-1];
      if (known.place() < std::tuple(key, entry.session, first_new) || known.last_demand == read.version) continue;
      known.last_demand = read.version;
      demands_.push_back({known.version, read.version, read.txn});
      budget_.spend(32);
    }
  }

  const Index& index_;
  Budget& budget_;
  std::vector<Id> sessions_, uses_;  // by transaction: its session's first; how many successors still need its clock
  std::vector<Clock> clocks_;
  std::size_t entries_ = 0;  // of all clocks
  std::vector<SessionWrite> writes_;
  std::vector<CausalDemand> demands_;
};

}  // namespace

std::optional<std::vector<CausalDemand>> causal_demands(const Index& index, std::span<const Id> order, Budget& budget,
                                                        std::uint64_t steps) {
  return CausalClocks(index, budget).run(order, steps);
}

}  // namespace faultline::txn
