// Recorded transaction histories: every isolation level with a known answer gets that answer, and its proof verifies.
#include <gtest/gtest.h>

#include <faultline/certificate.hpp>
#include <faultline/formats.hpp>

#include "tests/support/corpus.hpp"

namespace faultline::test {
namespace {

void expect_known_levels(const Value& file, const Value& expected) {
  const auto path = corpus_directory() / "txn" / file.as_text();
  SCOPED_TRACE(path);
  const auto read = read_history_file(path.string());
  ASSERT_TRUE(read.ok()) << read.error().to_string();
  const History& history = read.value().history;
  const auto verdict = check(history, transactions_model);
  ASSERT_TRUE(verdict.ok()) << verdict.error().to_string();
  for (const auto& [name, holds] : expected.as_map()) {
    if (holds.is_null()) continue;  // the manifest does not know
    const Level* level = find_level(name.as_text());
    ASSERT_NE(level, nullptr) << name.as_text();
    const LevelProof* proof = verdict.value().isolation.value().proof_of(*level);
    ASSERT_NE(proof, nullptr) << level->name << " is undecided";
    EXPECT_EQ(Value(!proof->refutation), holds) << level->name;
  }
  if (verdict.value().kind == VerdictKind::unknown) return;  // there is no certificate
  const auto verification = verify(history, make_certificate(history, verdict.value(), {}));
  ASSERT_TRUE(verification.ok()) << verification.error().to_string();
  EXPECT_EQ(verification.value().outcome, Verification::Outcome::confirmed) << verification.value().reason;
}

TEST(TransactionCorpus, EveryLevelGetsItsKnownAnswerFromJsonAndFromEdn) {
  FL_SKIP_UNLESS(corpus_present());
  for (const Value& entry : corpus_entries("txn/manifest.json")) {
    expect_known_levels(entry.get("file"), entry.get("expected"));
    if (!entry.get("edn").is_null()) expect_known_levels(entry.get("edn"), entry.get("expected"));
  }
}

}  // namespace
}  // namespace faultline::test
