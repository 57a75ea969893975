// The code that runs inside other processes: one position-independent block without relocations, vector registers or calls outside.
//
// It is copied to Pages::code. Everything here only names places in the block; nothing of it is ever called in the harness.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "pages.hpp"

namespace faultline::live::clock {

// The whole block. It fits Pages::code.
std::span<const std::byte> stub_code();

// Offsets in the block.
struct StubOffsets {
  std::size_t entries[entry_count];  // what the patched entries of the vDSO jump to
  // A function that calls each entry, fills Scratch::samples, waits to be taken away, and then calls its argument.
  std::size_t probe;
};
StubOffsets stub_offsets();

}  // namespace faultline::live::clock
