// With the sources of all reads known, a level is one of transactions. Where values repeat, sources are tried.
#include <algorithm>

#include "history/finding_classes.hpp"
#include "txn/judge.hpp"
#include "weak.hpp"

namespace faultline::weak {
namespace {

using Proofs = std::vector<LevelProof>;

Proofs refuted(std::string_view level, ClassName anomaly, std::vector<OperationIndex> operations) {
  return {{std::string(level), Refutation{.anomaly = anomaly, .transactions = std::move(operations)}}};
}

// For each read, of the writes of its value that began before it ended, the one that began last; or `none`.
Sources freshest_sources(const Accesses& accesses) {
  Sources sources;
  std::vector<OperationIndex> freshest(accesses.writers.size(), none);
  for (EventIndex event = 0; event < accesses.history->size(); ++event) {
    const OperationIndex o = accesses.history->operation_of(event);
    if (o == none) continue;
    const Accesses::Access& access = accesses.all[o];
    if (access.reads != none) sources[o] = freshest[access.reads];
    if (access.writes != none && event == accesses.history->invoked(o)) freshest[access.writes] = o;
  }
  return sources;
}

class SourceSearch {
 public:
  SourceSearch(const Accesses& accesses, std::string_view level, std::uint64_t effort,
               const std::function<bool()>& stop)
      : accesses_(accesses), level_(level), effort_(effort), stop_(stop), guesses_(freshest_sources(accesses)) {
    std::erase_if(guesses_, [&](const auto& guess) { return accesses.candidates(guess.first).size() < 2; });
    for (auto& [read, source] : guesses_) source = std::min(source, accesses.candidates(read).back());
  }

  Proofs run() { return refutes({}) || (!proofs_.empty() && !proofs_[0].refutation) ? std::move(proofs_) : Proofs(); }

 private:
  using Path = std::vector<std::pair<OperationIndex, OperationIndex>>;

  std::optional<LevelProof> attempt(const Translation& made) {
    effort_ -= std::min<std::uint64_t>(effort_, accesses_.all.size() + 20);
    const auto reader = txn::StepReader::of(made.history, {});
    return txn::decide(txn::make_index(reader.value()).value(), *made.level, stop_);
  }

  bool refutes(Path path) {
    constexpr std::size_t deepest = 200;
    if (effort_ == 0 || path.size() > deepest || stop_()) return false;
    const Sources chosen(path.begin(), path.end());
    Translation made = translate(accesses_, level_, chosen);
    const std::vector<OperationIndex> undecided = made.undecided;
    std::optional<LevelProof> proof = attempt(std::exchange(made, {}));
    if (proof && proof->refutation) return proofs_.emplace_back(std::move(*proof)).sources = std::move(path), true;
    Sources all = chosen;
    all.insert(guesses_.begin(), guesses_.end());
    if (proof && !undecided.empty()) proof = attempt(translate(accesses_, level_, all));
    if (!proof) return false;
    if (!proof->refutation) return proof->sources.assign(all.begin(), all.end()), proofs_ = {std::move(*proof)}, false;
    const OperationIndex read = to_blame(*proof->refutation, undecided);
    std::vector<OperationIndex> sources = accesses_.candidates(read);
    std::ranges::stable_sort(sources, {}, [&](OperationIndex source) {
      return source == none ? read : std::max(source, read) - std::min(source, read);
    });
    path.emplace_back(read, none);
    return std::ranges::all_of(sources,
                               [&](OperationIndex source) { return path.back().second = source, refutes(path); });
  }

  static OperationIndex to_blame(const Refutation& wrong, const std::vector<OperationIndex>& undecided) {
    std::vector<OperationIndex> cited = wrong.transactions;
    for (const Cycle& cycle : wrong.cycles) {
      for (const Dependency& edge : cycle) cited.insert(cited.end(), {edge.from, edge.via});
    }
    const auto found =
        std::ranges::find_if(cited, [&](OperationIndex o) { return std::ranges::binary_search(undecided, o); });
    return found == cited.end() ? undecided.front() : *found;
  }

