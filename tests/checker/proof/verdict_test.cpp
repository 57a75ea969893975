// Verdicts that are verified as they were reached: what holds is confirmed; what does not is refused.
#include <gtest/gtest.h>

#include <faultline/rng.hpp>

#include <algorithm>

#include "support.hpp"
#include "tests/checker/histories/by_construction.hpp"

namespace faultline {
namespace {

const CheckOptions with_orders{.certify = true};

Verdict verdict_on(const History& history, std::string_view model) {
  auto verdict = check(history, model, with_orders);
  FL_ASSERT(verdict.ok());
  return std::move(verdict).value();
}

Verification verified(const History& history, const Verdict& verdict, const VerifyOptions& options = {}) {
  auto verification = verify(history, verdict, with_orders, options);
  FL_ASSERT(verification.ok());
  return std::move(verification).value();
}

History of(std::string_view model, std::uint64_t seed, std::size_t operations = 300) {
  const bool keyed = model == "register" || model == "cas-register" || model == "kv";
  return test::by_construction({.model = model,
                                .operations = operations,
                                .seed = seed,
                                .info = 0.02,
                                .values = 0,
                                .keys = keyed ? std::size_t{3} : std::size_t{1}});
}

TEST(VerdictVerification, ConfirmsWhatIsValidForEveryModel) {
  for (const std::string_view model : {"register", "cas-register", "kv", "mutex", "set", "counter", "fifo-queue",
                                       "unordered-queue", "stack", "priority-queue", "unique-ids", "append-list"}) {
    const History history = of(model, 1);
    const Verdict verdict = verdict_on(history, model);
    ASSERT_EQ(verdict.kind, VerdictKind::valid) << model << ": " << verdict.reason;
    const Verification verification = verified(history, verdict);
    EXPECT_EQ(verification.outcome, Verification::Outcome::confirmed) << model << ": " << verification.reason;
  }
}

// Swapping, dropping or repeating operations of an order makes most orders illegal.
TEST(VerdictVerification, AVerdictIsConfirmedExactlyIfItsCertificateIs) {
  std::size_t refused = 0, confirmed = 0;
  for (const std::string_view model :
       {"register", "cas-register", "kv", "set", "counter", "fifo-queue", "unordered-queue", "stack", "priority-queue",
        "append-list", "unique-ids", "mutex", "fenced-mutex"}) {
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
      const History history = of(model, seed, 40);
      Verdict verdict = verdict_on(history, model);
      ASSERT_EQ(verdict.kind, VerdictKind::valid) << model << ", seed " << seed << ": " << verdict.reason;
      Rng rng(seed);
      auto& order = verdict.by_key[rng.below(verdict.by_key.size())].order;
      const std::size_t at = rng.below(order.size() - 1);
      switch (rng.below(4)) {
        case 0: order.erase(order.begin() + static_cast<std::ptrdiff_t>(at)); break;
        case 1: order[at] = order[at + 1]; break;
        default: std::swap(order[at], order[at + 1]); break;
      }
      const Certificate certificate = make_certificate(history, verdict, with_orders);
      const bool holds = verify(history, certificate).value().outcome == Verification::Outcome::confirmed;
      ASSERT_EQ(verified(history, verdict).outcome,
                holds ? Verification::Outcome::confirmed : Verification::Outcome::rejected)
          << model << ", seed " << seed;
      ++(holds ? confirmed : refused);
    }
  }
  EXPECT_GT(refused, 100U);
  EXPECT_GT(confirmed, 20U);
}

TEST(VerdictVerification, AKeyHasOneOrder) {
  History history;  // 1 and 2 are both the first element of the list
  history.ok(history.invoke(0, "enqueue", 1));
  history.ok(history.invoke(0, "enqueue", 2));
  history.ok(history.invoke(0, "dequeue"), 2);
  Verdict verdict = verdict_on(history, "fifo-queue");
  ASSERT_EQ(verdict.kind, VerdictKind::invalid);
  verdict.kind = VerdictKind::valid;
  verdict.by_key = {{.engine = {}, .order = {0}, .reason = {}}, {.engine = {}, .order = {1, 2}, .reason = {}}};
  EXPECT_EQ(verified(history, verdict).outcome, Verification::Outcome::rejected);
}

TEST(VerdictVerification, ConfirmsAViolationByItsCore) {
  const History history = test::by_construction({.model = "register", .operations = 500, .lie = test::Lie::stale});
  const Verdict verdict = verdict_on(history, "register");
  ASSERT_EQ(verdict.kind, VerdictKind::invalid);
  EXPECT_EQ(verified(history, verdict).outcome, Verification::Outcome::confirmed);
}

TEST(Explaining, LeavesOutAPrefixThatIsHardToFindOnceItIsOverdue) {
  constexpr int writers = 9;
  History history;
  std::vector<OperationIndex> writes;
  writes.reserve(writers);
  for (int writer = 0; writer < writers; ++writer) writes.push_back(history.invoke(writer, "write", writer));
  for (const OperationIndex write : writes) history.ok(write);
  history.ok(history.invoke(0, "read"), writers);
  const auto prefix_without_time = [&](bool is_brief) {
    CheckOptions options;
    Duration now{};
    options.threads = 1;
    options.elapsed = [&now] { return now += std::chrono::microseconds(1); };
    options.explain_limit = {};
    options.explain_briefly = is_brief;
    return check(history, "register", options).value().anomalies.at(0).prefix;
  };
  EXPECT_EQ(std::ssize(prefix_without_time(false)), writers);
  EXPECT_TRUE(prefix_without_time(true).empty());
}

TEST(VerdictVerification, ConfirmsNothingWhenTheTimeIsUp) {
  for (const std::string_view model : {"register", "fifo-queue"}) {
    const History history = of(model, 1, 10'000);
    const Verification verification = verified(history, verdict_on(history, model), {.stop = [] { return true; }});
    EXPECT_EQ(verification.outcome, Verification::Outcome::not_confirmed) << model;
    EXPECT_FALSE(verification.reason.empty());
  }
}

}  // namespace
}  // namespace faultline
