// NodeView: the latest that a world knows of one node, for a nemesis that waits for the effect of its faults.
#pragma once

#include <cstdint>
#include <faultline/fault.hpp>
#include <faultline/system_event.hpp>
#include <optional>

namespace faultline {

// Totals of a node's file calls, across its restarts.
struct DiskActivity {
  std::uint64_t new_files = 0;     // created or renamed
  std::uint64_t logged_bytes = 0;  // written to files that had been synced before, as a log has and a snapshot has not
  std::uint64_t snapshot_files = 0;   // the new files whose paths contain `snap` or `checkpoint`
  std::uint64_t held_calls = 0;       // of those files, by `slow_disk` with `snapshot_call`
  std::uint64_t torn_files_read = 0;  // that a power loss had torn, before the daemon changed them
};

struct NodeView {
  NodeName name;
  bool is_up = false;                     // it has a process, which may be paused
  std::optional<NodeStatus> status = {};  // the last sample of that process
  Instant sampled = {};                   // the status is not older than this
  std::optional<DiskActivity> disk = {};  // only of a supervised disk
  bool is_joining = false;                // a new member that has not been seen ready, so its exit is no finding
};

}  // namespace faultline
