// The vDSO of x86-64: the first five bytes of a function become `jmp rel32`.
#include "injection/instructions.hpp"

#include <elf.h>

#include <algorithm>
#include <array>
#include <cstring>

#include <faultline/result.hpp>

namespace faultline::live::clock {
namespace x86_64 {
namespace {

constexpr std::array<std::string_view, 3> entry_names = {"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"};
constexpr std::uint8_t jump_opcode = 0xe9;
constexpr std::uint64_t jump_size = 5;

std::uint64_t sign_extended(std::int64_t distance) { return static_cast<std::uint64_t>(distance); }

// A kernel that does not inline functions with one caller has a single jump as each entry, of five bytes or of two. The
// latter leaves room if padding follows: int3, or one of the forms of nop.
std::optional<std::uint64_t> place_of_jump(std::uint64_t first_word, std::uint64_t size) {
  if (size >= jump_size) return 0;
  const std::uint64_t after = first_word >> 8 * size;
  const std::uint64_t next = after & 0xff;
  const bool is_padding = next == 0xcc || next == 0x90 || next == 0x66 || (after & 0xffff) == 0x1f0f;
  if (size > 0 && is_padding) return 0;
  return std::nullopt;
}

// Whether an instruction that may begin at this offset jumps, or calls, or returns from a call, into the range.
bool may_enter(std::span<const std::byte> image, std::uint64_t offset, Range range) {
  std::array<std::uint8_t, 6> bytes{};
  std::memcpy(bytes.data(), image.data() + offset, std::min(bytes.size(), image.size() - offset));
  const std::uint8_t opcode = bytes[0], second = bytes[1];
  const auto near_target = [&](std::uint64_t length) {
    std::int32_t distance = 0;
    std::memcpy(&distance, &bytes[length - sizeof distance], sizeof distance);
    return offset + length + sign_extended(distance);
  };
  const bool is_short = opcode == 0xeb || (opcode & 0xf0) == 0x70;  // loop and jrcxz no compiler emits
  if (is_short) return range.holds(offset + 2 + sign_extended(static_cast<std::int8_t>(second)));
  if (opcode == jump_opcode) return range.holds(near_target(5));
  if (opcode == 0xe8) return range.holds(near_target(5)) || range.holds(offset + 5);
  if (opcode == 0x0f && (second & 0xf0) == 0x80) return range.holds(near_target(6));
  if (opcode == 0xff) return range.holds(offset + 2) && offset + 2 > range.begin;
  return false;
}

// Whether these bytes are a single jump, or set up a frame and save a register. No loop can begin within either.
bool is_jump_or_prologue(std::span<const std::byte> code) {
  constexpr std::array<std::uint8_t, 5> frame_and_push = {0x55, 0x48, 0x89, 0xe5, 0x41};
  constexpr std::uint8_t without_register = 0xf8, push = 0x50;
  if (code[0] == std::byte{jump_opcode}) return true;
  const bool saves_register = code.size() > 5 && (std::to_integer<std::uint8_t>(code[5]) & without_register) == push;
  return saves_register && std::memcmp(code.data(), frame_and_push.data(), frame_and_push.size()) == 0;
}

// Instructions have no fixed length, so every byte is looked at as if one began there. That also finds branches that are none.
bool may_branch_into(std::span<const std::byte> image, Range jump) {
  if (jump.begin < image.size() && is_jump_or_prologue(image.subspan(jump.begin))) return false;
  for (std::uint64_t offset = 0; offset < image.size(); ++offset) {
    if (may_enter(image, offset, jump)) return true;
  }
  return false;
}

std::uint64_t jump_target(std::uint64_t from, std::uint64_t word) {
  if ((word & 0xff) != jump_opcode) return 0;
  return from + jump_size + sign_extended(static_cast<std::int32_t>(word >> 8));
}

std::uint64_t jump(std::uint64_t from, std::uint64_t to) {
  const std::uint64_t word = std::uint64_t{static_cast<std::uint32_t>(to - (from + jump_size))} << 8 | jump_opcode;
  FL_ASSERT(jump_target(from, word) == to);
  return word;
}

}  // namespace
}  // namespace x86_64

const InstructionSet x86_64_instructions{.name = "x86-64",
                                         .elf_machine = EM_X86_64,
                                         .entry_names = x86_64::entry_names,
                                         .jump_size = x86_64::jump_size,
                                         .jump_alignment = 8,
                                         .reach = 0x7fff0000,
                                         .address_end = 0x7ffffffff000,
                                         .place_of_jump = x86_64::place_of_jump,
                                         .may_branch_into = x86_64::may_branch_into,
                                         .jump = x86_64::jump,
                                         .jump_target = x86_64::jump_target};

}  // namespace faultline::live::clock
