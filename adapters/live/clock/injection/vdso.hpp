// Reading a vDSO image: where the clock entries are, and which bytes of it nobody uses.
//
// Pure: bytes in, offsets out. No offset is hard-coded; an image of another architecture, or one that lacks an entry, is an error that says so.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <faultline/result.hpp>

#include "instructions.hpp"

namespace faultline::live::clock {

// What must hold of every thread while entries are patched.
struct Avoid {
  // Where none may be: an entry's first bytes only, if nothing in the image can jump back to them; else also the whole image.
  std::vector<Range> places;
  // Where no signal handler may return to.
  std::vector<Range> returns;

  // The same, of an image that begins there.
  [[nodiscard]] Avoid at(std::uint64_t begin) const;
};

struct VdsoEntry {
  std::uint64_t function = 0;  // where it is called
  std::uint64_t jump = 0;      // where the jump goes; a whole word can be read there

  friend bool operator==(const VdsoEntry&, const VdsoEntry&) = default;
};

// All places are offsets.
struct VdsoImage {
  std::vector<VdsoEntry> entries;  // in the order of InstructionSet::entry_names
  // The end of the loaded segment. Section headers and zeros follow, which a running program does not need.
  std::uint64_t loaded_end = 0;
  Avoid avoid;
};

// An error unless the image is a 64-bit ELF of this architecture.
Result<void> check_architecture(std::span<const std::byte> image, const InstructionSet& instructions);
Result<VdsoImage> parse_vdso(std::span<const std::byte> image, const InstructionSet& instructions);

}  // namespace faultline::live::clock
