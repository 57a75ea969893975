// What the clock fault reads about a process from /proc: its mappings, its memory, and where its threads sleep.
//
// Everything may be out of date when it returns. Any thread.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <faultline/result.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "history/base/descriptor.hpp"
#include "instructions.hpp"

namespace faultline::live::clock {

struct Mapping {
  std::uint64_t begin = 0, end = 0;
  std::string name;  // "[vdso]", a path, or empty

  friend bool operator==(const Mapping&, const Mapping&) = default;
};

// The lines of /proc/PID/maps; pure.
std::vector<Mapping> parse_mappings(std::string_view text);
// Empty if the process is gone or may not be seen.
std::vector<Mapping> mappings_of(pid_t pid);

// Whether this is the vDSO of User-mode Linux, the kernel of deterministic runs. Its 512 GiB of addresses end with it.
bool is_user_mode_linux(const Mapping& vdso, const InstructionSet& instructions);

// A free range of `size` bytes whose every byte is within a jump of every byte of `near`, and which no stack grows into.
// Pure; nullopt if there is none. REQUIRES: mappings in ascending order, as the kernel lists them; whole pages.
std::optional<std::uint64_t> find_hole(std::span<const Mapping> mappings, const Mapping& near, std::uint64_t size,
                                       std::uint64_t page_size, const InstructionSet& instructions);

std::string errno_message(int error);

// Where a thread that sleeps in the kernel will go on; nullopt if it runs.
struct Sleep {
  std::uint64_t stack = 0, instruction = 0;
};
std::optional<Sleep> sleeping_at(pid_t pid, pid_t tid);

// The names of the sections and of the dynamic symbols of its executable, separated by zero bytes; empty if unreadable.
std::string names_in_executable(pid_t pid);

std::optional<std::vector<std::byte>> read_memory(pid_t pid, std::uint64_t address, std::size_t size);

}  // namespace faultline::live::clock
