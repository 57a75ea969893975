// From proofs to a verdict.
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include <faultline/text.hpp>

#include "checker/consistency.hpp"
#include "checker/verdict_worth.hpp"
#include "history/read/mapping/inferences.hpp"
#include "log.hpp"
#include "updates.hpp"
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

std::string why_undecided(const Accesses& accesses, const CheckOptions& options) {
  if (accesses.is_ambiguous)
    return "Undecided: texts can be divided into appends in several ways. Append texts of which none ends in another.";
  if (options.consistency == "eventual")
    return "Undecided: replicas were not seen to agree. End with a read from each, a second or more after the last "
           "write and fault.";
  if (stop_of(options)())
    return fmt::format("The search stopped: {}.",
                       options.cancelled && options.cancelled() ? "interrupted" : "time limit");
  const bool has_repeats =
      std::ranges::any_of(accesses.writers, [](const auto& writers) { return writers.size() > 1; });
  if (accesses.if_formed)
    return "Undecided: there are too many orders to try, or it matters which cas that timed out found its text. Write "
           "each value to a key once.";
  return has_repeats ? "Undecided: there are too many orders to try. Write each value to a key once."
                     : "Undecided: there are too many orders to try.";
}

// Completes a verdict whose kind is known.
Verdict with_counts(Verdict verdict, const History& history) {
  verdict.by_key = {{.kind = verdict.kind, .engine = verdict.engine, .operations = verdict.operations}};
  for (OperationIndex o = 0; o < verdict.operations; ++o) {
    if (history.outcome(o) != Outcome::ok)
      ++(history.outcome(o) == Outcome::fail ? verdict.failed_operations : verdict.open_operations);
  }
  return verdict;
}

Result<Verdict> judge_updates(const History& history, std::string_view model, const CheckOptions& options) {
  const auto updates = Updates::of(history, model, options);
  if (!updates) return updates.error();
  const auto [proof, doubt] = decide_convergence(updates.value(), stop_of(options));
  Verdict verdict{.model = std::string(model),
                  .engine = "convergence",
                  .reason = doubt,
                  .operations = history.operation_count(),
                  .keys = 1,
                  .consistency = Isolation{std::string(updates.value().level())}};
  if (proof) verdict.consistency->proofs = {*proof};
  if (proof) verdict.kind = proof->refutation ? VerdictKind::invalid : VerdictKind::valid;
  if (verdict.kind == VerdictKind::invalid)
    verdict.reason = verdict.anomalies.emplace_back(explain_convergence(updates.value(), *proof->refutation)).sentence;
  return with_counts(std::move(verdict), history);
}

Result<Decision> decide_messages(const History& history, std::string_view model, const CheckOptions& options) {
  if (!options.initial.is_null() || options.capacity || options.least_first) {
    return Error::bad_input(fmt::format("--initial, --capacity and --least-first do not apply to the model {}", model),
                            "remove them");
  }
  if (model == "echo") return decide_echo(history);
  const auto log = Log::of(history);
  if (!log) return log.error();
  return decide_log(log.value(), stop_of(options));
}

Result<Verdict> judge_messages(const History& history, std::string_view model, const CheckOptions& options) {
  const auto decided = decide_messages(history, model, options);
  if (!decided) return decided.error();
  const auto& [kind, reason, refutation, excerpt] = decided.value();
  Verdict verdict{.model = std::string(model),
                  .engine = std::string(model),
                  .reason = reason,
                  .operations = history.operation_count(),
                  .keys = 1,
                  .consistency = Isolation{std::string(model)}};
  verdict.kind = kind;
  if (kind != VerdictKind::unknown) verdict.consistency->proofs = {{verdict.model, refutation}};
  if (refutation) {
    const Value& key = model == "log" ? refutation->key : history.key(history.invoked(refutation->transactions[0]));
    verdict.anomalies.push_back({.key = key,
                                 .name = refutation->anomaly,
                                 .sentence = reason,
                                 .culprit = refutation->transactions[0],
                                 .core = refutation->transactions,
                                 .doubt = "the proof cites these operations",
                                 .excerpt = excerpt});
    std::ranges::sort(verdict.anomalies[0].core);
  }
  return with_counts(std::move(verdict), history);
}

}  // namespace

bool has_messages(std::string_view model) { return std::ranges::count(message_models, model) > 0; }

