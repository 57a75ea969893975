// Keys of a kv store whose appends are unique go to the register engines.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <faultline/formats.hpp>
#include <faultline/rng.hpp>
#include <faultline/verified.hpp>

#include "checker/explain/shrink.hpp"
#include "checker/prepare.hpp"
#include "checker/proof/brute_force.hpp"
#include "checker/register/appends.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

struct AppendingClients {
  std::size_t operations, clients;
  double timeouts, wrong_reads;
  bool repeats_puts;
};

// In each step, a random client invokes, takes effect or completes. A wrong read returns an earlier text, or has an
// append moved or added.
class AppendingStore {
 public:
  AppendingStore(const AppendingClients& shape, Rng& rng) : shape_(shape), rng_(rng), clients_(shape.clients) {}

  History record() {
    const auto is_busy = [](const Client& client) { return client.operation != none; };
    while (history_.operation_count() < shape_.operations || std::ranges::any_of(clients_, is_busy)) {
      Client& client = rng_.pick(clients_);
      if (!is_busy(client)) {
        if (history_.operation_count() < shape_.operations) client = {.operation = invoke()};
      } else if (!client.answer) {
        client.times_out = rng_.chance(shape_.timeouts);
        client.answer = client.times_out && rng_.chance(0.5) ? Value() : perform(history_.operation(client.operation));
      } else if (client.times_out) {
        history_.info(std::exchange(client.operation, none));
      } else {
        history_.ok(std::exchange(client.operation, none), *client.answer);
      }
    }
    return history_;
  }

 private:
  struct Client {
    OperationIndex operation = none;
    std::optional<Value> answer = {};
    bool times_out = false;
  };

  OperationIndex invoke() {
    const auto process = static_cast<Process>(history_.operation_count());
    if (rng_.chance(0.5)) return history_.invoke(process, "get");
    if (rng_.chance(0.75))
      return history_.invoke(process, "append", appended_.emplace_back(std::to_string(process) + " "));
    const std::vector<std::string> repeated{"", "p ", "q "};
    return history_.invoke(process, "put", shape_.repeats_puts ? rng_.pick(repeated) : std::to_string(process) + " ");
  }

  Value perform(const Operation& operation) {
    if (operation.f != "get") {
      texts_.push_back((operation.f == "append" ? texts_.back() : "") + std::string(operation.input.as_text()));
      return operation.input;
    }
    if (!rng_.chance(shape_.wrong_reads)) return texts_.back();
    return rng_.pick(texts_) + (appended_.empty() || rng_.chance(0.5) ? "" : rng_.pick(appended_));
  }

  AppendingClients shape_;
  Rng& rng_;
  std::vector<Client> clients_;
  History history_;
  std::vector<std::string> texts_{""}, appended_;
};

Items prepared_items(const History& history) {
  const AnyModel model = Kv{};
  const auto prepared = prepare(history, rules_of(model), {});
  return prepared.value().keys.empty() ? Items() : prepared.value().keys.front().items;
}

VerdictKind by_brute_force(const Items& items) { return brute_force(Kv{}, items, 10'000'000).kind; }

TEST(KvAppends, AgreeWithBruteForceOnTheVerdictAndOnWhereItIsDecided) {
  int valid = 0, invalid = 0;
  for (std::uint64_t seed = 0; seed < scaled(1500U); ++seed) {
    Rng rng(seed);
    const History history = AppendingStore({8, 3, 0.15, 0.3, seed % 2 == 0}, rng).record();
    const Items items = prepared_items(history);
    const std::optional<SearchResult> found = search_appends(items, "", {});
    ASSERT_TRUE(found.has_value()) << seed;
    const SearchResult result = found.value_or(SearchResult());
    ASSERT_EQ(result.kind, by_brute_force(items)) << seed << to_jsonl(history);
    ASSERT_TRUE(check_and_verify(history, "kv", {}).ok()) << seed << to_jsonl(history);
    if (result.kind == VerdictKind::invalid) {
      ASSERT_EQ(by_brute_force(cut(items, result.died_at)), VerdictKind::invalid) << seed << to_jsonl(history);
    }
    ++(result.kind == VerdictKind::valid ? valid : invalid);
  }
  EXPECT_GT(valid, scaled(200));
  EXPECT_GT(invalid, scaled(200));
}

TEST(KvAppends, ThatCanBeReadInTwoWaysAreLeftToTheGeneralSearch) {
  for (const auto& [f, text] : {std::pair("append", "a"), {"append", "ab"}, {"put", "a"}, {"append", ""}}) {
    History history;
    history.ok(history.invoke(0, "append", "a"), "a");
    history.ok(history.invoke(0, f, text), text);
    const Items items = prepared_items(history);
    EXPECT_FALSE(search_appends(items, "", {}).has_value()) << f << text;
  }
}

TEST(KvAppends, OfFiftyClientsWithTimeoutsNeedNoSearch) {
  Rng rng(1);
  History history = AppendingStore({3000, 50, 0.05, 0, false}, rng).record();
  const VerifiedVerdict valid = check_and_verify(history, "kv", {}).value();
  EXPECT_EQ(valid.verdict.kind, VerdictKind::valid);
  EXPECT_EQ(valid.verdict.engine, "zones");
  for (const char* text : {"old ", "new "}) history.ok(history.invoke(5000, "put", text), text);
  history.ok(history.invoke(5000, "get"), "old ");
  const VerifiedVerdict stale = check_and_verify(history, "kv", {}).value();
  EXPECT_EQ(stale.verdict.kind, VerdictKind::invalid);
  EXPECT_TRUE(stale.certificate_verified);
}

}  // namespace
}  // namespace faultline::test
