// Prices for the open operations of a register: the beam, the refutation and the verifier's sweep, each beside a search
// that tries every order.
#include <gtest/gtest.h>

#include <faultline/certificate.hpp>
#include <faultline/verified.hpp>

#include <algorithm>
#include <set>
#include <tuple>

#include "alternations.hpp"
#include "checker/explain/classes/classify.hpp"
#include "checker/proof/counting/priced_sweep.hpp"
#include "checker/register/order.hpp"
#include "checker/register/prices/refuter.hpp"
#include "oracle.hpp"
#include "tests/checker/register/whole_history.hpp"
#include "tests/support/cases.hpp"
#include "tests/support/split_brain.hpp"

namespace faultline::alternations {
namespace {

using registers::FrontierState;
using registers::OpenClass;
using registers::PriceList;

bool changes(const RegisterOperation& op) { return op.kind == RegisterKind::write || op.kind == RegisterKind::cas; }

// The twin of the sweep: every order in which open operations repeat at will, as long as their prices stay within the sum
// of those invoked. An open operation whose value no later one can see has no part in either.
class PricedOrders {
 public:
  PricedOrders(const RegisterProblem& problem, const PriceList& prices) : all_(problem.operations), prices_(prices) {}

  bool exist(ValueId held, std::uint32_t placed = 0, std::uint64_t paid = 0) {
    EventIndex deadline = none;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if ((placed >> i & 1U) == 0) deadline = std::min(deadline, all_[i].completed);
    }
    if (deadline == none) return true;
    if (!tried_.emplace(held, placed, paid).second) return false;
    std::uint64_t funds = 0;
    for (const RegisterOperation& op : all_) funds += op.invoked < deadline && is_offered(op) ? price(op) : 0;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const RegisterOperation& op = all_[i];
      const bool fits = op.kind == RegisterKind::write || (op.from == held) != (op.kind == RegisterKind::differs);
      if ((placed >> i & 1U) != 0 || op.invoked > deadline || !fits) continue;
      if (!op.open() && exist(changes(op) ? op.to : held, placed | 1U << i, paid)) return true;
      if (is_offered(op) && paid + price(op) <= funds && exist(op.to, placed, paid + price(op))) return true;
    }
    return false;
  }

 private:
  [[nodiscard]] std::uint64_t price(const RegisterOperation& op) const { return prices_.at(OpenClass::of(op)); }
  [[nodiscard]] bool is_offered(const RegisterOperation& op) const {
    return op.open() && changes(op) && std::ranges::any_of(all_, [&](const RegisterOperation& other) {
             const bool needs_it =
                 (other.kind == RegisterKind::read || other.kind == RegisterKind::cas) && other.from == op.to;
             return other.completed > op.invoked && (needs_it || other.kind == RegisterKind::differs);
           });
  }

  const std::vector<RegisterOperation>& all_;
  const PriceList& prices_;
  std::set<std::tuple<ValueId, std::uint32_t, std::uint64_t>> tried_;
};

Call call_of(const RegisterOperation& op) {
  const std::int64_t from = op.from, to = op.to;
  if (op.kind == RegisterKind::write) return {.f = "write", .input = to, .output = {}};
  if (op.kind == RegisterKind::cas) return {.f = "cas", .input = from_to(from, to), .output = {}};
  if (op.kind == RegisterKind::differs) return {.f = "cas", .input = from_to(from, 0), .output = {}, .failed = true};
  return {.f = "read", .input = {}, .output = from, .result_known = op.kind == RegisterKind::read};
}

VerdictKind swept(const RegisterProblem& problem, const PriceList& prices) {
  Items items;
  std::vector<PricedCall> priced;
  for (const RegisterOperation& op : problem.operations) {
    items.push_back({.invoked = op.invoked, .completed = op.completed, .call = call_of(op)});
    if (changes(op)) priced.push_back({.call = call_of(op), .price = prices.at(OpenClass::of(op))});
  }
  const Value initial = std::int64_t{problem.initial};
  return sweep_with_prices(items, "cas-register", initial, priced, 1'000'000).value_or(BruteForceResult()).kind;
}