Result<Verdict> judge(const History& history, std::string_view model, const CheckOptions& options) {
  if (has_messages(model)) return judge_messages(history, model, options);
  if (has_updates(model)) return judge_updates(history, model, options);
  constexpr std::uint64_t bytes_of_an_operation = 800;
  const std::string& level = options.consistency;
  Verdict verdict{.model = std::string(model),
                  .engine = "sources",
                  .operations = history.operation_count(),
                  .keys = 1,
                  .consistency = Isolation{level}};
  if (verdict.operations * bytes_of_an_operation > options.memory_limit)
    return verdict.unfinished = stopped_by_memory, verdict;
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
    proofs = decide(accesses.value(), level, full_effort, stop_of(options));
  }
  if (proofs.empty()) {
    verdict.reason = why_undecided(accesses.value(), options);
  } else if (proofs[0].refutation) {
    verdict.kind = VerdictKind::invalid;
    verdict.reason =
        verdict.anomalies.emplace_back(tell(accesses.value().for_refutation(), *verdict.consistency)).sentence;
  } else {
    verdict.kind = VerdictKind::valid;
  }
  verdict = with_counts(std::move(verdict), history);
  if (verdict.kind == VerdictKind::valid && !shows_something(accesses.value())) {
    verdict.kind = VerdictKind::unknown;
    verdict.reason = "Nothing was tested: no key was both written and read.";
  }
  return verdict;
}

}  // namespace weak

std::string_view consistency_words(std::string_view level) {
  if (level == at_least_once) return "delivered at least once";
  if (level == "log") return "a consistent log";
  if (level == "echo") return "echoed correctly";
  constexpr std::array words{"linearizable", "sequentially consistent", "causally consistent",
                             "regular",      "session consistent",      "eventually consistent"};
  return words.at(static_cast<std::size_t>(std::ranges::find(consistency_levels, level) - consistency_levels.begin()));
}

namespace {

// The strictest first.
std::vector<std::string_view> levels_of_model(std::string_view model) {
  if (model == "register" || model == "cas-register" || model == "kv")
    return {consistency_levels.begin(), consistency_levels.end()};
  if (model == "set" || model == "counter") return {"linearizable", "eventual"};
  if (weak::has_messages(model)) return {model};
  return {model == "total-queue" ? at_least_once : weak::has_updates(model) ? "eventual" : "linearizable"};
}

}  // namespace

bool has_weaker_levels(std::string_view model) { return levels_of_model(model).size() > 1; }

bool keeps_bank_total(std::string_view model, std::string_view level) {
  const Level* isolation = find_level(level);
  return model.starts_with("bank-total") && isolation != nullptr &&
         implies(*isolation, *find_level("snapshot-isolation"));
}

Result<void> refuse_level(std::string_view model, std::string_view level) {
  if (keeps_bank_total(model, level)) return {};
  if (model.starts_with("bank-total") && find_level(level) != nullptr) {
    return Error::bad_input(fmt::format("--consistency {}: that level does not keep the total of the accounts", level),
                            "name snapshot-isolation or a stronger level, or use the workload append");
  }
  const std::vector<std::string_view> known = levels_of_model(model);
  if (model == transactions_model ? find_level(level) != nullptr : std::ranges::count(known, level) > 0) return {};
  return Error::bad_input(
      fmt::format("--consistency {}: the model {} has no such level", escape_controls(level), model),
      model == transactions_model ? "name an isolation level, such as serializable"
      : model == "bank"           ? "--model bank-total checks only the total, which snapshot isolation preserves"
                                  : fmt::format("it has: {}", fmt::join(known, ", ")));
}

std::vector<std::string> weaker_levels(const History& history, std::string_view model, const CheckOptions& options) {
  if (history.operation_count() > std::min<std::uint64_t>(100'000, options.memory_limit / 2000)) return {};
  const auto stop = weak::stop_of(options);
  if (weak::has_updates(model)) {
    const auto updates = weak::Updates::of(history, model, options);
    const auto proof = updates ? weak::decide_convergence(updates.value(), stop).proof : std::nullopt;
    const bool holds =
        proof &&
        weak::objection_to_convergence(updates.value(), {"eventual", {*proof}}, VerdictKind::valid, stop).empty();
    return holds ? std::vector<std::string>{"eventual"} : std::vector<std::string>();
  }
  std::vector<std::string> holding;
  CheckOptions meaning = options;
  std::optional<weak::Accesses> accesses;
  for (const std::string level : {"sequential", "causal", "session", "regular", "eventual"}) {
    if ((!holding.empty() && level != "regular") || stop()) continue;
    if (lacks_invocations(history) && (level == "regular" || level == "eventual")) continue;  // They need real time.
    meaning.consistency = level;
    // Only the level `eventual` reads the history in a way of its own.
    if (!accesses || level == "eventual") {
      auto read = weak::Accesses::of(history, model, meaning);
      if (!read) break;
      accesses = std::move(read).value();
    }
    // The session guarantees are causality for each key, which has just failed if there is only one.
    const auto is_first_key = [](const weak::Accesses::Access& access) { return access.key == 0; };
    if (level == "session" && std::ranges::all_of(accesses->all, is_first_key)) continue;
    const Isolation claim{level, weak::decide(accesses.value(), level, 10'000, stop)};
    if (claim.proofs.empty() || claim.proofs[0].refutation) continue;
    if (weak::verify(accesses.value(), claim, VerdictKind::valid, {.stop = stop}).outcome ==
        Verification::Outcome::confirmed)
      holding.push_back(level);
  }
  return holding;
}

}  // namespace faultline
