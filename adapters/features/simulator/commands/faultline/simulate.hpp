// Your own protocol in the simulator: this header, and the library faultline::sim. docs/simulation/your-protocol.md has an example.
#pragma once

#include <faultline/sim/group.hpp>
#include <faultline/sim/key_values.hpp>

namespace faultline::sim {

// All of main(): the verbs sim, replay, shrink, report, check and verify of `faultline`, for these targets. Once, from the main thread; it
// handles signals, prints errors itself, and returns the exit code.
int main(int argc, char** argv, std::span<const Target> targets);
inline int main(int argc, char** argv, const Target& target) { return main(argc, argv, std::span(&target, 1)); }

}  // namespace faultline::sim