// Half are nearly legal and have failed cas. In the others, reads return anything.
RegisterProblem small_problem(Rng& rng) {
  if (rng.chance(0.5)) return compile(arbitrary_history(rng, 9), {.initial = 0});
  return oracle::random_problem(rng,
                                {.operations = 9, .processes = rng.chance(0.5) ? 3U : 0U, .values = 3, .open = 0.35});
}

PriceList random_prices(Rng& rng, const RegisterProblem& problem) {
  PriceList prices;
  for (const RegisterOperation& op : problem.operations) {
    if (changes(op)) prices[OpenClass::of(op)] = static_cast<std::uint32_t>(rng.below(4));
  }
  return prices;
}

class Prices : public ::testing::Test {
 protected:
  const Budget unlimited{};
  registers::Meter meter{unlimited, [] { return 0; }};
};

TEST_F(Prices, RefuteOnlyWhatHasNoOrderAndTheVerifierAgrees) {
  std::size_t legal = 0, refuted = 0, by_prices = 0, survived = 0;
  const std::uint64_t seeds = scaled(40'000U);
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    Rng rng(seed);
    const RegisterProblem problem = small_problem(rng);
    const PriceList prices = random_prices(rng, problem);
    const auto told = [&] { return "seed " + std::to_string(seed) + "\n" + oracle::to_string(problem); };
    const bool is_legal = oracle::linearizable(problem);
    const bool is_affordable = PricedOrders(problem, prices).exist(problem.initial);
    ASSERT_TRUE(is_affordable || !is_legal) << told();
    ASSERT_EQ(swept(problem, prices), is_affordable ? VerdictKind::valid : VerdictKind::invalid) << told();
    registers::PricedPass pass(problem, prices, none, none), free_pass(problem, {}, none, none);
    if (pass.run(meter, 1'000'000'000) == FrontierState::died) {
      ASSERT_FALSE(is_affordable) << told();
      ASSERT_FALSE(oracle::linearizable(oracle::cut_after(problem, pass.reached()))) << told();
      ++refuted;
      by_prices += free_pass.run(meter, 1'000'000'000) == FrontierState::survived ? 1 : 0;
    } else {
      ++(is_legal ? legal : survived);
    }
  }
  EXPECT_GT(std::min(legal, refuted), seeds / 10);
  EXPECT_GT(std::min(by_prices, survived), 0U);
}

TEST_F(Prices, RefuteOnlyWhatHasNoOrderFromAnyWrite) {
  std::size_t refuted = 0;
  for (std::uint64_t seed = 0; seed < scaled(20'000U); ++seed) {
    Rng rng(seed);
    const RegisterProblem problem = small_problem(rng);
    const std::uint32_t since = registers::write_before(problem, static_cast<EventIndex>(rng.below(16)));
    if (since == none) continue;
    registers::PricedPass pass(problem, random_prices(rng, problem), since, none);
    if (pass.run(meter, 1'000'000'000) != FrontierState::died) continue;
    ASSERT_FALSE(oracle::linearizable(problem)) << "seed " << seed;
    ++refuted;
  }
  EXPECT_GT(refuted, 20U);
}

TEST_F(Prices, GuideABeamOnlyToLegalOrders) {
  std::size_t survived = 0;
  for (std::uint64_t seed = 0; seed < scaled(20'000U); ++seed) {
    Rng rng(seed);
    const RegisterProblem problem = small_problem(rng);
    const registers::Timeline timeline(problem);
    const registers::Tariff tariff = registers::Refuter(problem).guiding_tariff(timeline.classes());
    registers::FrontierRun<registers::Mask<4>> beam(timeline, {.tariff = tariff, .width = 1 + seed % 4});
    if (beam.run(meter, 1'000'000'000) != FrontierState::survived) continue;
    const auto order = registers::replay(timeline, beam.moves(), timeline.size(), meter);
    ASSERT_EQ(oracle::check_order(problem, order, true), "") << "seed " << seed;
    ++survived;
  }
  EXPECT_GT(survived, scaled(20'000U) / 5);
}

// The certificates of version 0.6.0 have such cores, which are too large to search.
TEST_F(Prices, AreFoundForTheCoresThatWereCounted) {
  for (const int reads : {40, 400, 4000}) {
    const History history = reads_go_round({.reads = reads});
    KeyProof proof{.key = {}, .kind = VerdictKind::invalid, .order = {}, .core = {}, .context = {}};
    for (OperationIndex o = 0; o < history.operation_count(); ++o)
      (history.outcome(o) == Outcome::ok ? proof.core : proof.context).push_back(o);
    const std::string text = to_json(make_certificate(history, "cas-register", {}, VerdictKind::invalid, {proof}));
    EXPECT_EQ(text.find("prices"), std::string::npos);
    const Verification found = verify(history, parse_certificate(text).value(), {.max_steps = 100'000}).value();
    EXPECT_EQ(found.outcome, Verification::Outcome::confirmed) << reads << ": " << found.reason;
  }
}

TEST_F(Prices, InACertificateAreCheckedAndNotTrusted) {
  const auto outcome = [](const History& history, const decltype(KeyProof::prices)& prices, std::uint64_t steps) {
    KeyProof proof{.key = {}, .kind = VerdictKind::invalid, .order = {}, .core = {}, .context = {}, .prices = prices};
    for (OperationIndex o = 0; o < history.operation_count(); ++o)
      (history.outcome(o) == Outcome::ok ? proof.core : proof.context).push_back(o);
    const std::string text = to_json(make_certificate(history, "register", {}, VerdictKind::invalid, {proof}));
    const Certificate parsed = parse_certificate(text).value();
    EXPECT_EQ(parsed.keys.at(0), proof);
    return verify(history, parsed, {.max_steps = steps}).value().outcome;
  };
  // Operation 0 writes 2, of which there are enough, and operation 1 writes 1.
  const History history = one_write_short(8);
  EXPECT_EQ(outcome(history, {{1, 1}}, 1'000), Verification::Outcome::confirmed);
  EXPECT_EQ(outcome(history, {{0, UINT32_MAX}, {1, UINT32_MAX}}, 1'000), Verification::Outcome::confirmed);
  EXPECT_EQ(outcome(history, {{0, 1}}, 1'000), Verification::Outcome::rejected);
  EXPECT_EQ(outcome(history, {{1, 1}, {20, 1}}, 1'000), Verification::Outcome::rejected);
  EXPECT_EQ(outcome(history, {{1, 1}, {999, 1}}, 1'000), Verification::Outcome::rejected);
  EXPECT_EQ(outcome(history, {{1, 1}}, 0), Verification::Outcome::not_confirmed);
}

TEST_F(Prices, LeaveAsManyReturnsAsWritesLegal) {
  const RegisterProblem problem = compile(reads_go_round({.reads = 16}), RegisterRules{});
  EXPECT_FALSE(registers::find_refutation(problem, none, meter));
  EXPECT_EQ(search_register(problem, {}).kind, VerdictKind::valid);
}

TEST_F(Prices, LeaveOutAnEarlyReturnThatATimeoutExplains) {
  History history;
  for (Process process = 1; process <= 8; ++process) history.info(history.invoke(process, "write", process % 2));
  history.ok(history.invoke(0, "write", 0));
  history.ok(history.invoke(0, "read"), 1);
  for (const std::int64_t value : {2, 1}) history.ok(history.invoke(0, "write", value));
  history.ok(history.invoke(0, "read"), 1);
  for (int i = 0; i < 50; ++i) history.ok(history.invoke(0, "write", 2));
  const std::size_t first_of_split = history.operation_count();
  for (int i = 0; i < 10; ++i) {
    history.ok(history.invoke(0, "write", 2));
    history.ok(history.invoke(0, "read"), 1);
  }
  const RegisterProblem problem = compile(history, RegisterRules{});
  const auto found = registers::find_refutation(problem, none, meter);
  ASSERT_TRUE(found);
  const std::uint32_t since = registers::simplified(problem, *found, meter).since;
  ASSERT_NE(since, none);
  EXPECT_GT(since + 20, first_of_split);
}

TEST_F(Prices, BeginAfterAStretchInWhichTooManyChangesOverlap) {
  History history;
  Rng rng(1);
  Process process = 1'000;
  for (std::int64_t i = 0; i < 30; ++i) history.info(history.invoke(process++, "write", i % 5));
  for (int round = 0; round < 4; ++round) {
    std::vector<std::pair<OperationIndex, Value>> in_flight;
    for (Process client = 0; client < 60; ++client) {
      const std::int64_t value = 10 + client / 2;
      const bool reads = client % 2 == 1;
      in_flight.emplace_back(reads ? history.invoke(client, "read") : history.invoke(client, "write", value), value);
    }
    while (!in_flight.empty()) {
      std::swap(rng.pick(in_flight), in_flight.back());
      history.ok(in_flight.back().first, in_flight.back().second);
      in_flight.pop_back();
    }
  }
  history.ok(history.invoke(0, "write", 4));
  for (std::int64_t i = 0; i < 40; ++i) history.ok(history.invoke(0, "read"), i % 5);
  std::uint64_t polls = 0;
  const SearchResult found =
      search_register(compile(history, RegisterRules{}), {.stop = [&] { return ++polls > 5'000; }});
  EXPECT_EQ(found.kind, VerdictKind::invalid);
}

TEST_F(Prices, DecideShortAndLongSplitBrains) {
  std::set<VerdictKind> kinds;
  for (const std::size_t split : {0, 60, 300}) {
    const History history = synthetic::split_brain({.operations = 1'500, .cut_off = 30, .split = split});
    const RegisterProblem problem = compile(history, RegisterRules{});
    std::uint64_t polls = 0;
    const SearchResult found = search_register(problem, {.stop = [&] { return ++polls > 10'000; }});
    ASSERT_NE(found.kind, VerdictKind::unknown) << split;
    if (found.kind == VerdictKind::valid) {
      EXPECT_EQ(oracle::check_order(problem, found.order, true), "");
    }
    kinds.insert(found.kind);
  }
  EXPECT_EQ(kinds.size(), 2U);
}

TEST_F(Prices, AnUnfinishedSearchSaysHowFarTheHistoryIsLegal) {
  const RegisterProblem problem = compile(reads_go_round({}), RegisterRules{});
  std::uint64_t polls = 0;
  const SearchResult found =
      search_register(problem, {.stop = [&] { return ++polls > 20; }}, RegisterEngine::depth_first);
  ASSERT_EQ(found.kind, VerdictKind::unknown);
  ASSERT_NE(found.legal_before, none);
  EXPECT_GT(found.prefix, 10U);
  EXPECT_EQ(oracle::check_order(problem, found.order, false, found.legal_before), "");
  EXPECT_NE(oracle::check_order(problem, found.order, false, found.legal_before + 1), "");
}

TEST(LargeCore, LookingForTheClassEndsWhenTheTimeIsUp) {
  const ModelView view = view_of(make_model("cas-register", {.initial = 0}).value(), "cas-register", 0);
  // Only the last pair of reads shows the inversion, so that every other pair is tried first.
  const auto class_of = [&](int earlier_reads, const Stop& stop) {
    History history;
    for (Process process = 1; process <= 4; ++process) history.info(history.invoke(process, "write", process));
    history.info(history.invoke(5, "write", 1));
    history.info(history.invoke(6, "write", 2));
    Facts::Core core{.operations = {}, .stop = stop};
    const auto read = [&](std::int64_t value) {
      core.operations.push_back(history.invoke(0, "read"));
      history.ok(core.operations.back(), value);
    };
    for (int i = 0; i < earlier_reads; ++i) read(1 + i % 2);
    for (const std::int64_t value : {3, 4, 3}) read(value);
    return classify(Facts(history, items_of_register(history), core), view).value_or(Naming()).name;
  };
  int polls = 0;
  const Stop is_late = [&] { return ++polls > 0; };
  EXPECT_EQ(class_of(120, {}), "inversion");
  EXPECT_EQ(class_of(4, is_late), "inversion");
  EXPECT_EQ(class_of(120, is_late), "");
  EXPECT_EQ(polls, 1);
}

}  // namespace
}  // namespace faultline::alternations