  const Accesses& accesses_;
  std::string_view level_;
  std::uint64_t effort_;
  const std::function<bool()>& stop_;
  Sources guesses_;
  Proofs proofs_;
};

// An acknowledged update that no order of the updates lets this read miss; none if there is no such update. Only a read
// that begins with the initial value has one, because a write replaces whatever is ordered before it.
OperationIndex missed_update(const Accesses& accesses, OperationIndex read,
                             const std::vector<OperationIndex>& updates) {
  const Accesses::Composition parts = accesses.composition(read);
  if (accesses.writers[parts.base][0] != none) return none;
  const auto missed =
      std::ranges::find_if(updates, [&](OperationIndex o) { return !std::ranges::binary_search(parts.appends, o); });
  return missed == updates.end() ? none : *missed;
}

Proofs decide_eventual(const Accesses& accesses) {
  std::map<std::uint32_t, std::vector<OperationIndex>> updates;  // the acknowledged ones, by key
  for (OperationIndex o = 0; o < accesses.all.size(); ++o) {
    const Accesses::Access& access = accesses.all[o];
    if (access.is_ok && access.writes != none) updates[access.key].push_back(o);
    if (access.is_ok && access.reads != none && accesses.candidates(o).empty() &&
        !accesses.compositions.contains(access.reads))
      return refuted("eventual", "unwritten-read", {o});
  }
  const EventIndex quiet = accesses.quiet_since();
  const auto is_indeterminate = [&](OperationIndex w) { return w != none && !accesses.all[w].is_ok; };
  bool is_compared = false, is_in_doubt = false;
  for (auto [key, reads] : accesses.last_reads()) {
    std::ranges::sort(reads);
    is_compared |= reads.size() > 1;
    OperationIndex first = none;  // of the reads that are compared
    for (const OperationIndex read : reads) {
      const OperationIndex missed = missed_update(accesses, read, updates[key]);
      is_in_doubt |= accesses.all[read].reads != accesses.all[reads[0]].reads || missed != none;
      if (!accesses.had_time(read, quiet)) continue;
      // A write with an unknown outcome may take effect between two reads.
      const Accesses::Composition parts = accesses.composition(read);
      if (std::ranges::none_of(accesses.writers[parts.base], is_indeterminate) &&
          std::ranges::none_of(parts.appends, is_indeterminate)) {
        if (first == none) first = read;
        if (accesses.all[read].reads != accesses.all[first].reads)
          return refuted("eventual", "divergence", {read, first});
      }
      if (missed != none)
        return refuted("eventual", "lost-write", parts.appends.empty() ? std::vector{read} : std::vector{read, missed});
    }
  }
  if (!is_compared || is_in_doubt) return {};
  return Proofs{{"eventual"}};
}

Proofs decide_as_read(const Accesses& accesses, std::string_view level, std::uint64_t effort,
                      const std::function<bool()>& stop) {
  if (accesses.is_ambiguous) return {};
  if (level == "regular") return {decide_regular(accesses)};
  return level == "eventual" ? decide_eventual(accesses) : SourceSearch(accesses, level, effort, stop).run();
}

}  // namespace

Proofs decide(const Accesses& accesses, std::string_view level, std::uint64_t effort,
              const std::function<bool()>& stop) {
  if (!accesses.if_formed) return decide_as_read(accesses, level, effort, stop);
  Proofs proofs = decide_as_read(accesses.for_refutation(), level, effort, stop);
  if (!proofs.empty() && proofs[0].refutation) return proofs;
  for (const Accesses* reading : {&accesses, accesses.if_formed.get()}) {
    proofs = decide_as_read(*reading, level, effort, stop);
    if (!proofs.empty() && !proofs[0].refutation) return proofs;
  }
  return {};
}

}  // namespace faultline::weak
