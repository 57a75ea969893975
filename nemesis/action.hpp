// Action: what a fault asks for, read once: words have become enumerations, texts numbers, and what was left out its default.
//
// Every world visits the variant, so a kind that one of them forgets does not compile. Whom a fault hits stays in its `nodes` and `grudge`.
// Plain values, for any thread; sizes are bytes. The defaults of the members are those of the parameters.
#pragma once

#include <faultline/fault.hpp>
#include <faultline/time.hpp>

#include <array>
#include <cerrno>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace faultline::action {

// What becomes of what is not durable.
//   keep           a process was killed, the machine lives: all of it stays, still not durable
//   lose_unsynced  all of it is gone
//   torn           of each file's writes, and of the entries, only those up to one survive; of the next write some sectors
//   reordered      each page, size and entry in a version of its own; some pages with sectors of the next
enum class PowerLoss : std::uint8_t { keep, lose_unsynced, torn, reordered };
inline constexpr std::array<std::string_view, 4> power_loss_words{"keep", "lose_unsynced", "torn", "reordered"};

enum class DiskCall : std::uint8_t { open, read, write, allocate, fsync, truncate, rename, unlink, mkdir };
inline constexpr std::array<std::string_view, 9> disk_call_words{"open",     "read",   "write",  "allocate", "fsync",
                                                                 "truncate", "rename", "unlink", "mkdir"};
[[nodiscard]] inline std::string_view to_string(DiskCall call) {
  return disk_call_words[static_cast<std::size_t>(call)];
}
// Bad input: there is no such call; it names those that there are.
Result<DiskCall> find_disk_call(std::string_view word);

struct Errno {
  std::string_view name = "EIO";
  int number = EIO;
};

// From, to: each a node or a client. Where a list of them is empty, all links of the fault's nodes are meant.
using Link = std::pair<std::string, std::string>;
// 3 of the client "c3"; nothing of any other name.
[[nodiscard]] std::optional<std::size_t> worker_of(std::string_view client);

struct Partition {
  std::vector<std::pair<NodeName, std::size_t>> clients;  // a node, and a worker that is cut off from it
};
// Every message between nodes waits for a script of the Raft suite to decide its fate.
struct Gate {};
struct Clog {
  std::vector<Link> links;
  bool passes_acks = false;  // as in Packet::Rules
};
struct SwizzleClog {
  struct Turn {
    NodeName node;
    Duration from{}, to{};  // since the fault began
    std::vector<Link> links;
  };
  std::vector<Turn> turns;
};
struct Packet {
  struct Rules {
    Duration delay{};          // for each packet
    Duration jitter{};         // up to so much more; the order stays
    double loss = 0;           // probabilities
    double duplicate = 0;      // a copy comes later
    double reorder = 0;        // later than those sent after it
    double corrupt = 0;        // a few bits are flipped
    std::uint64_t rate = 0;    // bytes a second; 0: any
    bool passes_acks = false;  // TCP segments without data are left alone, so that the other direction keeps flowing
    friend bool operator==(const Rules&, const Rules&) = default;
  };
  Rules rules;
  std::vector<Link> links;
};

struct Kill {
  PowerLoss loss = PowerLoss::keep;
  Duration hold{};  // no sync completes for so long before the power goes
};
struct Restart {
  std::optional<Duration> grace;                   // between SIGTERM and SIGKILL; none: as at the end of a run
  Duration down = std::chrono::milliseconds(100);  // of each node
};
struct Upgrade {
  std::uint64_t to = 1;  // the version, counted from 1
  Restart restart;
};
struct Pause {};
struct Pressure {
  double speed = 1;  // the share of a processor that is left
};
struct Membership {
  bool grows = false;
  bool keeps_running = false;  // a removed member runs on with its data until the fault ends
  // The fault's node is asked once, to remove itself or to add a spare that is never started. No other node is asked.
  bool once = false;
  bool non_voter = false;  // the new member is not promoted, and stays after the fault has ended
  NodeName contact = {};   // with `once`: this node is asked instead, to remove the fault's node
  bool promotes = false;   // the member without a vote gets one, whether or not it hears of that
};
struct Clock {
  enum class Change : std::uint8_t { jump, rate, strobe, freeze };
  bool wall = true, mono = false;
  Change change = Change::jump;
  Duration by{};       // jump, strobe
  double rate = 1;     // rate
  Duration period{};   // strobe
  bool stays = false;  // a jump of the wall clock that healing does not undo

  // A monotonic clock steps back, which no real one does: what a system does then says nothing about its correctness.
  [[nodiscard]] bool is_beyond_model() const {
    return mono && (change == Change::strobe || (change == Change::jump && by < Duration::zero()));
  }
};

// `file` is a glob; empty: any file.
struct CrashPoint {
  DiskCall call = DiskCall::fsync;
  std::uint64_t nth = 1;
  bool after = false;
  std::string file;
  PowerLoss loss = PowerLoss::lose_unsynced;
  bool at_any_change = false;  // instead of `call`: `nth` counts the calls that change files, of which few alike
};
struct IoError {
  DiskCall call = DiskCall::write;  // or read
  Errno error;
  double probability = 1;
  std::string file;
  std::uint64_t nth_change = 0;  // not 0: instead, only this call fails, counted as by CrashPoint::at_any_change
};
struct FsyncError {
  Errno error;
  bool drops_pages = true;
  std::uint64_t nth = 1;
  std::string file;
};
struct FullDisk {
  std::uint64_t bytes = 0;  // that still fit
};
struct SlowDisk {
  Duration latency{};
  std::uint64_t nth_change = 0;                // not 0: only this call waits, counted as by CrashPoint::at_any_change
  std::optional<DiskCall> snapshot_call = {};  // Only the first such call on a new snapshot's file waits.
};
struct BitFlip {
  std::uint64_t bits = 1;
  std::string file;
  bool is_lasting = false;  // healing leaves the damage
};
struct Truncate {
  std::uint64_t bytes = 1;
  std::string file;
  bool is_lasting = false;
};
struct Wipe {};
// A request that an administrator sends to one node: compact, defragment, transfer.
struct Administer {
  std::string name;
  std::optional<double> interrupt;  // the node is killed after this share of the time that the request usually takes
};

// A change of what the clients do. A live run performs it; the nodes are not touched.
struct Load {
  enum class Pattern : std::uint8_t { silence, trickle, burst };
  Pattern pattern = Pattern::silence;
  Duration every = std::chrono::milliseconds(250);  // trickle: the least time between two operations
  std::uint64_t writes = 100;                       // burst: sent to the fault's first node at once
  std::uint64_t bytes = 0;                          // burst: of each value, if the workload writes strings
};

using Any =
    std::variant<Partition, Clog, SwizzleClog, Packet, Kill, Restart, Upgrade, Pause, Pressure, Membership, Clock,
                 CrashPoint, IoError, FsyncError, FullDisk, SlowDisk, BitFlip, Truncate, Wipe, Administer, Load, Gate>;

// The fault need not be resolved, and its target or shape is not looked at: see validate(). `nodes`: those that it may name; empty: any.
// Bad input: an unknown kind, parameter or node, a value of the wrong type or out of range, a parameter that is missing.
Result<Any> read(const Fault& fault, const std::vector<NodeName>& nodes = {});

// The fault with the defaults spelled out that its words do not suggest: what a crash point loses, how long a restart keeps a node down.
[[nodiscard]] Fault with_defaults(Fault fault);

}  // namespace faultline::action
