#include <faultline/sim/options.hpp>

#include <fmt/format.h>

#include <faultline/rng.hpp>

namespace faultline::sim {

namespace {

Duration microseconds(std::uint64_t n) { return std::chrono::microseconds(static_cast<std::int64_t>(n)); }

// Log-uniform from 1 to 2^bits, in halves of powers of two.
std::uint64_t spread(Rng& rng, unsigned bits) {
  const std::uint64_t power = 1ULL << rng.below(bits + 1);
  return power + rng.below(power);
}

}  // namespace

SimOptions draw_options(std::uint64_t seed, std::size_t nodes, std::size_t spares, std::size_t concurrency) {
  SimOptions options;
  options.seed = seed;
  options.nodes.clear();
  for (std::size_t i = 1; i <= nodes + spares; ++i)
    (i <= nodes ? options.nodes : options.spares).push_back(fmt::format("n{}", i));
  options.concurrency = concurrency;
  Rng rng = Rng(seed).fork("options");
  options.network.delay = microseconds(20 * spread(rng, 6));
  options.network.jitter = microseconds(10 * spread(rng, 7));
  options.network.client_delay = microseconds(20 * spread(rng, 4));
  options.network.client_jitter = microseconds(10 * spread(rng, 5));
  options.network.streams = rng.chance(0.5);
  options.disk.latency = microseconds(20 * spread(rng, 7));
  options.disk.jitter = microseconds(20 * spread(rng, 6));
  options.clock.wall_offset_max = std::chrono::milliseconds(static_cast<std::int64_t>(rng.below(200)));
  options.clock.drift_ppm_max = static_cast<std::int64_t>(rng.below(200));
  // Half of the administrators soon go on to what they want next, while the change before it may still be under way.
  if (rng.chance(0.5)) options.membership_limit = std::chrono::milliseconds(100) * static_cast<int>(spread(rng, 6));
  return options;
}

}  // namespace faultline::sim
