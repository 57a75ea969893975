// That a refutation is an instance of the anomaly that it names.
#include <algorithm>
#include <map>
#include <set>

#include "verify.hpp"

namespace faultline::txn::verifier {
namespace {

std::string name_of_cycles(const std::vector<Cycle>& cycles, const Level& level) {
  std::set<Dependency::Kind> kinds;
  bool has_two_rw = false, has_adjacent_rw = false;
  for (const Cycle& cycle : cycles) {
    has_two_rw |= std::ranges::count(cycle, Dependency::rw, &Dependency::kind) > 1;
    Dependency::Kind before = cycle.back().kind;
    for (const Dependency& edge : cycle) {
      kinds.insert(edge.kind);
      has_adjacent_rw |= std::exchange(before, edge.kind) == Dependency::rw && edge.kind == Dependency::rw;
    }
  }
  if (kinds.contains(Dependency::known)) {
    switch (level.rule) {
      case Level::atomic: return level.timing == Level::any ? "fractured-read" : "missed-write";
      case Level::read_your_writes: return "missed-own-write";
      case Level::monotonic_reads: return "non-monotonic-read";
      case Level::monotonic_writes: return "reordered-writes";
      case Level::writes_follow_reads: return "write-behind-read";
      default: return "causality-violation";
    }
  }
  const std::string name = has_adjacent_rw                  ? "G2-item"
                           : has_two_rw                     ? "G-nonadjacent"
                           : kinds.contains(Dependency::rw) ? "G-single"
                           : kinds.contains(Dependency::wr) ? "G1c"
                                                            : "G0";
  return name + (kinds.contains(Dependency::real_time) ? "-realtime"
                 : kinds.contains(Dependency::session) ? "-process"
                                                       : "");
}

// The anomalies that one or two transactions show on one key.
class DirectAnomalies {
 public:
  DirectAnomalies(const StepReader& reader, Token key) : reader_(reader), key_(key) {
    for (OperationIndex txn = 0; txn < reader.history().operation_count(); ++txn) add_writes(txn);
  }

  std::set<std::string_view> of(OperationIndex one, OperationIndex other) {
    const std::vector<Step> steps = steps_on_key(one), others = steps_on_key(other);
    const Versions seen_by_other = check_reads(other, others);
    names_.clear();
    const Versions seen = check_reads(one, steps);
    const auto writes = [](const Step& step) { return step.kind != Step::read; };
    if (have_forked({steps, others})) names_.insert("incompatible-order");
    if (seen.size() > 1) names_.insert("non-repeatable-read");
    for (const auto& version : one == other ? Versions() : seen) {
      if (seen_by_other.contains(version) && std::ranges::any_of(steps, writes) && std::ranges::any_of(others, writes))
        names_.insert("lost-update");
      if (version && origins_.contains(*version) && origins_.at(*version).txn == other && one < other &&
          client_of(one) == client_of(other))
        names_.insert("write-behind-read");
    }
    return names_;
  }

 private:
  using Versions = std::set<std::optional<Token>>;  // each by its last value; nullopt is the beginning
  struct Origin {
    OperationIndex txn = none;
    std::optional<Token> previous, next;  // among the writes of that transaction to the key
  };

  [[nodiscard]] Process client_of(OperationIndex txn) const {
    return reader_.history().process(reader_.history().invoked(txn));
  }

  [[nodiscard]] std::vector<Step> steps_on_key(OperationIndex txn) const {
    std::vector<Step> steps = steps_in(reader_.steps(txn));
    std::erase_if(
        steps, [&](const Step& step) { return step.key != key_ || (step.kind == Step::read && !reader_.is_ok(txn)); });
    return steps;
  }

  void add_writes(OperationIndex txn) {
    std::vector<Step> writes = steps_on_key(txn);
    std::erase_if(writes, [](const Step& step) { return step.kind == Step::read; });
    for (std::size_t i = 0; i < writes.size(); ++i) {
      if (reader_.outcome(txn) == Outcome::fail && origins_.contains(writes[i].value)) continue;
      Origin& origin = origins_[writes[i].value] = {.txn = txn};
      if (i > 0) origin.previous = writes[i - 1].value;
      if (i + 1 < writes.size()) origin.next = writes[i + 1].value;
    }
  }

  void check_values(const std::vector<Token>& values, bool is_list) {
    if (std::set(values.begin(), values.end()).size() < values.size())
      names_.insert({"duplicate-elements", "split-appends"});
    for (std::size_t i = 0; i < values.size(); ++i) {
      const auto found = origins_.find(values[i]);
      if (found == origins_.end()) {
        names_.insert("unwritten-read");
        continue;
      }
      const Origin& origin = found->second;
      if (reader_.outcome(origin.txn) == Outcome::fail) names_.insert("G1a");
      if (is_list && ((origin.previous && (i == 0 || origin.previous != values[i - 1])) ||
                      (origin.next && i + 1 < values.size() && origin.next != values[i + 1])))
        names_.insert("split-appends");
    }
  }

  // Returns the versions of other transactions that it read.
  Versions check_reads(OperationIndex txn, const std::vector<Step>& steps) {
    Versions versions;
    std::vector<Token> own;
    bool is_overwritten = false;
    for (const Step& step : steps) {
      if (step.kind != Step::read) {
        if ((is_overwritten = step.kind == Step::write)) own.clear();
        own.push_back(step.value);
        continue;
      }
      std::vector<Token> values = elements_in(step.elements);
      if (step.form == Step::one && !reader_.saw_beginning(step)) values = {step.value};
      check_values(values, step.form == Step::list);
      if (own.size() > values.size() || !std::equal(own.rbegin(), own.rend(), values.rbegin())) {
        names_.insert("internal");
      } else if (!is_overwritten) {
        values.resize(values.size() - own.size());
        versions.insert(values.empty() ? std::nullopt : std::optional(values.back()));
      }
    }
    for (const auto& version : versions) {
      const auto found = version ? origins_.find(*version) : origins_.end();
      if (found == origins_.end()) continue;
      if (found->second.txn == txn) names_.insert("future-read");
      if (found->second.txn != txn && found->second.next) names_.insert("G1b");
    }
    return versions;
  }

  const StepReader& reader_;
  const Token key_;
  std::map<Token, Origin> origins_;  // by value
  std::set<std::string_view> names_;
};

}  // namespace

bool have_forked(std::initializer_list<std::span<const Step>> steps) {
  std::string_view longest;
  for (const std::span<const Step> some : steps) {
    for (const Step& step : some) {
      std::string_view shorter = step.elements;
      if (shorter.size() > longest.size()) std::swap(shorter, longest);
      if (!longest.starts_with(shorter)) return true;
    }
  }
  return false;
}

bool is_named_rightly(const StepReader& reader, const Level& level, const Refutation& refutation) {
  if (!refutation.cycles.empty()) return refutation.anomaly == name_of_cycles(refutation.cycles, level);
  const std::optional<Token> key = reader.find(refutation.key);
  return key && DirectAnomalies(reader, *key)
                    .of(refutation.transactions.front(), refutation.transactions.back())
                    .contains(refutation.anomaly);
}

}  // namespace faultline::txn::verifier
