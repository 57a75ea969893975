// Tiny random histories against the twin that tries every order. FL_TINY=1000000 sets their number.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include <faultline/certificate.hpp>
#include <faultline/formats.hpp>
#include <faultline/rng.hpp>

#include "database.hpp"
#include "every_order.hpp"

namespace faultline::test {
namespace {

std::uint64_t tiny_histories() {
  const char* wanted = std::getenv("FL_TINY");
  return wanted != nullptr ? std::stoull(wanted) : 3000;
}

Value misread(const Value& seen, Rng& rng) {
  const Value other = static_cast<std::int64_t>(1 + rng.below(3));
  if (!seen.is_list()) return rng.chance(0.3) ? Value() : other;
  std::vector<Value> list(seen.as_list().begin(), seen.as_list().end());
  switch (list.empty() ? 0 : rng.below(4)) {
    case 0: list.push_back(other); break;
    case 1: list.pop_back(); break;
    case 2: list.erase(list.begin()); break;
    default: list.front().swap(list.back());
  }
  return Value::list(std::move(list));
}

// From a database of any kind; then, perhaps, with wrong reads, and with transactions at the times of others.
History tiny_transactions(std::uint64_t seed) {
  Rng rng(mix64(seed));
  const History honest =
      database_history({.seed = seed,
                        .transactions = 2 + rng.below(4),
                        .clients = 1 + rng.below(4),
                        .keys = 1 + rng.below(3),
                        .data = static_cast<DatabaseOptions::Data>(rng.below(4) % 3),
                        .reads = static_cast<DatabaseOptions::Reads>(std::min<std::uint64_t>(3, 1 + rng.below(4))),
                        .unknown = 0.1});
  std::vector<OperationIndex> instead;
  while (instead.size() < honest.operation_count()) instead.push_back(static_cast<OperationIndex>(instead.size()));
  while (rng.chance(0.4)) std::swap(instead[rng.below(instead.size())], instead.back());
  const double wrong = rng.chance(0.3) ? 0.25 : 0;
  History history;
  for (EventIndex i = 0; i < honest.size(); ++i) {
    const OperationIndex other = instead[honest.operation_of(i)];
    Event event = honest.event(honest.type(i) == EventType::invoke ? honest.invoked(other) : honest.completed(other));
    event.process = honest.process(i);
    event.time = honest.time(i);
    std::vector<Value> steps;
    for (const Value& step : event.value.as_list()) {
      const auto parts = step.as_list();
      const bool lies = event.type == EventType::ok && parts[0].as_text() == "r" && rng.chance(wrong);
      steps.push_back(lies ? Value::list({parts[0], parts[1], misread(parts[2], rng)}) : step);
    }
    event.value = Value::list(std::move(steps));
    FL_ASSERT(history.append(event).ok());
  }
  return history;
}

std::string lines_of(const History& history) { return "\n" + write_history(history, Format::jsonl).value().text; }

Verification verified_alone(const History& history, const LevelProof& proof) {
  const Verdict verdict{.kind = proof.refutation ? VerdictKind::invalid : VerdictKind::valid,
                        .model = "txn",
                        .isolation = Isolation{proof.level, {proof}}};
  return verify(history, verdict, {}).value();
}

TEST(TinyTransactions, EveryLevelIsJudgedAsByTryingEveryOrderAndProved) {
  std::map<std::string_view, std::uint64_t> broken;
  for (std::uint64_t seed = 0; seed < tiny_histories(); ++seed) {
    const History history = tiny_transactions(seed);
    const auto holding = levels_by_every_order(history);
    const Isolation found = check(history, "txn", {.explain = false}).value().isolation.value();
    for (const Level& level : levels()) {
      const LevelProof* proof = found.proof_of(level);
      ASSERT_TRUE(proof != nullptr && !proof->refutation == holding.contains(level.name))
          << "seed " << seed << ", " << level.name << lines_of(history);
      broken[level.name] += proof->refutation.has_value();
    }
    for (const LevelProof& proof : found.proofs) {
      const Verification said = verified_alone(history, proof);
      ASSERT_EQ(said.outcome, Verification::Outcome::confirmed)
          << "seed " << seed << ", " << said.reason << lines_of(history);
    }
  }
  for (const auto& [level, count] : broken)
    EXPECT_TRUE(count > tiny_histories() / 200 && count < tiny_histories() * 3 / 4) << level << ' ' << count;
}

void tamper_with(LevelProof& proof, std::size_t transactions, Rng& rng) {
  const auto anyone = [&] { return static_cast<OperationIndex>(rng.below(transactions + 2)) - 1; };
  if (!proof.order.empty()) {
    std::swap(proof.order[rng.below(proof.order.size())], proof.order.back());
    if (rng.chance(0.1)) proof.order.pop_back();
    for (proof.snapshots.clear(); proof.snapshots.size() < proof.order.size();)
      proof.snapshots.push_back(static_cast<std::uint32_t>(rng.below(proof.snapshots.size() + 1)));
  }
  if (!proof.refutation) return;
  auto& cycles = proof.refutation->cycles;
  if (cycles.empty()) return proof.refutation->transactions.assign({anyone(), anyone()});
  Dependency& edge = cycles[0][rng.below(cycles[0].size())];
  switch (rng.below(5)) {
    case 0: edge.via = anyone(); break;
    case 1: edge.key = static_cast<std::int64_t>(rng.below(3)); break;
    case 2: edge.witnesses.assign(rng.below(2), anyone()); break;
    case 3: cycles.resize(1); break;
    default: edge.kind = static_cast<Dependency::Kind>(rng.below(6));
  }
}

TEST(TinyTransactions, NoProofOfWhatIsFalseIsAccepted) {
  std::vector<LevelProof> proofs;
  for (std::uint64_t seed = 0; seed < tiny_histories() / 10; ++seed) {
    const History history = tiny_transactions(seed);
    const auto holding = levels_by_every_order(history);
    // Its own, and two of the history before.
    const Isolation found = check(history, "txn", {.explain = false}).value().isolation.value();
    proofs.resize(2);
    proofs.insert(proofs.begin(), found.proofs.begin(), found.proofs.end());
    Rng rng(seed);
    for (const Level& level : levels()) {
      for (LevelProof proof : proofs) {
        proof.level = level.name;
        for (int i = 0; i < 4 && proof.refutation.has_value() == holding.contains(level.name);
             ++i, tamper_with(proof, history.operation_count(), rng))
          ASSERT_EQ(verified_alone(history, proof).outcome, Verification::Outcome::rejected)
              << "seed " << seed << ", " << level.name << lines_of(history);
      }
    }
  }
}

TEST(TinyTransactions, ExcerptsBreakTheirLevelAndCertificatesAreReadAsWritten) {
  for (std::uint64_t seed = 0; seed < tiny_histories() / 10; ++seed) {
    const History history = tiny_transactions(seed);
    const Verdict verdict = check(history, "txn").value();
    ASSERT_EQ(verdict.anomalies.empty(), verdict.kind != VerdictKind::invalid) << seed;
    for (const Anomaly& anomaly : verdict.anomalies) {
      History excerpt;
      for (const Event& event : anomaly.excerpt) ASSERT_TRUE(excerpt.append(event).ok());
      ASSERT_FALSE(levels_by_every_order(excerpt).contains(anomaly.level))
          << anomaly.sentence << lines_of(history) << lines_of(excerpt);
    }
    const Certificate certificate = make_certificate(history, verdict, {});
    ASSERT_TRUE(parse_certificate(to_json(certificate)).value() == certificate) << to_json(certificate);
  }
}

}  // namespace
}  // namespace faultline::test
