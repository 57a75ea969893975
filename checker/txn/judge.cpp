#include "judge.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "checker/verdict_worth.hpp"
#include "demands.hpp"
#include "history/finding_classes.hpp"
#include "history/read/mapping/inferences.hpp"
#include "telling.hpp"

namespace faultline::txn {
namespace {

ClassName name_for_knowledge(const Level& level) {
  if (level.rule == Level::atomic) return level.timing == Level::any ? ClassName("fractured-read") : "missed-write";
  if (level.rule == Level::causal) return "causality-violation";
  return std::array<ClassName, 4>{"missed-own-write", "non-monotonic-read", "reordered-writes",
                                  "write-behind-read"}[level.rule - Level::read_your_writes];
}

// Adya's name for the cycles, and the weakest level that they are known to refute.
LevelProof classified(Cycles cycles, const Level& tried) {
  if (const Dependency& edge = cycles[0][0]; edge.kind == Dependency::known && edge.from == edge.to) {
    // A client read a write of its own before it made it.
    return {std::string(tried.name),
            Refutation{name_for_knowledge(tried), edge.key, {edge.witnesses.front(), edge.to}}};
  }
  std::array<std::size_t, 6> most{};  // of each kind, in one cycle
  bool has_adjacent_rw = false, rests_on_isolation = cycles.size() > 1;
  for (const Cycle& cycle : cycles) {
    std::array<std::size_t, 6> count{};
    for (std::size_t i = 0; i < cycle.size(); ++i) {
      const Dependency::Kind kind = cycle[i].kind;
      most[kind] = std::max(most[kind], ++count[kind]);
      has_adjacent_rw |= kind == Dependency::rw && cycle[(i + 1) % cycle.size()].kind == Dependency::rw;
      rests_on_isolation |= kind == Dependency::rw || (kind == Dependency::ww && cycle[i].witnesses.empty());
    }
  }
  if (most[Dependency::known] > 0)
    return {std::string(tried.name), Refutation{.anomaly = name_for_knowledge(tried), .cycles = std::move(cycles)}};
  const Level::Timing timing = most[Dependency::real_time] > 0 ? Level::strict
                               : most[Dependency::session] > 0 ? Level::session
                                                               : Level::any;
  const Level::Rule rule = has_adjacent_rw      ? Level::serial
                           : rests_on_isolation ? Level::snapshot
                                                : std::min(tried.rule, Level::committed);
  std::string name = has_adjacent_rw             ? ClassName("G2-item")
                     : most[Dependency::rw] > 1  ? ClassName("G-nonadjacent")
                     : most[Dependency::rw] == 1 ? ClassName("G-single")
                     : most[Dependency::wr] > 0  ? ClassName("G1c")
                                                 : ClassName("G0");
  name += std::array{"", "-process", "-realtime"}[timing];
  const auto level =
      std::ranges::find_if(levels(), [&](const Level& one) { return one.rule == rule && one.timing == timing; });
  return {std::string(level->name), Refutation{.anomaly = std::move(name), .cycles = std::move(cycles)}};
}

// From the strongest down: most histories end with the first, and a proof decides many levels.
Isolation decide_all(const Index& index, const Level& asked, bool has_real_time, const std::function<bool()>& stop) {
  Isolation isolation{.asked = std::string(asked.name), .proofs = index.anomalies};
  const Level* tried = nullptr;
  for (const Level& level : levels()) {
    if (level.timing == Level::strict && !has_real_time) continue;
    if (isolation.proof_of(level) != nullptr || (tried != nullptr && implies(level, *tried)) || stop()) continue;
    tried = &level;
    if (auto proof = decide(index, level, stop)) isolation.proofs.push_back(std::move(*proof));
  }
  return isolation;
}

// Those that break the level, the gravest first. A cycle is left out if a weaker level is broken anyway.
std::vector<const LevelProof*> worth_telling(const Isolation& isolation, const Level& asked) {
  const auto level_of = [](const LevelProof* proof) { return find_level(proof->level); };
  const auto is_of_a_session = [&](const LevelProof* proof) {
    return level_of(proof)->rule > Level::serial || level_of(proof)->timing != Level::any;
  };
  std::vector<const LevelProof*> told;
  for (const LevelProof& proof : isolation.proofs) {
    if (!proof.refutation || !implies(asked, *level_of(&proof))) continue;
    if (proof.refutation->cycles.empty() || isolation.proof_of(*level_of(&proof)) == &proof) told.push_back(&proof);
  }
  std::ranges::stable_sort(told, std::greater(), [&](const LevelProof* proof) {
    return std::pair(!is_of_a_session(proof), level_of(proof));
  });
  return told;
}

}  // namespace

std::optional<LevelProof> decide(const Index& index, const Level& level, const std::function<bool()>& stop) {
  for (const LevelProof& proof : index.anomalies) {
    if (implies(level, *find_level(proof.level))) return proof;
  }
  Budget budget(100'000'000 + 1000 * std::uint64_t{index.reads.size() + index.writes.size()}, stop);
  Graph graph(index, level, budget);
  if (const Arcs cycle = graph.sort(); !cycle.empty()) return classified({graph.dependencies(cycle)}, level);
  Cycles cycles;
  if (level.rule == Level::uncommitted) {
    cycles = order_as_listed(index, graph, budget);
  } else if (level.rule == Level::snapshot || level.rule == Level::serial) {
    cycles = order_writes(index, graph, budget);
  } else if (level.rule != Level::committed) {
    cycles = order_as_known(index, level, graph, budget);
  }
  if (!cycles.empty()) return classified(std::move(cycles), level);
  return budget.is_spent() ? std::nullopt : std::optional(graph.proof());
}

bool breaks(const History& history, const Level& level, const Value& initial, const std::function<bool()>& stop) {
  const auto reader = StepReader::of(history, initial);
  const auto index = reader ? make_index(reader.value()) : reader.error();
  const auto proof = index ? decide(index.value(), level, stop) : std::nullopt;
  return proof && proof->refutation;
}

Result<Verdict> judge(const History& history, const CheckOptions& options) {
  const Level* asked = options.consistency.empty() ? &levels().front() : find_level(options.consistency);
  if (asked == nullptr)
    return Error::bad_input(fmt::format("there is no isolation level '{}'", escape_controls(options.consistency)),
                            "`faultline check --help` lists them");
  const bool has_real_time = !lacks_invocations(history);
  if (asked->timing == Level::strict && !has_real_time) {
    return Error::bad_input(
        fmt::format("the level {} depends on real time, but the transactions have no invocations", asked->name),
        "name a level that does not, as in --consistency serializable, or record each transaction twice: as invoke "
        "before it is sent, and when it ends");
  }
  const auto elapsed = [&] { return options.elapsed ? options.elapsed() : Duration(); };
  const Duration began = elapsed();
  Verdict verdict{
      .model = std::string(transactions_model), .engine = "dependencies", .operations = history.operation_count()};
  const auto reader = StepReader::of(history, options.initial);
  const auto made = reader ? make_index(reader.value()) : reader.error();
  if (!made) return made.error();
  const Index& index = made.value();
  for (OperationIndex o = 0; o < index.size(); ++o)
    verdict.failed_operations += reader.value().outcome(o) == Outcome::fail;
  verdict.open_operations = index.size() - index.completions.size() - verdict.failed_operations;
  verdict.cost.peak_bytes = 64 * index.transactions.size() + sizeof(Index::Read) * index.reads.size() +
                            sizeof(Index::Write) * index.writes.size();

  std::string stopped(verdict.cost.peak_bytes > options.memory_limit ? stopped_by_memory : "");
  const Isolation& isolation = verdict.isolation.emplace(decide_all(index, *asked, has_real_time, [&] {
    if (options.cancelled && options.cancelled()) stopped = "interrupted";
    if (elapsed() >= options.time_limit) stopped = stopped_by_time;
    return !stopped.empty();
  }));
  const LevelProof* proof = isolation.proof_of(*asked);
  verdict.kind = proof == nullptr    ? VerdictKind::unknown
                 : proof->refutation ? VerdictKind::invalid
                                     : VerdictKind::valid;
  // Transactions join all keys into one object.
  verdict.keys = 1;
  verdict.by_key = {{.kind = verdict.kind,
                     .engine = verdict.engine,
                     .operations = verdict.operations,
                     .reason = proof == nullptr ? stopped : ""}};
  const Duration decided = elapsed();
  if (verdict.kind == VerdictKind::invalid) {
    for (const LevelProof* told : worth_telling(isolation, *asked))
      verdict.anomalies.push_back(tell(index, *told, options));
    verdict.reason = verdict.anomalies.front().sentence;
  } else if (verdict.kind == VerdictKind::unknown) {
    verdict.reason = !stopped.empty() ? "The search stopped: " + stopped + "."
                                      : "Undecided: the order of too many writes is not known. Read a key before "
                                        "writing it, or append to lists and read each in the end.";
  } else if (!index.shows_something) {
    verdict.kind = VerdictKind::unknown;
    const std::string causes = causes_of_failure(history);
    verdict.reason =
        fmt::format("Nothing was tested: no key was both written and read by transactions that succeeded{}.",
                    causes.empty() ? "" : " (" + causes + ")");
  }
  verdict.explaining = elapsed() - decided;
  verdict.cost.time = elapsed() - began;
  return verdict;
}

}  // namespace faultline::txn
