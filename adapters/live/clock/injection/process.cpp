#include "process.hpp"

#include <elf.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <sstream>
#include <system_error>
#include <utility>

namespace faultline::live::clock {

std::string errno_message(int error) { return std::generic_category().message(error); }

std::vector<Mapping> parse_mappings(std::string_view text) {
  std::vector<Mapping> mappings;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    Mapping mapping;
    const char* const stop = line.data() + line.size();
    const auto begin = std::from_chars(line.data(), stop, mapping.begin, 16);
    if (begin.ec != std::errc() || begin.ptr == stop || *begin.ptr != '-') continue;
    if (std::from_chars(begin.ptr + 1, stop, mapping.end, 16).ec != std::errc()) continue;
    std::istringstream fields(line);
    std::string skipped;
    for (int field = 0; field < 5; ++field) fields >> skipped;
    std::getline(fields >> std::ws, mapping.name);
    mappings.push_back(std::move(mapping));
  }
  return mappings;
}

std::vector<Mapping> mappings_of(pid_t pid) { return parse_mappings(read_proc(proc_path(pid, "maps"))); }

// A kernel for arm64 may itself have so few addresses.
bool is_user_mode_linux(const Mapping& vdso, const InstructionSet& instructions) {
  return instructions.elf_machine == EM_X86_64 && vdso.end >> 38 == 1;
}

std::optional<std::uint64_t> find_hole(std::span<const Mapping> mappings, const Mapping& near, std::uint64_t size,
                                       std::uint64_t page_size, const InstructionSet& instructions) {
  constexpr std::uint64_t lowest = 0x100000;  // above any mmap_min_addr
  // The room that is left below a stack. The kernel has sized the gap above a vDSO for the stack's limit, and the hole takes
  // only its lowest pages. That gap may be the only one within the short reach of arm64.
  constexpr std::uint64_t stack_room = 0x10000000, stack_room_above_vdso = 0x1000000;
  const std::uint64_t reach = instructions.reach;
  const std::uint64_t distance = page_size;  // to whatever lies below
  std::optional<std::uint64_t> best;
  std::uint64_t best_distance = 0;
  std::uint64_t free_from = lowest;
  const auto consider = [&](std::uint64_t until, std::uint64_t spare) {
    std::uint64_t from = free_from + distance;
    if (near.end > reach) from = std::max(from, near.end - reach);
    if (until < spare || until - spare < size || from > until - spare - size) return;
    const std::uint64_t latest = until - spare - size;
    // As near as the gap allows, since that is what the kernel's own choices keep away from.
    const std::uint64_t place = from >= near.end ? from : latest;
    if (place > near.begin && place + size - near.begin > reach) return;
    const std::uint64_t away = place > near.begin ? place - near.begin : near.begin - place;
    if (best && best_distance <= away) return;
    best = place;
    best_distance = away;
  };
  for (const Mapping& mapping : mappings) {
    if (instructions.address_end != 0 && mapping.begin > instructions.address_end) break;
    std::uint64_t spare = distance;
    if (mapping.name == "[stack]") spare = mapping.begin > near.begin ? stack_room_above_vdso : stack_room;
    if (mapping.begin > free_from) consider(mapping.begin, spare);
    free_from = std::max(free_from, mapping.end);
  }
  const bool is_at_the_end = free_from == near.end && is_user_mode_linux(near, instructions);
  if (free_from < instructions.address_end && !is_at_the_end) consider(instructions.address_end, distance);
  return best;
}

// "… 0x7ffd4a2b1c10 0x7f2f3e4c0a17", or "running".
std::optional<Sleep> sleeping_at(pid_t pid, pid_t tid) {
  const std::string text = read_proc(proc_path(pid, "task/" + std::to_string(tid) + "/syscall"));
  const auto last = text.rfind(" 0x");
  const auto before = last == std::string::npos || last == 0 ? last : text.rfind(" 0x", last - 1);
  if (before == std::string::npos) return std::nullopt;
  Sleep sleep;
  const auto read = [&](std::size_t at, std::uint64_t& into) {
    return std::from_chars(text.data() + at + 3, text.data() + text.size(), into, 16).ec == std::errc();
  };
  if (!read(before, sleep.stack) || !read(last, sleep.instruction)) return std::nullopt;
  return sleep;
}

std::string names_in_executable(pid_t pid) {
  constexpr std::uint64_t longest_table = 64 << 20;
  const Descriptor file(::open(proc_path(pid, "exe").c_str(), O_RDONLY | O_CLOEXEC));
  const auto read = [&](void* into, std::size_t size, std::uint64_t offset) {
    return ::pread(file.get(), into, size, static_cast<off_t>(offset)) == static_cast<ssize_t>(size);
  };
  Elf64_Ehdr header{};
  if (!file || !read(&header, sizeof header, 0) || header.e_ident[EI_CLASS] != ELFCLASS64) return {};
  std::string names;
  for (std::uint16_t i = 0; i < header.e_shnum && names.size() < longest_table; ++i) {
    Elf64_Shdr section{};
    if (!read(&section, sizeof section, header.e_shoff + i * sizeof section)) break;
    const bool is_wanted = i == header.e_shstrndx || (section.sh_flags & SHF_ALLOC) != 0;
    if (section.sh_type != SHT_STRTAB || !is_wanted) continue;
    std::string table(std::min(section.sh_size, longest_table), '\0');
    if (read(table.data(), table.size(), section.sh_offset)) names += table;
  }
  return names;
}

std::optional<std::vector<std::byte>> read_memory(pid_t pid, std::uint64_t address, std::size_t size) {
  const Descriptor memory(::open(proc_path(pid, "mem").c_str(), O_RDONLY | O_CLOEXEC));
  std::vector<std::byte> bytes(size);
  if (!memory || ::pread(memory.get(), bytes.data(), size, static_cast<off_t>(address)) != static_cast<ssize_t>(size))
    return std::nullopt;
  return bytes;
}

}  // namespace faultline::live::clock
