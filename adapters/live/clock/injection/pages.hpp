// The memory that a patched process shares with the harness: code, parameters, and counters.
//
// The harness maps all of it read-write. The process maps the code r-x and the counters rw-. The parameters are r-- there,
// unless the kernel's pages are larger than 4 KiB, so that they share one with the counters.
//
// The parameters are a latch, not a lock: two tables, of which `version` names the valid one by its last bit. The writer fills the other
// one and then counts up, so a writer that dies anywhere leaves a table that can be read.
//
// All times in nanoseconds. This header is freestanding.
#pragma once

#include <cstddef>
#include <cstdint>

#include "warp.hpp"

namespace faultline::live::clock {

// The kernel's page size is known only at run time, and lies between these.
inline constexpr std::size_t smallest_page = 4 << 10, largest_page = 64 << 10;

// How far the time namespace of a process has moved each of its clocks ahead of the harness's.
struct NamespaceOffsets {
  std::int64_t clocks[clock_count];
};

struct Parameters {
  std::uint64_t version;
  NamespaceOffsets namespace_offsets;  // The tables are in the harness's time.
  std::int64_t expiries[clock_count];  // From then on each clock shows the true time; 0: never.
  Table tables[2];
};
static_assert(sizeof(Parameters) <= smallest_page);

enum Entry : int { entry_clock_gettime, entry_gettimeofday, entry_time, entry_count };

// One reading of an entry between two true readings of the same clock.
struct Sample {
  std::int64_t before, seen, after;
};

inline constexpr int sample_count = 5;
enum Probe : int { probe_wall, probe_mono, probe_gettimeofday, probe_time, probe_count };

struct Scratch {
  std::uint64_t reads[16];  // by clockid_t; gettimeofday and time count as CLOCK_REALTIME
  std::uint64_t entries[entry_count];
  std::uint64_t has_expired;  // A reader has seen an expiry. No renewal undoes that, so that no clock steps back.
  std::uint64_t generation;   // of the samples, counted up when they are complete
  Sample samples[probe_count][sample_count];
  std::byte stack[smallest_page - 16 * 8 - (entry_count + 2) * 8 - sizeof(Sample) * probe_count * sample_count];
};
static_assert(sizeof(Scratch) == smallest_page);

// What the last bytes of the stub's page hold: how a patch that is found later is recognised as ours, and undone.
struct Origin {
  std::uint64_t magic;
  std::uint64_t originals[entry_count];
};
inline constexpr std::uint64_t origin_magic = 0x314b434f4c434c46;  // "FLCLOCK1"

struct Pages {
  // The trampolines of borrowed threads. One that a thread has not certainly left is never used again.
  std::byte trampolines[largest_page / smallest_page - 1][smallest_page];
  std::byte code[smallest_page - sizeof(Origin)];
  Origin origin;
  union {
    Parameters parameters;
    std::byte parameter_page[smallest_page];
  };
  Scratch scratch;
};
// What is executable ends at a page of any size.
static_assert(offsetof(Pages, parameters) == largest_page);

}  // namespace faultline::live::clock
