#include "every_order.hpp"

#include <algorithm>
#include <array>
#include <map>

#include <faultline/isolation.hpp>

namespace faultline::test {
namespace {

using Content = std::vector<std::int64_t>;  // of a register: one value at most
using Store = std::array<Content, 3>;

struct Deed {
  char kind;  // r, w or a
  std::size_t key;
  Content content;
};
struct Attempt {
  Process client;
  EventIndex invoked, completed;
  bool is_ok;
  std::vector<Deed> deeds;

  [[nodiscard]] bool writes(std::size_t key) const {
    return std::ranges::any_of(deeds, [&](const Deed& deed) { return deed.key == key && deed.kind != 'r'; });
  }
  [[nodiscard]] bool must_precede(const Attempt& other, Level::Timing timing) const {
    return timing != Level::any && is_ok && completed < other.invoked &&
           (timing == Level::strict || client == other.client);
  }
};

std::vector<Attempt> attempts_in(const History& history) {
  std::vector<Attempt> all;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) == Outcome::fail) continue;
    Attempt txn{history.process(history.invoked(o)), history.invoked(o), history.completed(o),
                history.outcome(o) == Outcome::ok};
    for (const Value& step : history.value(txn.is_ok ? txn.completed : txn.invoked).as_list()) {
      const auto parts = step.as_list();
      Deed deed{parts[0].as_text()[0], static_cast<std::size_t>(parts[1].as_integer())};
      for (const Value& value : parts[2].is_list() ? parts[2].as_list() : parts.last(parts[2].is_null() ? 0 : 1))
        deed.content.push_back(value.as_integer());
      if (txn.is_ok || deed.kind != 'r') txn.deeds.push_back(deed);
    }
    all.push_back(txn);
  }
  return all;
}

// Whether all its reads are right.
bool perform(const Attempt& txn, Store& store) {
  bool is_right = true;
  for (const Deed& deed : txn.deeds) {
    if (deed.kind == 'w') store[deed.key].clear();
    deed.kind == 'r' ? void(is_right &= store[deed.key] == deed.content) : store[deed.key].push_back(deed.content[0]);
  }
  return is_right;
}

// Commits count from 1; 0 is the beginning.
class OneOrder {
 public:
  explicit OneOrder(const std::vector<const Attempt*>& order) : order_(order), stores_(1), sources_(order.size() + 1) {
    for (std::size_t now = 1; now <= order.size() && reads_what_is_committed_; ++now) commit(now);
  }

  [[nodiscard]] bool shows(const Level& level) const {
    if (level.rule != Level::uncommitted && !reads_what_is_committed_) return false;
    for (std::size_t now = 1; now <= order_.size(); ++now) {
      if (!has_all_it_must(now, now - 1, level)) return false;
      if ((level.rule == Level::serial || level.rule == Level::snapshot) && !has_a_snapshot(now, level)) return false;
      if ((level.rule == Level::atomic || level.rule == Level::causal) && misses_what_it_knows(now, level))
        return false;
    }
    return level.rule == Level::uncommitted ? agrees_with_the_lists()
                                            : level.rule <= Level::serial || keeps_guarantee(level.rule);
  }

 private:
  struct Source {
    std::size_t key, commit;
  };
  [[nodiscard]] const Attempt& at(std::size_t commit) const { return *order_[commit - 1]; }
  [[nodiscard]] std::vector<std::size_t> by_invocation() const {
    std::vector<std::size_t> commits;
    while (commits.size() < order_.size()) commits.push_back(commits.size() + 1);
    std::ranges::sort(commits, {}, [&](std::size_t commit) { return at(commit).invoked; });
    return commits;
  }

  void commit(std::size_t now) {
    Store store = stores_.back();
    std::array<char, 3> written{};
    for (const Deed& deed : at(now).deeds) {
      const bool is_newest = perform({.deeds = {deed}}, store);
      if (deed.kind != 'r') {
        written[deed.key] = deed.kind;
        continue;
      }
      const Content& theirs = written[deed.key] != 0 ? stores_.back()[deed.key] : deed.content;
      std::size_t source = 0;
      while (source < now && stores_[source][deed.key] != theirs) ++source;
      reads_what_is_committed_ &= written[deed.key] != 0 ? is_newest : source < now;
      if (written[deed.key] != 'w') sources_[now].push_back({deed.key, source});
    }
    stores_.push_back(store);
  }

