// Small vDSO images in each layout that kernels are built with. Their functions only make the system call, and a C library
// can use them in place of the kernel's.
#pragma once

#include <elf.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <string_view>
#include <vector>

#include "adapters/live/clock/injection/instructions.hpp"

namespace faultline::live::test {

using Bytes = std::vector<std::byte>;

template <class Unit, class... Values>
Bytes units(Values... values) {
  const std::array<Unit, sizeof...(values)> all = {static_cast<Unit>(values)...};
  const auto bytes = std::as_bytes(std::span(all));
  return {bytes.begin(), bytes.end()};
}

struct Layout {
  std::string_view name;
  const clock::InstructionSet* instructions = nullptr;
  // An entry whose body lies this many bytes after it.
  std::function<Bytes(std::uint32_t distance)> entry;
  std::uint64_t landing_pad = 0;  // the bytes of an entry that must stay
  std::size_t spacing = 16;       // from one entry to the next
  bool has_room = true;           // otherwise the section headers reach the end of the image
};

inline const std::vector<Layout>& layouts() {
  using Byte = std::uint8_t;
  using Word = std::uint32_t;
  const auto* x86 = &clock::x86_64_instructions;
  const auto* arm = &clock::arm64_instructions;
  const auto five_bytes = [](Word distance) { return units<Byte>(0xe9, distance - 5, 0, 0, 0); };
  const auto branch = [](Word distance) { return 0x14000000 | distance / 4; };
  const auto four_bytes = [=](Word distance) { return units<Word>(branch(distance)); };
  constexpr Word bti_c = 0xd503245f, paciasp = 0xd503233f, autiasp = 0xd50323bf, nop = 0xd503201f;
  static const std::vector<Layout> all = {
      // push %rbp; mov %rsp, %rbp; pop %rbp; jmp
      {"x86_64_long", x86, [](Word d) { return units<Byte>(0x55, 0x48, 0x89, 0xe5, 0x5d, 0xe9, d - 10, 0, 0, 0); }},
      {"x86_64_five_bytes", x86, five_bytes},
      {"x86_64_two_bytes", x86, [](Word d) { return units<Byte>(0xeb, d - 2); }},
      {"x86_64_endbr", x86, [](Word d) { return units<Byte>(0xf3, 0x0f, 0x1e, 0xfa, 0xe9, d - 9, 0, 0, 0); }},
      {.name = "x86_64_no_room", .instructions = x86, .entry = five_bytes, .has_room = false},
      {"arm64_long", arm, [=](Word d) { return units<Word>(nop, nop, branch(d - 8)); }},
      {.name = "arm64_adjacent_branches", .instructions = arm, .entry = four_bytes, .spacing = 4},
      {"arm64_bti", arm, [=](Word d) { return units<Word>(bti_c, branch(d - 4)); }, 4},
      {"arm64_signed_return", arm, [=](Word d) { return units<Word>(paciasp, autiasp, branch(d - 8)); }, 4},
      {.name = "arm64_no_room", .instructions = arm, .entry = four_bytes, .has_room = false}};
  return all;
}

// Where the parts of an image lie.
inline constexpr std::size_t dynamic_offset = 0x100, hash_offset = 0x180, symbols_offset = 0x200, names_offset = 0x280,
                             entries_offset = 0x400, bodies_offset = 0x440;

inline Elf64_Sym& symbol_of(Bytes& image, std::size_t entry) {
  return reinterpret_cast<Elf64_Sym*>(image.data() + symbols_offset)[entry + 1];
}

template <class T>
void put(Bytes& image, std::size_t offset, const T& values) {
  std::ranges::copy(std::as_bytes(std::span(values)), image.begin() + static_cast<std::ptrdiff_t>(offset));
}

// Loads the number of the entry's system call, makes it, and returns.
inline Bytes body_of(const Layout& layout, std::size_t entry) {
  constexpr std::array<std::uint32_t, 3> x86_calls = {228, 96, 201}, arm_calls = {113, 169, 0};
  if (layout.instructions->elf_machine == EM_X86_64)
    return units<std::uint8_t>(0xb8, x86_calls[entry], 0, 0, 0, 0x0f, 0x05, 0xc3);
  return units<std::uint32_t>(0xd2800008 | arm_calls[entry] << 5, 0xd4000001, 0xd65f03c0);
}

// Both tables have one bucket, whose chain has every symbol.
inline std::vector<std::uint32_t> hash_table(std::span<const std::string_view> names, Elf64_Sxword kind) {
  const auto count = static_cast<std::uint32_t>(names.size());
  if (kind != DT_GNU_HASH) {
    std::vector<std::uint32_t> table{1, count + 1, count, 0};
    for (std::uint32_t previous = 0; previous < count; ++previous) table.push_back(previous);
    return table;
  }
  std::vector<std::uint32_t> table{1, 1, 1, 0, ~0U, ~0U, 1};
  for (const std::string_view name : names) {
    std::uint32_t hash = 5381;
    for (const char c : name) hash = hash * 33 + static_cast<std::uint8_t>(c);
    table.push_back(hash & ~1U);
  }
  table.back() |= 1;
  return table;
}

inline Bytes synthetic_vdso(const Layout& layout, std::size_t size, Elf64_Sxword hash = DT_HASH) {
  // What Debian 13's kernel for arm64 has after its loaded segment, not counting the zeros: section headers and their names.
  constexpr std::size_t unloaded = 984;
  const std::size_t loaded = layout.has_room ? 0x500 : size - unloaded;
  Bytes image(size);
  std::fill_n(image.data() + entries_offset, loaded + unloaded - entries_offset, std::byte{0xcc});
  Elf64_Ehdr header{};
  std::memcpy(header.e_ident, ELFMAG "\2\1\1", SELFMAG + 3);
  header.e_type = ET_DYN;
  header.e_machine = layout.instructions->elf_machine;
  header.e_phoff = sizeof header;
  header.e_phentsize = sizeof(Elf64_Phdr);
  header.e_phnum = 2;
  put(image, 0, std::array{header});
  const std::array dynamic = {Elf64_Dyn{hash, {hash_offset}}, Elf64_Dyn{DT_SYMTAB, {symbols_offset}},
                              Elf64_Dyn{DT_STRTAB, {names_offset}}, Elf64_Dyn{DT_NULL, {0}}};
  put(image, sizeof header,
      std::array{Elf64_Phdr{PT_LOAD, PF_R | PF_X, 0, 0, 0, loaded, loaded, 16},
                 Elf64_Phdr{PT_DYNAMIC, PF_R, dynamic_offset, dynamic_offset, 0, sizeof dynamic, sizeof dynamic, 8}});
  put(image, dynamic_offset, dynamic);
  const auto names = layout.instructions->entry_names;
  put(image, hash_offset, hash_table(names, hash));
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::size_t name = 1 + 32 * i, function = entries_offset + layout.spacing * i, body = bodies_offset + 16 * i;
    const Bytes entry = layout.entry(static_cast<std::uint32_t>(body - function));
    put(image, names_offset + name, names[i]);
    put(image, function, entry);
    put(image, body, body_of(layout, i));
    symbol_of(image, i) = {
        static_cast<Elf64_Word>(name), ELF64_ST_INFO(STB_GLOBAL, STT_FUNC), 0, 1, function, entry.size()};
  }
  return image;
}

}  // namespace faultline::live::test
