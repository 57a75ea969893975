#include "fault_evidence.hpp"

#include <algorithm>
#include <array>

namespace faultline {
namespace {

namespace shows {
constexpr std::array<Evidence, 4> partition{
    {{"dropped_packets", "packets dropped"},
     {"held_bytes", "bytes held back"},
     {"cut_connections", "connections cut"},
     {"independent_replies", "replies from nodes that never talk to each other"}}};
constexpr std::array<Evidence, 4> kill{{{"killed", "daemons killed"},
                                        {"held_syncs", "syncs held"},
                                        {"rolled_back_pages", "unsynced pages lost"},
                                        {"undone_entries", "unsynced directory entries lost"}}};
constexpr std::array<Evidence, 1> restart{{{"restarted", "daemons restarted in turn"}}};
constexpr std::array<Evidence, 1> upgrade{{{"upgraded", "daemons of another version"}}};
constexpr std::array<Evidence, 1> pause{{{"paused", "daemons paused"}}};
constexpr std::array<Evidence, 3> membership{
    {{"removed", "members removed"}, {"added", "members added"}, {"requested", "changes requested once"}}};
constexpr std::array<Evidence, 2> load{
    {{"throttled", "times silenced or slowed"}, {"burst_writes", "writes in bursts"}}};
constexpr std::array<Evidence, 2> gate{{{"gated_messages", "messages stopped"}, {"lost_messages", "messages lost"}}};
constexpr std::array<Evidence, 1> clog{{{"held_packets", "packets held back"}}};
constexpr std::array<Evidence, 6> packet{{{"delayed_packets", "packets delayed"},
                                          {"lost_packets", "packets lost"},
                                          {"duplicated_packets", "packets duplicated"},
                                          {"reordered_packets", "packets reordered"},
                                          {"corrupted_packets", "packets corrupted"},
                                          {"throttled_packets", "packets throttled"}}};
constexpr std::array<Evidence, 3> crash_point{{{"crashed", "daemons crashed at the call"},
                                               {"rolled_back_pages", "unsynced pages lost"},
                                               {"undone_entries", "unsynced directory entries lost"}}};
constexpr std::array<Evidence, 1> clock_reads{{{"clock_reads", "reads of a skewed clock"}}};
constexpr std::array<Evidence, 1> io_error{{{"io_errors", "calls failed"}}};
constexpr std::array<Evidence, 2> fsync_error{
    {{"failed_syncs", "syncs failed"}, {"dropped_pages", "pages dropped by a failed sync"}}};
constexpr std::array<Evidence, 1> enospc{{{"refused_writes", "writes refused for lack of space"}}};
constexpr std::array<Evidence, 1> slow_disk{{{"slowed_calls", "disk calls slowed down"}}};
constexpr std::array<Evidence, 1> bit_flip{{{"flipped_bits", "bits flipped"}}};
constexpr std::array<Evidence, 1> truncated{{{"truncated_bytes", "bytes cut off"}}};
constexpr std::array<Evidence, 1> wipe{{{"wiped", "data directories removed"}}};
constexpr std::array<Evidence, 1> pressure{{{"slowed_events", "events slowed down"}}};
constexpr std::array<Evidence, 8> administer{{{"compact", "compactions"},
                                              {"defragment", "defragmentations"},
                                              {"transfer", "leader transfers"},
                                              {"learner", "learners added"},
                                              {"force-new-cluster", "clusters recovered from one member"},
                                              {"performed", "performed"},
                                              {"interrupted", "interrupted by a kill"},
                                              {"killed", "daemons killed"}}};
}  // namespace shows

struct EvidenceRow {
  std::string_view kind;
  std::span<const Evidence> evidence;
};
constexpr auto evidence_rows = std::to_array<EvidenceRow>({
    {"partition", shows::partition},
    {"kill", shows::kill},
    {"restart", shows::restart},
    {"upgrade", shows::upgrade},
    {"pause", shows::pause},
    {"membership", shows::membership},
    {"clog", shows::clog},
    {"swizzle_clog", shows::clog},
    {"packet", shows::packet},
    {"crash_point", shows::crash_point},
    {"clock", shows::clock_reads},
    {"io_error", shows::io_error},
    {"fsync_error", shows::fsync_error},
    {"enospc", shows::enospc},
    {"slow_disk", shows::slow_disk},
    {"bit_flip", shows::bit_flip},
    {"truncate", shows::truncated},
    {"wipe", shows::wipe},
    {"pressure", shows::pressure},
    {"action", shows::administer},
    {"load", shows::load},
    {"gate", shows::gate},
});

}  // namespace

std::span<const Evidence> evidence_of(std::string_view kind) {
  const auto* const row = std::ranges::find(evidence_rows, kind, &EvidenceRow::kind);
  return row == evidence_rows.end() ? std::span<const Evidence>() : row->evidence;
}

}  // namespace faultline
