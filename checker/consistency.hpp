// Levels of consistency below linearizability, for registers, key-value stores, sets and counters: CheckOptions::consistency asks for one.
//
// Pure, for any thread. docs/checking/consistency.md defines them, after Lamport (1979, 1986), Bouajjani et al. (POPL 2017) and Terry et al. (1994).
#pragma once

#include <array>

#include <faultline/checker.hpp>

namespace faultline {

inline constexpr std::array<std::string_view, 6> consistency_levels{"linearizable", "sequential", "causal",
                                                                    "regular",      "session",    "eventual"};

// Models that check() judges by their final state alone: sets and counters at the level `eventual`, under Maelstrom's
// names, Jepsen's set-full, and a queue at the level `at-least-once`.
inline constexpr std::array<std::string_view, 6> convergence_models{"broadcast",  "g-set",       "g-counter",
                                                                    "pn-counter", "total-queue", "set-full"};
inline constexpr std::string_view at_least_once = "at-least-once";

// Models of messages, which have rules of their own. The only level of each has the model's name.
inline constexpr std::array<std::string_view, 2> message_models{"log", "echo"};

// "sequentially consistent". REQUIRES: one of the consistency_levels or message_models, or at_least_once.
std::string_view consistency_words(std::string_view level);
bool has_weaker_levels(std::string_view model);
// Whether this is `bank-total` or its variant, and an isolation level that keeps the total: snapshot isolation or more.
bool keeps_bank_total(std::string_view model, std::string_view level);
// Bad input: the model has no such level.
Result<void> refuse_level(std::string_view model, std::string_view level);
// The strongest that are proved, and verified, to hold. It spends little: of more than 100,000 operations it says nothing.
std::vector<std::string> weaker_levels(const History& history, std::string_view model, const CheckOptions& options);

}  // namespace faultline
