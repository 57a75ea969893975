#include "adapters/live/clock/injection/vdso.hpp"

#include <elf.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <regex>

#include <faultline/rng.hpp>

#include "adapters/live/clock/injection/patch.hpp"
#include "adapters/live/clock/injection/process.hpp"
#include "adapters/live/clock/injection/stub.hpp"
#include "synthetic_vdso.hpp"
#include "tests/support/paths.hpp"

namespace faultline::live::clock {
namespace {

using test::Bytes;
using test::Layout;
using test::synthetic_vdso;

constexpr std::size_t image_size = 4096;
const InstructionSet& x86 = x86_64_instructions;
const InstructionSet& arm = arm64_instructions;

const Layout& layout_named(std::string_view name) { return *std::ranges::find(test::layouts(), name, &Layout::name); }

std::string refusal(const Bytes& image, const InstructionSet& instructions) {
  const auto parsed = parse_vdso(image, instructions);
  return parsed ? "" : parsed.error().message;
}

TEST(Vdso, TheEntriesOfEachLayoutAreFoundByEitherHashTable) {
  for (const Layout& layout : test::layouts()) {
    for (const Elf64_Sxword hash : {DT_HASH, DT_GNU_HASH}) {
      Bytes image = synthetic_vdso(layout, image_size, hash);
      const auto parsed = parse_vdso(image, *layout.instructions);
      ASSERT_TRUE(parsed.ok()) << layout.name << ": " << parsed.error().message;
      ASSERT_EQ(parsed.value().entries.size(), layout.instructions->entry_names.size());
      for (std::size_t i = 0; i < parsed.value().entries.size(); ++i) {
        const std::uint64_t function = test::symbol_of(image, i).st_value;
        EXPECT_EQ(parsed.value().entries[i], (VdsoEntry{function, function + layout.landing_pad})) << layout.name;
      }
    }
  }
  EXPECT_NE(refusal(synthetic_vdso(layout_named("x86_64_long"), image_size, DT_DEBUG), x86).find("no symbol hash"),
            std::string::npos);
}

TEST(Vdso, RefusesWithTheReason) {
  const Bytes good = synthetic_vdso(layout_named("x86_64_long"), image_size);
  Bytes image = good;
  image[0] = std::byte{0};
  EXPECT_NE(refusal(image, x86).find("not an ELF image"), std::string::npos);
  image = good;
  image[EI_CLASS] = std::byte{ELFCLASS32};
  EXPECT_NE(refusal(image, x86).find("not an x86-64 process"), std::string::npos);
  EXPECT_NE(refusal(good, arm).find("not an arm64 process"), std::string::npos);
  image = good;
  test::symbol_of(image, entry_gettimeofday).st_value += 4;
  EXPECT_NE(refusal(image, x86).find("__vdso_gettimeofday of its vDSO is not aligned"), std::string::npos);
  image = good;
  test::symbol_of(image, entry_clock_gettime).st_shndx = SHN_UNDEF;
  EXPECT_NE(refusal(image, x86).find("no entry __vdso_clock_gettime"), std::string::npos);
  EXPECT_FALSE(parse_vdso({}, x86).ok());
}

TEST(Vdso, AJumpNeverReplacesCodeOfAnotherFunction) {
  Bytes image = synthetic_vdso(layout_named("x86_64_long"), image_size);
  test::symbol_of(image, entry_time).st_size = 4;
  EXPECT_NE(refusal(image, x86).find("__vdso_time of its vDSO is too short"), std::string::npos);
  image = synthetic_vdso(layout_named("arm64_bti"), image_size);
  test::symbol_of(image, entry_gettimeofday).st_size = 4;
  EXPECT_NE(refusal(image, arm).find("__kernel_gettimeofday of its vDSO is too short"), std::string::npos);
}

TEST(Vdso, AJumpBackIntoAnEntryForbidsAllOfTheCode) {
  Bytes good = synthetic_vdso(layout_named("x86_64_long"), image_size);
  const auto parsed = parse_vdso(good, x86);
  ASSERT_TRUE(parsed.ok());
  const std::size_t entry = parsed.value().entries[entry_clock_gettime].jump;
  ASSERT_EQ(parsed.value().avoid.places.size(), 3U);
  EXPECT_EQ(parsed.value().avoid.places.front(), (Range{entry + 1, entry + 5}));
  for (const std::size_t into : {entry, entry + 4}) {
    Bytes image = good;
    image[entry + 10] = std::byte{0xeb};
    image[entry + 11] = static_cast<std::byte>(into - (entry + 12));
    const auto bent = parse_vdso(image, x86);
    ASSERT_TRUE(bent.ok());
    ASSERT_EQ(bent.value().avoid.places.size(), 4U);
    EXPECT_TRUE(bent.value().avoid.places.back().holds(entry + 30));
    EXPECT_EQ(bent.value().avoid.returns, parsed.value().avoid.returns);
  }
}

// Otherwise a process that does little but read its clocks could hardly be stopped on such a kernel.
TEST(Vdso, BytesThatOnlyLookLikeAJumpIntoAPrologueForbidNothingMore) {
  Bytes image = synthetic_vdso(layout_named("x86_64_long"), image_size);
  const std::size_t entry = test::symbol_of(image, entry_gettimeofday).st_value;
  // push %rbp; mov %rsp, %rbp; push %r15; and `jp entry + 3`
  test::put(image, entry, test::units<std::uint8_t>(0x55, 0x48, 0x89, 0xe5, 0x41, 0x57, 0x7a, -5));
  EXPECT_EQ(parse_vdso(image, x86).value().avoid.places.size(), 3U);
  image[entry] = std::byte{0x90};
  EXPECT_EQ(parse_vdso(image, x86).value().avoid.places.size(), 4U);
}

TEST(Vdso, DamagedImagesAreReadWithoutHarm) {
  for (std::uint64_t seed = 0; seed < 3000; ++seed) {
    Rng rng(seed);
    const Layout& layout = test::layouts()[seed % test::layouts().size()];
    Bytes image = synthetic_vdso(layout, image_size, rng.between(0, 1) == 0 ? DT_HASH : DT_GNU_HASH);
    const std::size_t damages = static_cast<std::size_t>(rng.between(1, 8));
    for (std::size_t i = 0; i < damages; ++i)
      image[static_cast<std::size_t>(rng.between(0, 0x500))] = static_cast<std::byte>(rng.between(0, 255));
    if (rng.between(0, 3) == 0) image.resize(static_cast<std::size_t>(rng.between(0, 0x800)));
    const auto parsed = parse_vdso(image, *layout.instructions);
    if (!parsed) continue;
    for (const VdsoEntry& entry : parsed.value().entries) EXPECT_LE(entry.jump + 8, image.size());
  }
}

// The encodings are those of the GNU assembler.
TEST(Vdso, AJumpLeadsWhereItShouldAndKeepsTheOtherBytes) {
  const std::uint64_t from = 0x7ffe00001000, original = 0x1122334455667788;
  EXPECT_EQ(x86.replaced(original, x86.jump(from, from + 0x105)), 0x11223300000100e9U);
  EXPECT_EQ(arm.replaced(original, arm.jump(from, from + 0x100)), 0x1122334414000040U);
  EXPECT_EQ(arm.jump(from, from - 4), 0x17ffffffU);
  for (const InstructionSet* instructions : {&x86, &arm}) {
    for (const std::uint64_t to : {from + 8, from - 4096, from + instructions->reach, from - instructions->reach})
      EXPECT_EQ(instructions->jump_target(from, instructions->replaced(original, instructions->jump(from, to))), to);
    EXPECT_EQ(instructions->jump_target(from, original), 0U);
  }
}

TEST(Mappings, AreReadAsTheKernelListsThem) {
  const auto mappings = parse_mappings(
      "00400000-00452000 r-xp 00000000 08:02 173521      /usr/bin/dbus daemon\n"
      "7fff00000000-7fff00001000 rw-p 00000000 00:00 0 \n"
      "garbage\n"
      "7fffb2c0d000-7fffb2c0f000 r-xp 00000000 00:00 0                          [vdso]\n");
  const std::vector<Mapping> expected{{0x400000, 0x452000, "/usr/bin/dbus daemon"},
                                      {0x7fff00000000, 0x7fff00001000, ""},
                                      {0x7fffb2c0d000, 0x7fffb2c0f000, "[vdso]"}};
  EXPECT_EQ(mappings, expected);
}

TEST(Mappings, AHoleIsFreeWithinReachAndNotWhereAStackGrows) {
  for (std::uint64_t seed = 0; seed < 5000; ++seed) {
    Rng rng(seed);
    const InstructionSet& instructions = seed % 2 == 0 ? x86 : arm;
    const std::uint64_t page_size = seed % 2 == 0 ? smallest_page : smallest_page << 2 * rng.between(0, 2);
    const std::uint64_t size = 2 * largest_page;
    const auto most_pages = static_cast<std::int64_t>(instructions.reach / page_size);
    std::vector<Mapping> mappings;
    std::uint64_t place = 0x7ff000000000;
    const auto count = rng.between(1, 12);
    for (std::int64_t i = 0; i < count; ++i) {
      place += static_cast<std::uint64_t>(rng.between(0, rng.between(0, 1) == 0 ? 40 : most_pages * 3 / 4)) * page_size;
      const std::uint64_t end = place + static_cast<std::uint64_t>(rng.between(1, most_pages / 2)) * page_size;
      mappings.push_back({place, end, rng.between(0, 3) == 0 ? "[stack]" : ""});
      place = end;
    }
    const auto near = mappings[static_cast<std::size_t>(rng.between(0, count - 1))];
    const auto hole = find_hole(mappings, near, size, page_size, instructions);
    if (!hole) continue;
    const std::uint64_t end = *hole + size;
    EXPECT_EQ(*hole % page_size, 0U);
    EXPECT_TRUE(*hole + instructions.reach >= near.end && end <= near.begin + instructions.reach) << "seed " << seed;
    EXPECT_LE(end, 0x7ffffffff000U);
    for (const Mapping& m : mappings) {
      EXPECT_TRUE(end <= m.begin || *hole >= m.end) << "seed " << seed;
      if (m.name == "[stack]" && end <= m.begin) {
        const bool next = std::none_of(mappings.begin(), mappings.end(), [&](const Mapping& other) {
          return other.begin >= end && other.end <= m.begin && other.begin < m.begin;
        });
        if (next) {
          EXPECT_LE(end + 0x1000000, m.begin) << "seed " << seed;
        }
      }
    }
  }
}

TEST(Mappings, NoHoleIsSaidToBeNone) {
  const std::vector<Mapping> full{
      {0x10000, 0x7fff00000000, ""}, {0x7fff00000000, 0x7fff00002000, "[vdso]"}, {0x7fff00002000, 0x7ffffffff000, ""}};
  EXPECT_FALSE(find_hole(full, full[1], sizeof(Pages), smallest_page, x86));
}

// Go and the JVM reserve more below the vDSO than a branch reaches, and the stack may be only 128 MiB above it.
TEST(Mappings, OnArm64TheHoleMayLieBetweenTheVdsoAndANearStack) {
  const std::vector<Mapping> crowded{{0xffffb0000000, 0xfffff7ffc000, ""},
                                     {0xfffff7ffc000, 0xfffff8000000, "[vdso]"},
                                     {0xfffffffdc000, 0x1000000000000, "[stack]"}};
  EXPECT_EQ(find_hole(crowded, crowded[1], 0x14000, 0x4000, arm), 0xfffff8004000U);
}

TEST(Mappings, AnArm64KernelWithFewAddressesIsNotTakenForUserModeLinux) {
  const Mapping vdso{0x7fbfffe000, 0x7fc0000000, "[vdso]"};
  EXPECT_TRUE(is_user_mode_linux(vdso, x86));
  EXPECT_FALSE(is_user_mode_linux(vdso, arm));
}

std::string output_of(const std::string& command) {
  std::string text;
  std::FILE* pipe = ::popen(command.c_str(), "r");
  std::array<char, 4096> chunk{};
  for (std::size_t n = 0; (n = std::fread(chunk.data(), 1, chunk.size(), pipe)) > 0;) text.append(chunk.data(), n);
  EXPECT_EQ(::pclose(pipe), 0) << command;
  return text;
}

// What is copied elsewhere must not expect anything there.
TEST(ClockStub, HasNoRelocationNoVectorRegisterAndNoCallOutside) {
  const std::string library = built_path("adapters/live/clock/libfaultline_clock.a");
  const std::string relocations = output_of("readelf -rW " + library);
  EXPECT_NE(relocations.find(".rela.text"), std::string::npos) << "nothing was examined";
  EXPECT_EQ(relocations.find(".relafl_clock_stub"), std::string::npos) << relocations;
  const std::string code = output_of("objdump -d --no-show-raw-insn -j fl_clock_stub " + library + " 2>/dev/null");
  const bool is_arm = &native_instructions() == &arm;
  EXPECT_NE(code.find(is_arm ? "svc" : "syscall"), std::string::npos) << "nothing was examined";
  const std::regex forbidden(is_arm ? R"([\t ][vqdz][0-9]+[.,]|\b[xw]28|adrp|tpidr)" : "%[xyz]mm|%st|%[fg]s:|@plt");
  std::smatch found;
  EXPECT_FALSE(std::regex_search(code, found, forbidden)) << found.str();
  for (const char* call : {"__stack_chk", "__asan", "__ubsan"}) EXPECT_EQ(code.find(call), std::string::npos) << call;
  EXPECT_LE(stub_code().size(), sizeof(Pages::code));
}

}  // namespace
}  // namespace faultline::live::clock
