// Small histories of one object, made to be hard to judge: operations take effect in a known order, each somewhere inside its interval;
// then, half of the time, a result or an interval is bent, and some operations never return. And what a monitor's answer is held against.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <optional>
#include <vector>

#include <faultline/rng.hpp>

#include "checker/proof/brute_force.hpp"
#include "tests/checker/oracle.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {

// An operation as it took effect: its call with the true result, and the version it read or made.
struct Deed {
  Call call;
  std::int64_t version = unversioned;
};

inline Call did(std::string_view f, Value input = {}, Value output = {}) {
  return {.f = f, .input = std::move(input), .output = std::move(output), .result_known = true};
}

// Spreads deeds over overlapping intervals; `open_rate` of those that are no observers never return.
template <class M>
Items scene(const M& model, const std::vector<Deed>& deeds, Rng& rng, double open_rate) {
  struct Moment {
    std::int64_t time;
    std::uint64_t tie;
    std::uint32_t deed;
  };
  std::vector<Moment> moments;
  const auto width = static_cast<std::uint64_t>(rng.between(1, 45));
  for (std::uint32_t d = 0; d < deeds.size(); ++d) {
    std::int64_t at = std::int64_t{10} * d;
    if (rng.chance(0.06)) at += rng.between(-40, 40);
    moments.push_back({at - static_cast<std::int64_t>(rng.below(width)), rng.below(1000), d});
    moments.push_back({at + 1 + static_cast<std::int64_t>(rng.below(width)), rng.below(1000), d});
  }
  std::sort(moments.begin(), moments.end(), [](const Moment& a, const Moment& b) {
    return std::tuple(a.time, a.tie, a.deed) < std::tuple(b.time, b.tie, b.deed);
  });
  std::vector<Item> all(deeds.size());
  std::vector<bool> begun(deeds.size(), false);
  for (std::uint32_t position = 0; position < moments.size(); ++position) {
    Item& item = all[moments[position].deed];
    (begun[moments[position].deed] ? item.completed : item.invoked) = position;
    begun[moments[position].deed] = true;
  }
  Items items;
  for (std::uint32_t d = 0; d < deeds.size(); ++d) {
    Item& item = all[d];
    item.call = deeds[d].call;
    item.version = deeds[d].version;
    if (rng.chance(open_rate)) {
      item.completed = none;
      item.version = unversioned;
      item.call.result_known = false;
      item.call.output = {};
      if (model.observer(item.call)) continue;
    }
    items.push_back(item);
  }
  std::sort(items.begin(), items.end(), [](const Item& a, const Item& b) { return a.invoked < b.invoked; });
  for (std::uint32_t i = 0; i < items.size(); ++i) items[i].operation = i;
  return items;
}

template <class M>
void relax(const M& model, Items& into, Item item) {
  item.completed = none;
  item.version = unversioned;
  item.call.result_known = false;
  item.call.output = {};
  if (!item.call.failed && !model.observer(item.call)) into.push_back(std::move(item));
}

// The history up to an event: what is in flight then is open.
template <class M>
Items until(const M& model, const Items& items, EventIndex last) {
  Items cut;
  for (const Item& item : items) {
    if (item.invoked > last) break;
    if (item.completed <= last) {
      cut.push_back(item);
    } else {
      relax(model, cut, item);
    }
  }
  return cut;
}

// Only these as they were, all others relaxed.
template <class M>
Items kept(const M& model, const Items& items, const std::vector<std::uint32_t>& core) {
  Items few;
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    if (std::find(core.begin(), core.end(), i) != core.end()) {
      few.push_back(items[i]);
    } else {
      relax(model, few, items[i]);
    }
  }
  return few;
}

inline std::string to_text(const Items& items) {
  std::string text;
  for (const Item& item : items) {
    text += std::to_string(item.invoked) + " .. " + (item.completed == none ? "" : std::to_string(item.completed)) +
            "  " + std::string(item.call.f) + " " + item.call.input.to_string() + " -> " +
            item.call.output.to_string() +
            (item.version == unversioned ? "" : "  version " + std::to_string(item.version)) +
            (item.call.failed ? "  failed" : "") + "\n";
  }
  return text;
}

// --- many of them ------------------------------------------------------------------------------------------

inline std::uint64_t rounds() {
  const char* wanted = std::getenv("FL_ROUNDS");
  return wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : scaled(8'000U);
}

using Found = std::optional<SearchResult>;
using Decide = std::function<Found(const Items&)>;

struct Tally {
  std::uint64_t valid = 0, invalid = 0, declined = 0, with_core = 0;
};

// The verdict is the true one, and each part of it proves what it is there to prove.
template <class M>
void expect_true(const M& model, const Items& items, const Found& found, Tally& tally) {
  if (!found) {
    ++tally.declined;
    return;
  }
  const bool truth = Oracle(items, model).linearizable();
  ASSERT_EQ(found->kind, truth ? VerdictKind::valid : VerdictKind::invalid);
  ++(truth ? tally.valid : tally.invalid);
  if (truth) {
    ASSERT_TRUE(legal_order(items, model, found->order, true));
    return;
  }
  ASSERT_FALSE(Oracle(until(model, items, found->died_at), model).linearizable()) << "died at " << found->died_at;
  if (found->core.empty()) return;
  ++tally.with_core;
  ASSERT_FALSE(Oracle(kept(model, items, found->core), model).linearizable()) << "the core is none";
}

template <class M>
Tally play(const M& model, std::string_view name, const Decide& decide,
           const std::function<std::vector<Deed>(Rng&)>& act) {
  Tally tally;
  for (std::uint64_t round = 0; round < rounds(); ++round) {
    Rng rng = Rng(round).fork(name);
    const std::vector<Deed> deeds = act(rng);
    const Items items = scene(model, deeds, rng, rng.chance(0.5) ? 0.2 : 0);
    expect_true(model, items, decide(items), tally);
    if (testing::Test::HasFatalFailure()) {
      ADD_FAILURE() << name << ", round " << round << "\n" << to_text(items);
      break;
    }
  }
  return tally;
}

// Both verdicts are common, and declining is rare.
inline void expect_telling(const Tally& tally, double most_declined = 0.02) {
  const std::uint64_t all = tally.valid + tally.invalid + tally.declined;
  EXPECT_GT(tally.valid * 10, all);
  EXPECT_GT(tally.invalid * 10, all);
  EXPECT_LE(static_cast<double>(tally.declined), most_declined * static_cast<double>(all));
}

}  // namespace faultline::test
