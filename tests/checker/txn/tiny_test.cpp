// Tiny random histories against the twin that tries every order. FL_TINY=1000000 sets their number.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include <faultline/certificate.hpp>
#include <faultline/formats.hpp>
#include <faultline/rng.hpp>

#include "checker/txn/judge.hpp"
#include "checker/txn/verifier/verify.hpp"
#include "database.hpp"
#include "every_order.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

std::uint64_t tiny_histories() {
  const char* wanted = std::getenv("FL_TINY");
  return wanted != nullptr ? std::stoull(wanted) : scaled(3000U);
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
  const std::size_t transactions = 2 + rng.below(4), clients = 1 + rng.below(4);
  const History honest =
      database_history({.seed = seed,
                        .transactions = transactions,
                        .clients = clients,
                        .keys = 1 + rng.below(3),
                        .data = static_cast<DatabaseOptions::Data>(rng.below(4) % 3),
                        .reads = static_cast<DatabaseOptions::Reads>(std::min<std::uint64_t>(3, 1 + rng.below(4))),
                        .unknown = 0.1});
  std::vector<OperationIndex> instead;
  while (instead.size() < honest.operation_count()) instead.push_back(static_cast<OperationIndex>(instead.size()));
  while (rng.chance(0.4)) std::swap(instead[rng.below(instead.size())], instead.back());
  const double wrong = rng.chance(0.3) ? 0.25 : 0;
  const bool clients_go_on = rng.chance(0.5);  // after a timeout
  History history;
  for (EventIndex i = 0; i < honest.size(); ++i) {
    const OperationIndex other = instead[honest.operation_of(i)];
    Event event = honest.event(honest.type(i) == EventType::invoke ? honest.invoked(other) : honest.completed(other));
    event.process = clients_go_on ? honest.process(i) % static_cast<Process>(clients) : honest.process(i);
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

std::string lines_of(const History& history) { return "\n" + to_jsonl(history); }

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

// The same transactions on preloaded keys, from clients that decide some steps only after the invocation.
History preloaded_and_interactive(const History& history, const Value& initial, Rng& rng) {
  History changed;
  for (EventIndex i = 0; i < history.size(); ++i) {
    Event event = history.event(i);
    std::vector<Value> steps;
    for (const Value& step : event.value.as_list()) {
      const auto parts = step.as_list();
      const Value& first = initial.get(parts[1].to_string());
      Value value = parts[2];
      if (event.type == EventType::ok && parts[0].as_text() == "r" && (value.is_null() || value.is_list())) {
        std::vector<Value> list{first.is_list() ? first.as_list()[0] : Value()};
        if (value.is_list()) list.insert(list.end(), value.as_list().begin(), value.as_list().end());
        value = value.is_list() ? Value::list(list) : first;
      }
      steps.push_back(Value::list({parts[0], parts[1], value}));
    }
    if (event.type == EventType::invoke) steps.resize(rng.below(steps.size() + 1));
    event.value = Value::list(std::move(steps));
    FL_ASSERT(changed.append(event).ok());
  }
  return changed;
}

TEST(TinyTransactions, InitialValuesAndStepsListedOnlyByCompletionsChangeNoLevel) {
  for (std::uint64_t seed = 0; seed < tiny_histories() / 3; ++seed) {
    const History plain = tiny_transactions(seed);
    bool has_lists = false;
    for (EventIndex i = 0; i < plain.size(); ++i) {
      for (const Value& step : plain.value(i).as_list())
        has_lists |= step.as_list()[0] == Value("append") || step.as_list()[2].is_list();
    }
    std::vector<Value::Entry> by_key;
    for (const int key : {0, 1, 2})
      by_key.emplace_back(std::to_string(key), has_lists ? Value::list({100 + key}) : Value(100 + key));
    const CheckOptions options{.initial = Value::map(by_key), .explain = false};
    Rng rng(seed);
    const History history = preloaded_and_interactive(plain, options.initial, rng);
    const auto holding = levels_by_every_order(plain);
    const auto verdict = check(history, "txn", options);
    ASSERT_TRUE(verdict.ok()) << verdict.error().message << lines_of(history);
    for (const Level& level : levels()) {
      ASSERT_EQ(!verdict.value().isolation->proof_of(level)->refutation, holding.contains(level.name))
          << "seed " << seed << ", " << level.name << lines_of(history);
    }
    ASSERT_NE(verify(history, make_certificate(history, verdict.value(), options)).value().outcome,
              Verification::Outcome::rejected)
        << seed;
  }
}

// A reader that lags on a key of its own uses up the allowance of the search, so vector clocks decide the rest.
TEST(TinyTransactions, CausalityBehindALaggingReaderIsJudgedAsByTryingEveryOrder) {
  std::uint64_t broken = 0;
  for (std::uint64_t seed = 0; seed < tiny_histories() / 2; ++seed) {
    const History tiny = tiny_transactions(seed);
    History history;
    for (int i = 0; i < 50; ++i) {
      const Value step = i < 25 ? Value::list({"w", 9, i}) : Value::list({"r", 9, 0});
      history.ok(history.invoke(100 + i / 25, "txn", Value::list({step})), Value::list({step}));
    }
    for (EventIndex i = 0; i < tiny.size(); ++i) ASSERT_TRUE(history.append(tiny.event(i)).ok());
    const txn::StepReader reader = txn::StepReader::of(history, {}).value();
    const LevelProof proof =
        txn::decide(txn::make_index(reader).value(), *find_level("causal"), [] { return false; }).value();
    ASSERT_EQ(!proof.refutation, levels_by_every_order(tiny).contains("causal")) << seed << lines_of(tiny);
    ASSERT_EQ(verified_alone(history, proof).outcome, Verification::Outcome::confirmed) << seed << lines_of(tiny);
    broken += proof.refutation && proof.refutation->anomaly == "causality-violation" ? 1 : 0;
  }
  EXPECT_GT(broken, tiny_histories() / 200);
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
             ++i, tamper_with(proof, history.operation_count(), rng)) {
          // The name is checked last, so that objection would mean that the proof itself had passed.
          const Verification said = verified_alone(history, proof);
          ASSERT_TRUE(said.outcome == Verification::Outcome::rejected &&
                      !said.reason.ends_with(txn::verifier::wrong_name))
              << "seed " << seed << ", " << level.name << lines_of(history);
        }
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
