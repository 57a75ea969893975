// InstructionSet: how the clock functions of one architecture's vDSO are named, and made to jump elsewhere.
//
// Pure, and compiled for every architecture on each, so that any machine can test all layouts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace faultline::live::clock {

// Addresses or offsets, the end excluded.
struct Range {
  std::uint64_t begin = 0, end = 0;

  [[nodiscard]] bool holds(std::uint64_t place) const { return place >= begin && place < end; }
  friend bool operator==(const Range&, const Range&) = default;
};

struct InstructionSet {
  std::string_view name;
  std::uint16_t elf_machine = 0;
  std::span<const std::string_view> entry_names;  // in the order of Entry; the last ones may be absent
  std::uint64_t jump_size = 0;
  std::uint64_t jump_alignment = 0;
  std::uint64_t reach = 0;        // of a jump, less a margin; a multiple of any page size
  std::uint64_t address_end = 0;  // of every process; 0 if that depends on the kernel

  // The offset of the jump in a function that begins with this word and has this size. Nothing if it does not fit.
  std::optional<std::uint64_t> (*place_of_jump)(std::uint64_t first_word, std::uint64_t size) = nullptr;
  // Whether a thread that is elsewhere in the image may come to harm because a jump has replaced these bytes.
  bool (*may_branch_into)(std::span<const std::byte> image, Range jump) = nullptr;
  // The bytes of a jump, in the low end of a word. REQUIRES: `to` is within reach.
  std::uint64_t (*jump)(std::uint64_t from, std::uint64_t to) = nullptr;
  // Where the word at `from` jumps to; 0 if it begins with no jump.
  std::uint64_t (*jump_target)(std::uint64_t from, std::uint64_t word) = nullptr;

  // The word, with as many of its first bytes taken from `replacement` as a jump has.
  [[nodiscard]] std::uint64_t replaced(std::uint64_t word, std::uint64_t replacement) const {
    const std::uint64_t mask = (std::uint64_t{1} << 8 * jump_size) - 1;
    return (word & ~mask) | (replacement & mask);
  }
  // Where a thread must not be while a jump at this address is written or removed. At the address itself it may be.
  [[nodiscard]] Range torn_by_jump(std::uint64_t place) const { return {place + 1, place + jump_size}; }
};

extern const InstructionSet x86_64_instructions, arm64_instructions;
// The one that this program runs on.
const InstructionSet& native_instructions();

}  // namespace faultline::live::clock
