// Split brains among timeouts, from the history to the verified certificate.
#include <gtest/gtest.h>

#include <faultline/verified.hpp>

#include "alternations.hpp"
#include "checker/explain/registers/alternation.hpp"
#include "tests/support/cases.hpp"
#include "tests/support/split_brain.hpp"

namespace faultline::alternations {
namespace {

TEST(SplitBrain, AmongTimeoutsGetsAConfirmedVerdict) {
  const std::vector<std::pair<std::string, History>> kinds{
      {"cas-register", reads_go_round({})},
      {"cas-register", reads_go_round({.sides = 3})},
      {"kv", reads_go_round({.write = "put", .read = "get"})},
      {"cas-register", synthetic::split_brain({.operations = 1'500, .cut_off = 30, .split = 300})}};
  for (const auto& [model, history] : kinds) {
    const VerifiedVerdict checked = check_and_verify(history, model, {}, true).value();
    ASSERT_EQ(checked.verdict.kind, VerdictKind::invalid) << model;
    EXPECT_EQ(checked.verdict.anomalies.at(0).name, "alternating-values");
    EXPECT_TRUE(checked.certificate_verified);
    const Certificate certificate = parse_certificate(to_json(checked.certificate.value_or(Certificate()))).value();
    EXPECT_FALSE(certificate.keys.at(0).prices.empty());
    EXPECT_EQ(verify(history, certificate).value().outcome, Verification::Outcome::confirmed);

    // A proof must neither leave a timeout out of the count, nor stop after a few reads.
    KeyProof fewer_timeouts = certificate.keys.at(0), fewer_reads = certificate.keys.at(0);
    fewer_timeouts.context.erase(fewer_timeouts.context.begin());
    fewer_reads.core.resize(4);
    for (const KeyProof& forged : {fewer_timeouts, fewer_reads}) {
      const Certificate forgery = make_certificate(history, model, {}, VerdictKind::invalid, {forged});
      EXPECT_EQ(verify(history, forgery).value().outcome, Verification::Outcome::rejected);
    }
  }
}

TEST(SplitBrain, TheVerifierConfirmsEveryCoreThatPricesMake) {
  const ModelView view = view_of(make_model("cas-register", {.initial = 0}).value(), "cas-register", 0);
  std::size_t explained = 0, with_start = 0;
  for (std::uint64_t seed = 0; seed < scaled(12'000U); ++seed) {
    Rng rng(seed);
    const History history = arbitrary_history(rng, 40);
    // Even the first steps are enough, so that shrinking may have used up the time.
    const auto priced = priced_core(history, view, items_of_register(history), {}, {.stop = [] { return true; }});
    if (!priced) continue;
    ++explained;
    with_start += priced->core.since != none ? 1 : 0;
    const KeyProof proof = proof_of(explain_priced(history, *priced));
    const Certificate claim = make_certificate(history, "cas-register", {.initial = 0}, VerdictKind::invalid, {proof});
    const Verification verified = verify(history, claim).value();
    ASSERT_EQ(verified.outcome, Verification::Outcome::confirmed) << "seed " << seed << ": " << verified.reason;
  }
  EXPECT_GT(explained, 40U);
  EXPECT_GT(with_start, 0U);
}

TEST(SplitBrain, TheChangeFromTheInitialValueNeedsAWriteToo) {
  const CheckOptions from_seven{.initial = 7, .nil_read = NilRead::unknown};
  EXPECT_TRUE(check(one_write_short(3), "register", from_seven)
                  .value()
                  .reason.starts_with("Between event 12 and event 21, the register would need more changes to 1 "
                                      "than operations can have made, even with both whose outcome is "
                                      "unknown. That stretch ends when client 0 read 1 (event 21)."));
  const std::vector<std::pair<std::string, Round>> kinds{{"register", {}}, {"kv", {.write = "put", .read = "get"}}};
  for (const auto& [model, words] : kinds) {
    const History history = one_write_short(8, words);
    for (const CheckOptions& options : {from_seven, CheckOptions{.nil_read = NilRead::unknown}}) {
      const VerifiedVerdict checked = check_and_verify(history, model, options, false).value();
      EXPECT_TRUE(checked.verdict.anomalies.at(0).name == "alternating-values") << checked.verdict.reason;
      EXPECT_TRUE(checked.certificate_verified) << model;
    }

    // The same core proves nothing if the register holds 1 from the start.
    const CheckOptions from_one{.initial = 1, .nil_read = NilRead::unknown};
    EXPECT_EQ(check(history, model, from_one).value().kind, VerdictKind::valid);
    const KeyProof proof = proof_of(check(history, model, from_seven).value().anomalies.at(0));
    const auto outcome = [&](const std::string& name, const CheckOptions& options) {
      const Certificate claim = make_certificate(history, name, options, VerdictKind::invalid, {proof});
      return verify(history, claim).value().outcome;
    };
    EXPECT_EQ(outcome(model, from_seven), Verification::Outcome::confirmed);
    EXPECT_NE(outcome(model, from_one), Verification::Outcome::confirmed);
  }
}

TEST(SplitBrain, ACasCountsOnlyAsOftenAsItsExpectedValueIsWritten) {
  History history;
  Process process = 1;
  for (int i = 0; i < 10; ++i) {
    history.info(history.invoke(process++, "write", 0));
    history.info(history.invoke(process++, "cas", from_to(2, 1)));
    if (i < 2) history.info(history.invoke(process++, "write", 2));
  }
  for (std::int64_t i = 0; i < 8; ++i) history.ok(history.invoke(0, "read"), i % 2);
  const VerifiedVerdict checked = check_and_verify(history, "cas-register", {}, false).value();
  EXPECT_TRUE(checked.certificate_verified);
  EXPECT_EQ(checked.verdict.anomalies.at(0).name, "alternating-values") << checked.verdict.reason;
}

TEST(SplitBrain, IsNotTheNameOfAViolationThatNoTimeoutCouldExplain) {
  History history = reads_go_round({.reads = 6});
  history.ok(history.invoke(0, "read"), 9);
  const ModelView view = view_of(make_model("cas-register").value(), "cas-register", {});
  EXPECT_FALSE(priced_core(history, view, items_of_register(history), {}, {}));
}

TEST(SplitBrain, AnUnknownVerdictNamesTheEventBeforeWhichTheHistoryIsValid) {
  const History history = reads_go_round({});
  for (const std::string engine : {"wgl", "generic"}) {
    std::uint64_t polls = 0;
    const Verdict verdict =
        check(history, "cas-register", {.engine = engine, .cancelled = [&] { return ++polls > 40; }}).value();
    ASSERT_EQ(verdict.kind, VerdictKind::unknown) << engine;
    const EventIndex end = verdict.by_key.at(0).legal_before;
    ASSERT_LT(end, history.size()) << engine;
    EXPECT_GT(end, history.invoked(82)) << engine;  // The reads begin after 81 changes.
    History beginning;
    for (EventIndex i = 0; i < end; ++i) ASSERT_TRUE(beginning.append(history.event(i)).ok());
    EXPECT_EQ(check(beginning, "cas-register").value().kind, VerdictKind::valid) << engine;
  }
}

}  // namespace
}  // namespace faultline::alternations
