// The classical protocols, as targets of the simulator. docs/simulation/simulator.md describes each.
#pragma once

#include <faultline/sim/target.hpp>

namespace faultline::protocols {

// clang-format off
namespace paxos { sim::Target target(); }
namespace multi_paxos { sim::Target target(); }
namespace viewstamped { sim::Target target(); }
namespace two_phase_commit { sim::Target target(); }
namespace three_phase_commit { sim::Target target(); }
namespace causal_store { sim::Target target(); }
namespace quorum_store { sim::Target target(); }
namespace abd { sim::Target target(); }
namespace chain { sim::Target target(); }
namespace leases { sim::Target target(); }
namespace commit_wait { sim::Target target(); }
namespace swim { sim::Target target(); }
// clang-format on

inline std::vector<sim::Target> all() {
  return {paxos::target(),
          multi_paxos::target(),
          viewstamped::target(),
          two_phase_commit::target(),
          three_phase_commit::target(),
          causal_store::target(),
          quorum_store::target(),
          abd::target(),
          chain::target(),
          leases::target(),
          commit_wait::target(),
          swim::target()};
}

}  // namespace faultline::protocols
