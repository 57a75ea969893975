// Histories of a register whose values come back, for the tests of prices.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <faultline/rng.hpp>

#include "checker/prepare.hpp"

namespace faultline::alternations {

inline Value from_to(std::int64_t from, std::int64_t to) { return Value::list({from, to}); }

inline Items items_of_register(const History& history) {
  const AnyModel model = make_model("cas-register", {.initial = 0}).value();
  return prepare(history, rules_of(model), {}).value().keys.at(0).items;
}

// Random operations on three values, of which changes often time out. Reads return anything.
inline History arbitrary_history(Rng& rng, std::int64_t operations) {
  History history;
  std::vector<std::pair<OperationIndex, bool>> in_flight;  // With whether it is a read.
  const double overlap = rng.chance(0.5) ? 0.1 : 0.4;
  for (Process process = 0; process < operations || !in_flight.empty();) {
    if (process < operations && (in_flight.empty() || rng.chance(overlap))) {
      if (rng.chance(0.55)) {
        in_flight.emplace_back(history.invoke(process++, "read"), true);
        continue;
      }
      const bool is_cas = rng.chance(0.6);
      const std::int64_t first = rng.between(0, 2);  // compilers evaluate the arguments of a call in different orders
      const Value argument = is_cas ? from_to(first, rng.between(0, 2)) : Value(first);
      const auto change = history.invoke(process++, is_cas ? "cas" : "write", argument);
      if (rng.chance(0.4)) in_flight.emplace_back(change, false);
      continue;
    }
    std::swap(rng.pick(in_flight), in_flight.back());
    history.ok(in_flight.back().first, in_flight.back().second ? Value(rng.between(0, 1)) : Value());
    in_flight.pop_back();
  }
  return history;
}

struct Round {
  std::string write = "write", read = "read";
  std::int64_t sides = 2, reads = 400;
};

// Eight writes of each of five values, and two cas from each to each other, time out. Then the reads go round.
inline History reads_go_round(const Round& shape) {
  History history;
  history.ok(history.invoke(0, shape.write, 4));
  Process process = 1;
  for (std::int64_t to = 0; to < 5; ++to) {
    for (int i = 0; i < 8; ++i) history.info(history.invoke(process++, shape.write, to));
    for (std::int64_t i = 0; i < 8; ++i)
      history.info(history.invoke(process++, "cas", from_to((to + 1 + i % 4) % 5, to)));
  }
  for (std::int64_t i = 0; i < shape.reads; ++i) history.ok(history.invoke(0, shape.read), i % shape.sides);
  return history;
}

// The reads go 1, 2, 1, 2 after one of nil, and 1 is seen once more than it is written.
inline History one_write_short(std::int64_t reads_of_each, const Round& words = {}) {
  History history;
  for (std::int64_t i = 1; i < 2 * reads_of_each; ++i)
    history.info(history.invoke(static_cast<Process>(i), words.write, 1 + i % 2));
  history.ok(history.invoke(0, words.read));
  for (std::int64_t i = 0; i < 2 * reads_of_each; ++i) history.ok(history.invoke(0, words.read), 1 + i % 2);
  return history;
}

}  // namespace faultline::alternations
