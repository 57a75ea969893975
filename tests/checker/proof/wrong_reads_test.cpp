// The analysis of wrong reads against exhaustive search, on small random histories of a store that answers from old states.
#include <faultline/rng.hpp>

#include <gtest/gtest.h>

#include <set>

#include "checker/wrong_reads.hpp"
#include "support.hpp"
#include "tests/support/cases.hpp"

namespace faultline {
namespace {

struct LaggingStore {
  std::string model;
  std::vector<std::string> functions;  // the first one reads
  std::int64_t values = 0;             // 0: each is unique

  [[nodiscard]] Value input(const std::string& f, std::int64_t serial, Rng& rng) const {
    const std::int64_t n = values == 0 ? serial : rng.between(1, values);
    if (f == functions.front() || f == "delete") return {};
    if (f == "cas") return Value::list({rng.between(1, values), n});
    return model == "kv" ? Value(std::to_string(n) + ",") : Value(n);
  }

  static std::vector<Value> after(std::vector<Value> state, const Operation& write) {
    if (write.f == "delete") return {};
    if (write.f == "write" || write.f == "put") return {write.input};
    if (write.f == "cas") return {write.input.as_list()[1]};
    std::erase(state, write.input);
    if (write.f != "remove") state.push_back(write.input);
    return state;
  }

  [[nodiscard]] Value answer(const std::vector<Value>& state) const {
    if (model == "set" || model == "append-list") return Value::list(state);
    if (model != "kv") return state.empty() ? Value() : state.front();
    std::string text;
    for (const Value& piece : state) text += piece.as_text();
    return text;
  }

  // Writes take effect when they begin, and some are reported as unknown or failed nevertheless.
  [[nodiscard]] History history(std::uint64_t seed) const {
    Rng rng(seed);
    History made;
    std::vector<std::vector<Value>> states{{}};
    std::vector<OperationIndex> open;
    for (Process next = 0; next < 10 || !open.empty();) {
      if (next < 10 && (open.empty() || (open.size() < 3 && rng.chance(0.4)))) {
        const std::string& f = functions[rng.chance(0.3) ? 0 : rng.below(functions.size())];
        open.push_back(made.invoke(next, f, input(f, next, rng)));
        if (f != functions.front()) states.push_back(after(states.back(), made.operation(open.back())));
        ++next;
        continue;
      }
      const Operation done = made.operation(open[rng.below(open.size())]);
      std::erase(open, done.index);
      if (done.f == functions.front()) {
        made.ok(done.index, answer(rng.chance(0.3) ? states[rng.below(states.size())] : states.back()));
      } else if (rng.chance(done.f == "cas" ? 0.6 : 0.05)) {
        made.fail(done.index, "precondition-failed");
      } else if (rng.chance(0.15)) {
        made.info(done.index);
      } else {
        made.ok(done.index);
      }
    }
    return made;
  }
};

// It claims that the key is invalid, so that valid histories are analysed too.
Verdict claimed_invalid(const std::string& model) {
  return {.kind = VerdictKind::invalid, .model = model, .by_key = {{.kind = VerdictKind::invalid}}};
}

// Adds one read after the other to the writes, and leaves out each with which there is no legal order.
std::vector<OperationIndex> wrong_reads_by_search(const History& history) {
  const ModelView model = view_by_name("register", {});
  const Items all = judge(history, "register").prepared.keys.at(0).items;
  std::vector<OperationIndex> wrong;
  for (EventIndex event = 0; event < history.size(); ++event) {
    Items items = all;
    std::erase_if(items, [&](const Item& item) {
      return item.call.f == "read" && (item.completed > event || std::ranges::count(wrong, item.operation) > 0);
    });
    if (model.search(items, UINT64_MAX).kind == VerdictKind::invalid) wrong.push_back(history.operation_of(event));
  }
  return wrong;
}

TEST(WrongReads, OfUniqueValuesAreExactlyThoseThatExhaustiveSearchRejects) {
  const LaggingStore store{"register", {"read", "write"}};
  std::size_t with_several = 0;
  for (std::uint64_t seed = 0; seed < 1500; ++seed) {
    const History history = store.history(seed);
    std::vector<OperationIndex> found;
    for (const WrongRead& wrong : analyse_reads(history, claimed_invalid("register"), {}).wrong)
      found.push_back(wrong.read);
    ASSERT_EQ(found, wrong_reads_by_search(history)) << "seed " << seed;
    with_several += found.size() > 1 ? 1 : 0;
  }
  EXPECT_GT(with_several, 100U);
}

TEST(WrongReads, AreNeverFoundInALegalHistoryAndNearlyAlwaysInAnIllegalOne) {
  const LaggingStore stores[] = {{"register", {"read", "write"}},
                                 {"register", {"read", "write", "delete"}},
                                 {"register", {"read", "write"}, 3},
                                 {"cas-register", {"read", "write", "cas"}, 3},
                                 {"kv", {"get", "put", "append", "append"}},
                                 {"kv", {"get", "put", "append", "delete"}},
                                 {"append-list", {"read", "append"}},
                                 {"set", {"read", "add"}},
                                 {"set", {"read", "add", "remove"}, 3}};
  for (const LaggingStore& store : stores) {
    SCOPED_TRACE(store.model + " with " + store.functions.back());
    const Verdict verdict = claimed_invalid(store.model);
    std::size_t illegal = 0, noticed = 0, listed = 0, proved = 0;
    for (std::uint64_t seed = 0; seed < scaled(400U); ++seed) {
      const History history = store.history(seed);
      const bool is_legal = judge(history, store.model).kind == VerdictKind::valid;
      const ReadAnalysis analysis = analyse_reads(history, verdict, {});
      ASSERT_TRUE(!is_legal || analysis.wrong.empty()) << "seed " << seed;
      illegal += is_legal ? 0 : 1;
      noticed += analysis.wrong.empty() ? 0 : 1;
      listed += analysis.wrong.size();
      for (const WrongRead& wrong : analysis.wrong) {
        const auto anomaly = explain_wrong_read(history, verdict, {}, analysis, wrong);
        if (!anomaly) continue;
        ++proved;
        ASSERT_EQ(judge(minimal_history(history, *anomaly), store.model).kind, VerdictKind::invalid) << "seed " << seed;
      }
    }
    EXPECT_GT(illegal, scaled(50U));
    EXPECT_LT(illegal, 350U);
    EXPECT_GE(10 * noticed, 9 * illegal);
    EXPECT_GE(10 * proved, 9 * listed);
  }
}

}  // namespace
}  // namespace faultline
