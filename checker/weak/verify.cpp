// The verifier of the weaker levels. With their checker it shares accesses.hpp and updates.hpp, and nothing else.
#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "checker/consistency.hpp"
#include "log.hpp"
#include "txn/verifier/verify.hpp"
#include "updates.hpp"
#include "weak.hpp"

namespace faultline::weak {
namespace {

using txn::verifier::Objection;

bool is_a_read(const Accesses& accesses, OperationIndex o) {
  return o < accesses.all.size() && accesses.all[o].reads != none;
}

bool leave_no_choice_out(const Accesses& accesses, std::span<const LevelProof> cases, std::size_t depth = 0) {
  if (cases[0].sources.size() == depth) return true;
  const OperationIndex read = cases[0].sources[depth].first;
  std::set<OperationIndex> tried;
  while (!cases.empty() && cases[0].sources.size() > depth && cases[0].sources[depth].first == read && depth < 1000) {
    std::size_t same = 1;
    while (same < cases.size() && cases[same].sources.size() > depth &&
           cases[same].sources[depth] == cases[0].sources[depth])
      ++same;
    if (leave_no_choice_out(accesses, cases.first(same), depth + 1)) tried.insert(cases[0].sources[depth].second);
    cases = cases.subspan(same);
  }
  return tried.size() == accesses.candidates(read).size();
}

Objection check_order(const Accesses& accesses, const Isolation& claim, const VerifyOptions& options) {
  for (const LevelProof& proof : claim.proofs) {
    const Translation made = translate(accesses, claim.asked, {proof.sources.begin(), proof.sources.end()});
    const txn::StepReader reader = txn::StepReader::of(made.history, {}).value();
    if (!proof.refutation)
      return made.undecided.empty() ? txn::verifier::replay(reader, *made.level, proof, options)
                                    : "a read has no source";
    const Level* broken = find_level(proof.level);
    if (broken == nullptr || !implies(*made.level, *broken)) return "a case is about another level";
    if (Objection wrong = txn::verifier::look_up(reader, *broken, *proof.refutation, options); !wrong.empty())
      return wrong;
  }
  return leave_no_choice_out(accesses, claim.proofs) ? "" : "the cases leave a choice of sources out";
}

// By operation, the first event at which its write may have happened; `none` if it never can. A cas or an append has to
// see a write first. `is_current` says whether a write had not been replaced when a read began.
std::vector<EventIndex> earliest_effects(const Accesses& accesses,
                                         const std::function<bool(OperationIndex, OperationIndex)>& is_current) {
  std::vector<EventIndex> earliest(accesses.all.size(), none);
  std::vector<std::deque<OperationIndex>> conditional(accesses.writers.size());  // by the version that they expect
  std::set<std::pair<EventIndex, OperationIndex>> next;
  for (OperationIndex o = 0; o < accesses.all.size(); ++o) {
    if (accesses.all[o].writes == none) continue;
    if (accesses.all[o].reads == none) next.emplace(accesses.history->invoked(o), o);
    if (accesses.all[o].reads != none) conditional[accesses.all[o].reads].push_back(o);
  }
  const auto offer = [&](std::size_t version, OperationIndex write, EventIndex at) {
    for (auto& waiting = conditional[version]; !waiting.empty() && is_current(waiting.front(), write);
         waiting.pop_front())
      next.emplace(std::max(at, accesses.history->invoked(waiting.front())), waiting.front());
  };
  for (std::size_t version = 0; version < accesses.writers.size(); ++version) {
    if (std::ranges::binary_search(accesses.writers[version], none)) offer(version, none, 0);
  }
  while (!next.empty()) {
    const auto [at, write] = *next.begin();
    next.erase(next.begin());
    earliest[write] = at;
    offer(accesses.all[write].writes, write, at);
  }
  return earliest;
}

bool shows_regular(const Accesses& accesses, const LevelProof& proof) {
  const History& history = *accesses.history;
  // By key and moment: when the first of the writes that began then or later was over.
  std::map<std::uint32_t, std::map<EventIndex, EventIndex>> replaced;
  for (auto o = static_cast<OperationIndex>(accesses.all.size()); o-- > 0;) {
    auto& its = replaced[accesses.all[o].key];
    if (accesses.all[o].writes != none)
      its.emplace(history.invoked(o), std::min(accesses.end(o), its.empty() ? none : its.begin()->second));
  }
  const auto is_current = [&](OperationIndex read, OperationIndex write) {
    const auto& its = replaced[accesses.all[read].key];
    const auto later = its.lower_bound(write == none ? 0 : accesses.end(write));
    return later == its.end() || later->second > history.invoked(read);
  };
  const std::vector<EventIndex> earliest = earliest_effects(accesses, is_current);
  const auto may_see = [&](OperationIndex read, OperationIndex write) {
    return (write == none || earliest[write] < accesses.end(read)) && is_current(read, write);
  };
  if (proof.refutation) {
    const OperationIndex read = proof.refutation->transactions[0];
    const auto& writes = accesses.candidates(read);
    const auto had_begun = [&](OperationIndex write) {
      return write == none || history.invoked(write) < accesses.end(read);
    };
    const auto was_possible = [&](OperationIndex write) {
      return write == none || earliest[write] < accesses.end(read);
    };
    const std::string& name = proof.refutation->anomaly;
    const bool is_named_rightly = name == "unwritten-read"
                                      ? std::ranges::none_of(writes, was_possible)
                                      : name == (std::ranges::any_of(writes, had_begun) ? "stale-read" : "future-read");
    return is_named_rightly && std::ranges::none_of(writes, [&](OperationIndex write) { return may_see(read, write); });
  }
  const Sources sources(proof.sources.begin(), proof.sources.end());
  for (OperationIndex o = 0; o < accesses.all.size(); ++o) {
    if (accesses.all[o].is_ok && is_a_read(accesses, o) && !(sources.contains(o) && may_see(o, sources.at(o))))
      return false;
  }
  return true;
}

// Whether the read shows the initial value under its appends, and yet not every acknowledged update of its key.
bool lacks_an_update(const Accesses& accesses, OperationIndex read,
                     const std::map<std::uint32_t, std::size_t>& updates) {
  const Accesses::Composition parts = accesses.composition(read);
  const auto shown = std::ranges::count_if(parts.appends, [&](OperationIndex o) { return accesses.all[o].is_ok; });
  return accesses.writers[parts.base] == std::vector{none} && std::cmp_less(shown, updates.at(accesses.all[read].key));
}

bool shows_eventual(const Accesses& accesses, const LevelProof& proof) {
  auto last = accesses.last_reads();
  std::map<std::uint32_t, std::size_t> updates;  // how many were acknowledged, by key
  for (const auto& one : accesses.all) updates[one.key] += one.is_ok && one.writes != none ? 1 : 0;
  const auto differ = [&](OperationIndex a, OperationIndex b) {
    return accesses.all[a].reads != accesses.all[b].reads;
  };
  const auto lacks = [&](OperationIndex read) { return lacks_an_update(accesses, read, updates); };
  const auto is_unwritten = [&](const Accesses::Access& one) {
    return one.is_ok && one.reads != none && accesses.writers[one.reads].empty() &&
           !accesses.compositions.contains(one.reads);
  };
  if (proof.refutation) {
    const auto& [name, key, cited, cycles] = *proof.refutation;
    const auto& its_last = last[accesses.all[cited[0]].key];
    const auto is_final = [&](OperationIndex read) {
      return std::ranges::count(its_last, read) > 0 && accesses.had_time(read, accesses.quiet_since());
    };
    const auto is_certain = [&](OperationIndex read) {
      const auto is_ok = [&](OperationIndex w) { return w == none || accesses.all[w].is_ok; };
      const Accesses::Composition parts = accesses.composition(read);
      return is_final(read) && std::ranges::all_of(accesses.writers[parts.base], is_ok) &&
             std::ranges::all_of(parts.appends, is_ok);
    };
    if (name == "unwritten-read") return is_unwritten(accesses.all[cited[0]]);
    if (name == "lost-write") return is_final(cited[0]) && lacks(cited[0]);
    return name == "divergence" && is_certain(cited[0]) && is_certain(cited.back()) && differ(cited[0], cited.back());
  }
  if (std::ranges::any_of(accesses.all, is_unwritten)) return false;
  std::size_t most = 0;
  for (const auto& [key, reads] : last) {
    if (lacks(reads[0]) || std::ranges::adjacent_find(reads, differ) != reads.end()) return false;
    most = std::max(most, reads.size());
  }
  return most > 1;
}

Objection objection_to(const Accesses& accesses, const Isolation& claim, VerdictKind kind,
                       const VerifyOptions& options) {
  if (claim.proofs.empty() || accesses.is_ambiguous) return "it proves nothing";
  for (const LevelProof& proof : claim.proofs) {
    if (proof.refutation.has_value() != (kind == VerdictKind::invalid)) return "a proof gives another verdict";
    for (const auto& [read, source] : proof.sources) {
      if (!is_a_read(accesses, read) || !std::ranges::binary_search(accesses.candidates(read), source))
        return "a source did not write what was read";
    }
  }
  if (claim.asked == "sequential" || claim.asked == "causal" || claim.asked == "session")
    return check_order(accesses, claim, options);
  const LevelProof& proof = claim.proofs[0];
  if (proof.refutation) {
    const auto& cited = proof.refutation->transactions;
    if (cited.empty() || !is_a_read(accesses, cited[0]) || !accesses.all[cited[0]].is_ok) return "it cites no read";
  }
  return (claim.asked == "regular" && shows_regular(accesses, proof)) ||
                 (claim.asked == "eventual" && shows_eventual(accesses, proof))
             ? ""
             : "the history does not show it";
}

Result<std::string> objection_to_messages(const History& history, std::string_view model, const Isolation& claim,
                                          VerdictKind kind, const VerifyOptions& options) {
  if (claim.asked != model || claim.proofs.size() != 1) return std::string("it proves nothing");
  const LevelProof& proof = claim.proofs[0];
  if (proof.refutation.has_value() != (kind == VerdictKind::invalid))
    return std::string("a proof gives another verdict");
  if (model == "log") {
    const auto log = Log::of(history);
    if (!log) return log.error();
    return objection_to_log(log.value(), proof, options.stop);
  }
  // No proof about echoes is simpler than comparing them again.
  const auto again = decide_echo(history);
  if (!again) return again.error();
  const bool is_same = again.value().kind == kind && again.value().refutation == proof.refutation;
  return std::string(is_same ? "" : "the history does not show it");
}

}  // namespace

Verification verification_of(const std::string& objection, std::string_view level, VerdictKind kind) {
  using enum Verification::Outcome;
  if (!objection.empty()) return {objection == txn::verifier::out_of_time ? not_confirmed : rejected, kind, objection};
  return {
      confirmed, kind,
      (kind == VerdictKind::valid ? "the history is " : "the history is not ") + std::string(consistency_words(level))};
}

Verification verify(const Accesses& accesses, const Isolation& proofs, VerdictKind kind, const VerifyOptions& options) {
  if (accesses.if_formed && kind == VerdictKind::invalid)
    return verification_of(objection_to(accesses.for_refutation(), proofs, kind, options), proofs.asked, kind);
  Objection objection = objection_to(accesses, proofs, kind, options);
  if (accesses.if_formed && !objection.empty()) objection = objection_to(*accesses.if_formed, proofs, kind, options);
  return verification_of(objection, proofs.asked, kind);
}

Result<Verification> verify(const History& history, std::string_view model, const CheckOptions& meaning,
                            const Isolation& proofs, VerdictKind kind, const VerifyOptions& options) {
  if (has_messages(model)) {
    const auto objection = objection_to_messages(history, model, proofs, kind, options);
    if (!objection) return objection.error();
    return verification_of(objection.value(), proofs.asked, kind);
  }
  if (has_updates(model)) {
    const auto updates = Updates::of(history, model, meaning);
    if (!updates) return updates.error();
    return verification_of(objection_to_convergence(updates.value(), proofs, kind, options.stop), proofs.asked, kind);
  }
  CheckOptions of_level = meaning;
  of_level.consistency = proofs.asked;
  const auto accesses = Accesses::of(history, model, of_level);
  if (!accesses) return accesses.error();
  return verify(accesses.value(), proofs, kind, options);
}

}  // namespace faultline::weak
