// The vDSO of arm64: one instruction of a function becomes `b`.
//
// That is the first instruction, unless it is a landing pad of branch target identification, which must stay. A landing
// pad may also sign the return address, so the stub begins by stripping the signature; see stub_instructions.hpp.
#include "injection/instructions.hpp"

#include <elf.h>

#include <algorithm>
#include <array>

#include <faultline/result.hpp>

namespace faultline::live::clock {
namespace arm64 {
namespace {

// There is no entry for time(), which the C libraries compute from clock_gettime().
constexpr std::array<std::string_view, 2> entry_names = {"__kernel_clock_gettime", "__kernel_gettimeofday"};
constexpr std::uint64_t instruction_size = 4;
constexpr std::uint32_t branch_opcode = 0x14000000, branch_distance = 0x03ffffff;

std::optional<std::uint64_t> place_of_jump(std::uint64_t first_word, std::uint64_t size) {
  // bti c, bti jc, paciasp and pacibsp.
  constexpr std::array<std::uint32_t, 4> landing_pads = {0xd503245f, 0xd50324df, 0xd503233f, 0xd503237f};
  const bool has_landing_pad = std::ranges::count(landing_pads, static_cast<std::uint32_t>(first_word)) > 0;
  const std::uint64_t place = has_landing_pad ? instruction_size : 0;
  if (size < place + instruction_size) return std::nullopt;
  return place;
}

// No branch can land inside the one instruction. A thread that branches back to it looks like a new call to the code
// that follows, so it may as well be one.
bool may_branch_into(std::span<const std::byte>, Range) { return false; }

std::uint64_t jump_target(std::uint64_t from, std::uint64_t word) {
  const auto instruction = static_cast<std::uint32_t>(word);
  if ((instruction & ~branch_distance) != branch_opcode) return 0;
  // The distance has 26 bits with a sign, and counts instructions.
  const std::int64_t distance = static_cast<std::int32_t>(instruction << 6) >> 4;
  return from + static_cast<std::uint64_t>(distance);
}

std::uint64_t jump(std::uint64_t from, std::uint64_t to) {
  const std::uint64_t word = branch_opcode | ((to - from) / instruction_size & branch_distance);
  FL_ASSERT(jump_target(from, word) == to);
  return word;
}

}  // namespace
}  // namespace arm64

const InstructionSet arm64_instructions{.name = "arm64",
                                        .elf_machine = EM_AARCH64,
                                        .entry_names = arm64::entry_names,
                                        .jump_size = arm64::instruction_size,
                                        .jump_alignment = arm64::instruction_size,
                                        .reach = 0x7ff0000,
                                        .address_end = 0,
                                        .place_of_jump = arm64::place_of_jump,
                                        .may_branch_into = arm64::may_branch_into,
                                        .jump = arm64::jump,
                                        .jump_target = arm64::jump_target};

}  // namespace faultline::live::clock
