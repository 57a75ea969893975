// Levels of consistency below linearizability, for registers and key-value stores: CheckOptions::consistency asks for one.
//
// Pure, for any thread. checker/weak/README.md defines them, after Lamport (1979, 1986), Bouajjani et al. (POPL 2017) and Terry et al. (1994).
#pragma once

#include <array>

#include <faultline/checker.hpp>

namespace faultline {

inline constexpr std::array<std::string_view, 6> consistency_levels{"linearizable", "sequential", "causal",
                                                                    "regular",      "session",    "eventual"};

// "sequentially consistent". REQUIRES: one of those.
std::string_view consistency_words(std::string_view level);
bool has_weaker_levels(std::string_view model);
// Bad input: the model has no such level.
Result<void> refuse_level(std::string_view model, std::string_view level);
// The strongest that are proved, and verified, to hold. It spends little: of more than 100,000 operations it says nothing.
std::vector<std::string> weaker_levels(const History& history, std::string_view model, const CheckOptions& options);

}  // namespace faultline