  [[nodiscard]] bool has_all_it_must(std::size_t now, std::size_t snapshot, const Level& level) const {
    return std::ranges::none_of(std::span(order_).subspan(snapshot),
                                [&](const Attempt* other) { return other->must_precede(at(now), level.timing); });
  }

  [[nodiscard]] bool has_a_snapshot(std::size_t now, const Level& level) const {
    for (std::size_t snapshot = level.rule == Level::serial ? now - 1 : 0; snapshot < now; ++snapshot) {
      Store store = stores_[snapshot];
      const auto collides = [&](const Deed& deed) {
        return deed.kind != 'r' && store[deed.key] != stores_[now - 1][deed.key];
      };
      if (std::ranges::none_of(at(now).deeds, collides) && has_all_it_must(now, snapshot, level) &&
          perform(at(now), store))
        return true;
    }
    return false;
  }

  [[nodiscard]] bool knows(std::size_t now, std::size_t other, const Level& level) const {
    for (std::size_t between = other + 1; level.rule == Level::causal && between < now; ++between) {
      if (knows(now, between, level) && knows(between, other, level)) return true;
    }
    return at(other).must_precede(at(now), level.timing) ||
           std::ranges::count(sources_[now], other, &Source::commit) > 0;
  }

  [[nodiscard]] bool misses_what_it_knows(std::size_t now, const Level& level) const {
    for (const Source& source : sources_[now]) {
      for (std::size_t other = source.commit + 1; other < now; ++other) {
        if (at(other).writes(source.key) && knows(now, other, level)) return true;
      }
    }
    return false;
  }

  [[nodiscard]] bool keeps_guarantee(Level::Rule rule) const {
    std::map<std::pair<Process, std::size_t>, std::size_t> read, written;
    for (const std::size_t now : by_invocation()) {
      for (const Source& source : sources_[now]) {
        const std::pair place(at(now).client, source.key);
        if ((rule == Level::read_your_writes && source.commit < written[place]) ||
            (rule == Level::monotonic_reads && source.commit < read[place]))
          return false;
        read[place] = source.commit;
      }
      for (const Deed& deed : at(now).deeds) {
        const std::pair place(at(now).client, deed.key);
        if (deed.kind == 'r') continue;
        if ((rule == Level::monotonic_writes && now < written[place]) ||
            (rule == Level::writes_follow_reads && now <= read[place]))
          return false;
        if (at(now).is_ok) written[place] = now;
      }
    }
    return true;
  }

  [[nodiscard]] bool agrees_with_the_lists() const {
    Store longest;
    std::map<std::pair<std::size_t, std::int64_t>, std::size_t> commits;
    for (const std::size_t now : by_invocation()) {
      for (const Deed& deed : at(now).deeds) {
        if (deed.kind == 'a' && at(now).is_ok) commits[{deed.key, deed.content[0]}] = now;
        if (std::set(deed.content.begin(), deed.content.end()).size() < deed.content.size()) return false;
        if (deed.kind == 'r' && deed.content.size() > longest[deed.key].size()) longest[deed.key] = deed.content;
      }
    }
    for (std::size_t key = 0; key < longest.size(); ++key) {
      std::erase_if(longest[key], [&](std::int64_t element) { return !commits.contains({key, element}); });
      if (!std::ranges::is_sorted(longest[key], {}, [&](std::int64_t element) { return commits[{key, element}]; }))
        return false;
    }
    return true;
  }

  const std::vector<const Attempt*>& order_;
  std::vector<Store> stores_;
  std::vector<std::vector<Source>> sources_;
  bool reads_what_is_committed_ = true;
};

}  // namespace

std::set<std::string_view> levels_by_every_order(const History& history) {
  const std::vector<Attempt> all = attempts_in(history);
  std::set<std::string_view> holding;
  std::vector<Level> open(levels().begin(), levels().end());
  for (unsigned chosen = 0; chosen < 1U << all.size(); ++chosen) {
    std::vector<const Attempt*> order;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if ((chosen >> i & 1) != 0) order.push_back(&all[i]);
    }
    if (std::ranges::count_if(order, &Attempt::is_ok) != std::ranges::count_if(all, &Attempt::is_ok)) continue;
    do {
      const OneOrder one(order);
      std::erase_if(open, [&](const Level& level) { return one.shows(level) && holding.insert(level.name).second; });
    } while (!open.empty() && std::ranges::next_permutation(order).found);
  }
  return holding;
}

}  // namespace faultline::test
