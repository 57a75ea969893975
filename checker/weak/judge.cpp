// From proofs to a verdict and its sentence.
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include <faultline/client_names.hpp>
#include <faultline/consistency.hpp>
#include <faultline/tested.hpp>
#include <faultline/text.hpp>

#include "weak.hpp"

namespace faultline {
namespace weak {
namespace {

std::function<bool()> stop_of(const CheckOptions& options) {
  return [&options] {
    return (options.cancelled && options.cancelled()) || (options.elapsed && options.elapsed() >= options.time_limit);
  };
}

bool shows_something(const Accesses& accesses) {
  std::set<std::uint32_t> written;
  for (const auto& one : accesses.all) {
    if (one.is_ok && one.writes != none) written.insert(one.key);
  }
  return std::ranges::any_of(accesses.all, [&](const auto& one) {
    return one.is_ok && one.reads != none &&
           (written.contains(one.key) || accesses.writers[one.reads] != std::vector{none});
  });
}

// "read x = 1 (line 4)"
std::string deed_text(const History& history, OperationIndex o) {
  const Operation deed = history.operation(o);
  const bool reads = deed.f == "read" || deed.f == "get";
  const std::string key =
      deed.key.is_null()
          ? ""
          : escape_controls(clip(deed.key.is_string() ? std::string(deed.key.as_text()) : deed.key.to_string(), 40)) +
                " = ";
  const std::uint32_t line = history.line(deed.invoked);
  return fmt::format("{} {}{} ({} {})",
                     reads                ? "read"
                     : deed.f == "append" ? "appended"
                     : deed.f == "cas"    ? "swapped"
                                          : "wrote",
                     key, clip((reads ? deed.output : deed.input).to_string(), 40), line != 0 ? "line" : "event",
                     line != 0 ? line : deed.invoked);
}

std::string_view opening(std::string_view level, const std::string& anomaly) {
  if (anomaly == "unwritten-read") return "Nobody wrote what was read";
  if (level == "regular")
    return anomaly == "stale-read" ? "A read returned what had been replaced before it began"
                                   : "A read returned what was only written later";
  if (level == "eventual")
    return anomaly == "divergence" ? "Replicas still differ in the end"
                                   : "In the end a replica has none of the acknowledged writes";
  return level == "sequential" ? "No single order keeps that of each client"
                               : "A client missed a write that it knew of";
}

Anomaly tell(const Accesses& accesses, const Isolation& claim) {
  constexpr std::size_t most_told = 10;
  const History& history = *accesses.history;
  std::set<OperationIndex> cited;
  for (const LevelProof& proof : claim.proofs) {
    std::vector<OperationIndex> its = proof.refutation->transactions;
    for (const Cycle& cycle : proof.refutation->cycles) {
      for (const Dependency& edge : cycle) {
        its.insert(its.end(), {edge.from, edge.to, edge.via});
        its.insert(its.end(), edge.witnesses.begin(), edge.witnesses.end());
      }
    }
    std::erase(its, none);
    for (const OperationIndex o : its)
      cited.insert({o, accesses.source(o, {proof.sources.begin(), proof.sources.end()}).value_or(none)});
  }
  cited.erase(none);
  const Refutation& wrong = *claim.proofs[0].refutation;
  Anomaly anomaly{
      .name = claim.proofs[0].level == claim.asked && wrong.cycles.empty() ? wrong.anomaly : "not-" + claim.asked,
      .core = {cited.begin(), cited.end()},
      .doubt = "these are what the proof cites"};
  std::vector<Value> keys;
  for (const OperationIndex o : cited) {
    if (accesses.all[o].reads != none) anomaly.culprit = o;
    if (const Value& key = history.key(history.invoked(o));
        keys.size() < most_told && std::ranges::count(keys, key) == 0)
      keys.push_back(key);
  }
  anomaly.key = keys.size() == 1 ? keys[0] : Value::list(keys);
  std::vector<OperationIndex> told = anomaly.core;
  if (claim.asked != "regular")
    std::ranges::stable_sort(told, {}, [&](OperationIndex o) { return accesses.all[o].client; });
  anomaly.sentence = opening(claim.asked, wrong.anomaly);
  for (std::size_t i = 0; i < std::min(told.size(), most_told); ++i) {
    const bool goes_on = i > 0 && accesses.all[told[i]].client == accesses.all[told[i - 1]].client;
    anomaly.sentence +=
        (goes_on ? ", then "
                 : fmt::format("{} client {} ", i == 0 ? ':' : ';', client_text(history, history.invoked(told[i])))) +
        deed_text(history, told[i]);
  }
  anomaly.sentence += told.size() > most_told ? fmt::format("; and {} more.", told.size() - most_told) : ".";
  return anomaly;
}

}  // namespace

Result<Verdict> judge(const History& history, std::string_view model, const CheckOptions& options) {
  constexpr std::uint64_t bytes_of_an_operation = 800, effort = 2'000'000;
  const std::string& level = options.consistency;
  Verdict verdict{.model = std::string(model),
                  .engine = "sources",
                  .operations = history.operation_count(),
                  .keys = 1,
                  .consistency = Isolation{level}};
  if (verdict.operations * bytes_of_an_operation > options.memory_limit)
    return verdict.unfinished = "memory limit", verdict;
  const auto accesses = Accesses::of(history, model, options);
  if (!accesses) return accesses.error();
  auto& proofs = verdict.consistency->proofs;
  proofs = decide(accesses.value(), level, 1, stop_of(options));
  if (proofs.empty() && level != "eventual") {
    // What is linearizable keeps these levels, and time makes that the easier search.
    CheckOptions strictest = options;
    strictest.consistency.clear();
    strictest.explain = false;
    if (auto strict = check(history, model, strictest); strict && strict.value().kind == VerdictKind::valid)
      return strict;
    proofs = decide(accesses.value(), level, effort, stop_of(options));
  }
  if (proofs.empty()) {
    verdict.reason = accesses.value().is_ambiguous ? "Undecided: texts can be divided into appends in several ways. "
                                                     "Append texts of which none ends in another."
                     : level == "eventual"
                         ? "Undecided: replicas were not seen to agree. End with a read from each, a second or more "
                           "after the last write and fault."
                         : "Undecided: there are too many orders to try. Write each value to a key once.";
  } else if (proofs[0].refutation) {
    verdict.kind = VerdictKind::invalid;
    verdict.reason = verdict.anomalies.emplace_back(tell(accesses.value(), *verdict.consistency)).sentence;
  } else {
    verdict.kind = VerdictKind::valid;
  }
  verdict.by_key = {{.kind = verdict.kind, .engine = verdict.engine, .operations = verdict.operations}};
  if (verdict.kind == VerdictKind::valid && !shows_something(accesses.value())) {
    verdict.kind = VerdictKind::unknown;
    verdict.reason = "Nothing was tested: no key was both written and read.";
  }
  for (OperationIndex o = 0; o < verdict.operations; ++o) {
    if (history.outcome(o) != Outcome::ok)
      ++(history.outcome(o) == Outcome::fail ? verdict.failed_operations : verdict.open_operations);
  }
  return verdict;
}

}  // namespace weak

std::string_view consistency_words(std::string_view level) {
  constexpr std::array words{"linearizable", "sequentially consistent", "causally consistent",
                             "regular",      "session consistent",      "eventually consistent"};
  return words.at(static_cast<std::size_t>(std::ranges::find(consistency_levels, level) - consistency_levels.begin()));
}

bool has_weaker_levels(std::string_view model) {
  return model == "register" || model == "cas-register" || model == "kv";
}

Result<void> refuse_level(std::string_view model, std::string_view level) {
  const auto known = std::span(consistency_levels).first(has_weaker_levels(model) ? consistency_levels.size() : 1);
  if (model == transactions_model ? find_level(level) != nullptr : std::ranges::count(known, level) > 0) return {};
  return Error::bad_input(
      fmt::format("--consistency {}: the model {} has no such level", escape_controls(level), model),
      model == transactions_model ? "name an isolation level, such as serializable"
      : model == "bank"           ? "--model bank-total asks only for the right total, as snapshot isolation keeps it"
                                  : fmt::format("it has: {}", fmt::join(known, ", ")));
}

std::vector<std::string> weaker_levels(const History& history, std::string_view model, const CheckOptions& options) {
  if (history.operation_count() > std::min<std::uint64_t>(100'000, options.memory_limit / 2000)) return {};
  const auto accesses = weak::Accesses::of(history, model, options);
  std::vector<std::string> holding;
  for (const std::string level : {"sequential", "causal", "session", "regular", "eventual"}) {
    if (!accesses || (!holding.empty() && level != "regular")) continue;
    const Isolation claim{level, weak::decide(accesses.value(), level, 10'000, weak::stop_of(options))};
    if (claim.proofs.empty() || claim.proofs[0].refutation) continue;
    if (weak::verify(history, model, options, claim, VerdictKind::valid, {.stop = weak::stop_of(options)})
            .value()
            .outcome == Verification::Outcome::confirmed)
      holding.push_back(level);
  }
  return holding;
}

}  // namespace faultline
