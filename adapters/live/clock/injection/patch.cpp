#include "patch.hpp"

#include <fcntl.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "stub.hpp"
#include "time_namespace.hpp"

namespace faultline::live::clock {
namespace {

constexpr std::string_view file_name = "faultline-clock";  // of the shared file, as the process's maps show it
constexpr std::uint64_t no_exec_seal = 8;                  // MFD_NOEXEC_SEAL, Linux 6.3

std::uint64_t system_page_size() { return ::getauxval(AT_PAGESZ); }

// Pages, in whole pages of this kernel.
std::uint64_t mapped_size() {
  return (sizeof(Pages) + system_page_size() - 1) / system_page_size() * system_page_size();
}

bool begin_alike(std::uint64_t word, std::uint64_t other) {
  return native_instructions().replaced(word, other) == word;
}

std::uint64_t word_at(std::span<const std::byte> bytes, std::size_t offset) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data() + offset, sizeof word);
  return word;
}

// The image all 64-bit processes of this machine begin with.
Result<std::vector<std::byte>> pristine_vdso() {
  const auto own = find_vdso(::getpid());
  if (!own) return own.error();
  const auto* bytes = reinterpret_cast<const std::byte*>(::getauxval(AT_SYSINFO_EHDR));
  if (bytes == nullptr) return Error::environment("faultline itself has no vDSO", "boot without vdso=0");
  return std::vector<std::byte>(bytes, bytes + (own.value().end - own.value().begin));
}

Error foreign_patch(pid_t pid) {
  return Error::environment("another tool has patched the vDSO of process " + std::to_string(pid),
                            "stop that tool and restart the process");
}

// Whether the word of an entry is a jump of ours, whose harness may be gone.
bool is_our_jump(pid_t pid, std::uint64_t address, std::uint64_t word, std::uint64_t pristine, std::size_t entry) {
  const std::uint64_t code = native_instructions().jump_target(address, word) / smallest_page * smallest_page;
  const auto bytes = code == 0 ? std::nullopt : read_memory(pid, code + sizeof(Pages::code), sizeof(Origin));
  Origin origin{};
  if (bytes) std::memcpy(&origin, bytes->data(), sizeof origin);
  return origin.magic == origin_magic && origin.originals[entry] == pristine;
}

// A process's vDSO, beside what it began as.
struct Vdso {
  Mapping mapping;
  std::vector<std::byte> bytes, pristine;
  VdsoImage image;
};

Result<Vdso> read_vdso(pid_t pid) {
  const std::string who = "process " + std::to_string(pid);
  const auto mapping = find_vdso(pid);
  if (!mapping) return mapping.error();
  auto bytes = read_memory(pid, mapping.value().begin, mapping.value().end - mapping.value().begin);
  if (!bytes) return denied(pid, EPERM);
  auto pristine = pristine_vdso();
  if (!pristine) return pristine.error();
  const auto checked = check_architecture(*bytes, native_instructions());
  auto image = checked ? parse_vdso(pristine.value(), native_instructions()) : checked.error();
  if (!image) return Error::environment(who + ": " + image.error().message, image.error().remedy);
  if (pristine.value().size() != bytes->size()) return Error::environment(who + " has a different vDSO than faultline");
  return Vdso{.mapping = mapping.value(),
              .bytes = std::move(*bytes),
              .pristine = std::move(pristine).value(),
              .image = std::move(image).value()};
}

Result<Site> with_tail(Site site, const Vdso& vdso) {
  const std::size_t size = trampoline_layout.least_size;
  if (vdso.image.loaded_end + size > vdso.bytes.size()) {
    return Error::environment("the vDSO of this kernel has no " + std::to_string(size) + " bytes after its code",
                              "run another build of the kernel");
  }
  const auto found = std::span(vdso.bytes).last(size), pristine = std::span(vdso.pristine).last(size);
  const auto is_unused = [](std::byte now, std::byte before) { return now == before || now == std::byte{0}; };
  site.littered = word_at(found, trampoline_layout.code) == word_at(trampoline_code(), 0);
  if (!site.littered && !std::ranges::equal(found, pristine, is_unused)) return foreign_patch(site.undo.pid);
  const auto restored = site.littered ? pristine : found;
  site.tail = vdso.mapping.end - size;
  site.tail_bytes.assign(restored.begin(), restored.end());
  return site;
}

Result<Site> with_entries(Site site, const Vdso& vdso) {
  const InstructionSet& instructions = native_instructions();
  for (std::size_t i = 0; i < vdso.image.entries.size(); ++i) {
    const VdsoEntry& entry = vdso.image.entries[i];
    const std::uint64_t address = vdso.mapping.begin + entry.jump;
    const std::uint64_t word = word_at(vdso.bytes, entry.jump), original = word_at(vdso.pristine, entry.jump);
    if (!begin_alike(word, original) && !is_our_jump(site.undo.pid, address, word, original, i))
      return foreign_patch(site.undo.pid);
    const std::uint64_t jump =
        instructions.jump(address, site.pages + offsetof(Pages, code) + stub_offsets().entries[i]);
    site.undo.words.push_back(
        {.address = address, .original = original, .patched = instructions.replaced(original, jump)});
    site.functions.push_back(vdso.mapping.begin + entry.function);
  }
  return site;
}

// Only as many bytes are written as a jump has, because the next entry may begin within the same word.
Result<void> write_entry(pid_t tid, std::uint64_t address, std::uint64_t word) {
  const auto now = peek(tid, address);
  if (!now) return now.error();
  return poke(tid, address, native_instructions().replaced(now.value(), word));
}

Error call_failed(const char* call, std::int64_t result) {
  return Error::environment(
      std::string("the process may not call ") + call + ": " + errno_message(static_cast<int>(-result)),
      "allow it in the seccomp policy of the process");
}

// The instruction cache of arm64 does not follow writes by itself.
void share_code(std::byte* place, std::span<const std::byte> code) {
  std::memcpy(place, code.data(), code.size());
  __builtin___clear_cache(reinterpret_cast<char*>(place), reinterpret_cast<char*>(place + code.size()));
}

void fill(Pages& pages, const Site& site) {
  const auto code = stub_code();
  FL_ASSERT(code.size() <= sizeof pages.code);
  share_code(pages.code, code);
  pages.origin.magic = origin_magic;
  pages.parameters.namespace_offsets = site.namespace_offsets;
  // Where the vDSO has no time(), the probe calls the stub's.
  pages.scratch.entries[entry_time] = site.pages + offsetof(Pages, code) + stub_offsets().entries[entry_time];
  for (std::size_t entry = 0; entry < site.functions.size(); ++entry) {
    pages.origin.originals[entry] = site.undo.words[entry].original;
    pages.scratch.entries[entry] = site.functions[entry];
  }
}

Result<PagesView> open_view(pid_t pid, std::int64_t number) {
  const std::string path = "/proc/" + std::to_string(pid) + "/fd/" + std::to_string(number);
  const Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file || ::ftruncate(file.get(), sizeof(Pages)) != 0)
    return Error::environment("cannot open the shared pages at " + path + ": " + errno_message(errno));
  void* view = ::mmap(nullptr, sizeof(Pages), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (view == MAP_FAILED) return Error::environment("cannot map the shared pages: " + errno_message(errno));
  return PagesView(static_cast<Pages*>(view));
}

Result<void> map_in_process(Borrowed& thread, const Site& site, std::uint64_t number) {
  // With pages of more than 4 KiB, the second part is empty.
  const std::uint64_t writable = offsetof(Pages, scratch) / system_page_size() * system_page_size();
  const std::array<std::pair<Range, std::uint64_t>, 3> parts = {
      {{{0, offsetof(Pages, parameters)}, PROT_READ | PROT_EXEC},
       {{offsetof(Pages, parameters), writable}, PROT_READ},
       {{writable, mapped_size()}, PROT_READ | PROT_WRITE}}};
  for (const auto& [part, protection] : parts) {
    if (part.begin == part.end) continue;
    const std::uint64_t address = site.pages + part.begin;
    const auto mapped = thread.call(
        {SYS_mmap, {address, part.end - part.begin, protection, MAP_SHARED | MAP_FIXED_NOREPLACE, number, part.begin}});
    if (!mapped) return mapped.error();
    if (mapped.value() != static_cast<std::int64_t>(address))
      return call_failed("mmap for shared pages", mapped.value());
  }
  return {};
}

Result<std::uint64_t> create_file(Borrowed& thread, std::uint64_t name) {
  for (const std::uint64_t flags : {MFD_CLOEXEC | no_exec_seal, std::uint64_t{MFD_CLOEXEC}}) {
    const auto number = thread.call({SYS_memfd_create, {name, flags}});
    if (!number) return number.error();
    if (number.value() >= 0) return static_cast<std::uint64_t>(number.value());
    if (number.value() != -EINVAL) return call_failed("memfd_create", number.value());
  }
  return call_failed("memfd_create", -EINVAL);
}

}  // namespace

void Unmap::operator()(Pages* pages) const { ::munmap(pages, sizeof(Pages)); }

Result<Mapping> find_vdso(pid_t pid) {
  const auto mappings = mappings_of(pid);
  if (mappings.empty()) {
    if (!start_time(pid)) return denied(pid, ESRCH);
    return denied(pid, EACCES);
  }
  const auto vdso = std::find_if(mappings.begin(), mappings.end(), [](const Mapping& m) { return m.name == "[vdso]"; });
  if (vdso != mappings.end()) return *vdso;
  return Error::environment("process " + std::to_string(pid) + " has no vDSO", "boot without vdso=0");
}

Result<Site> inspect(pid_t pid) {
  const auto started = start_time(pid);
  if (!started) return denied(pid, ESRCH);
  const auto vdso = read_vdso(pid);
  if (!vdso) return vdso.error();
  const Mapping& mapping = vdso.value().mapping;
  const auto offsets = namespace_offsets_of(pid);
  if (!offsets) return offsets.error();
  const auto hole = find_hole(mappings_of(pid), mapping, mapped_size(), system_page_size(), native_instructions());
  if (!hole) {
    return Error::environment("process " + std::to_string(pid) + " has no free address within reach of its vDSO",
                              "restart the process");
  }
  Site site;
  site.undo = {.pid = pid, .start_time = *started, .boot_id = boot_id(), .words = {}};
  site.avoid = vdso.value().image.avoid.at(mapping.begin);
  site.pages = *hole;
  site.namespace_offsets = offsets.value();
  auto placed = with_tail(std::move(site), vdso.value());
  if (!placed) return placed.error();
  return with_entries(std::move(placed).value(), vdso.value());
}

// The first word of the code goes last, because what a killed tracer has left is recognised by it.
Result<void> wipe_tail(pid_t tid, const Site& site) {
  std::vector<std::byte> all_but_the_mark = site.tail_bytes;
  std::memcpy(all_but_the_mark.data() + trampoline_layout.code, trampoline_code().data(), sizeof(std::uint64_t));
  if (auto wiped = poke_bytes(tid, site.tail, all_but_the_mark); !wiped) return wiped;
  return poke(tid, site.tail + trampoline_layout.code, word_at(site.tail_bytes, trampoline_layout.code));
}

Result<void> clear_tail(const Site& site) {
  const Range tail{site.tail, site.tail + site.tail_bytes.size()};
  auto halt = Halt::all_of(site.undo.pid, {.places = {tail}, .returns = {tail}});
  if (!halt) return halt.error();
  return wipe_tail(halt.value().tid(), site);
}

Result<PagesView> map_pages(Borrowed& thread, const Site& site) {
  static_assert(file_name.size() == 15);  // With the zero that ends it, it fills the spare bytes.
  const std::uint64_t name = site.tail + trampoline_layout.spare;
  if (auto settled = thread.settle(site.tail); !settled) return settled.error();
  if (auto written = poke_bytes(thread.tid(), name, std::as_bytes(std::span(file_name))); !written)
    return written.error();
  const auto number = create_file(thread, name);
  if (!number) return number.error();
  auto view = open_view(site.undo.pid, static_cast<std::int64_t>(number.value()));
  Result<void> mapped;
  if (view) {
    fill(*view.value(), site);
    mapped = map_in_process(thread, site, number.value());
  }
  if (auto closed = thread.call({SYS_close, {number.value()}}); !closed) return closed.error();
  if (auto back = thread.give_back(); !back) return back.error();
  if (auto wiped = wipe_tail(thread.tid(), site); !wiped) return wiped.error();
  if (!mapped) return mapped.error();
  return view;
}

std::uint64_t share_trampoline(Pages& pages, std::size_t index, const ThreadState& state) {
  constexpr std::size_t margin = 16;  // Nothing is mapped before the first one.
  const auto bytes = trampoline(state, smallest_page - margin);
  share_code(pages.trampolines[index] + margin, bytes);
  return index * smallest_page + margin + trampoline_layout.code + system_call_size;
}

bool has_pages(const ClockUndo& undo) {
  if (undo.words.empty()) return false;
  const std::uint64_t place = native_instructions().jump_target(undo.words.front().address, undo.words.front().patched);
  const auto mappings = mappings_of(undo.pid);
  return std::any_of(mappings.begin(), mappings.end(), [&](const Mapping& m) {
    return m.begin <= place && place < m.end && m.name.find(file_name) != std::string::npos;
  });
}

Result<void> put_in(pid_t tid, const ClockUndo& undo) {
  for (const auto& word : undo.words) {
    if (auto poked = write_entry(tid, word.address, word.patched); !poked) return poked;
  }
  return {};
}

Result<bool> take_out(pid_t tid, const ClockUndo& undo) {
  bool any = false;
  for (const auto& word : undo.words) {
    const auto now = peek(tid, word.address);
    if (!now) return now.error();
    if (begin_alike(now.value(), word.original)) continue;
    if (!begin_alike(now.value(), word.patched)) {
      return Error::environment(
          "another tool has patched the vDSO of process " + std::to_string(undo.pid) + " after us",
          "restart the process");
    }
    if (auto poked = write_entry(tid, word.address, word.original); !poked) return poked.error();
    any = true;
  }
  return any;
}

Result<TakenOut> halt_and_take_out(const ClockUndo& undo) {
  Avoid avoid;
  for (const auto& word : undo.words) avoid.places.push_back(native_instructions().torn_by_jump(word.address));
  auto halt = Halt::all_of(undo.pid, avoid);
  if (!halt) return halt.error();
  if (start_time(undo.pid) != undo.start_time) return denied(undo.pid, ESRCH);
  if (!has_pages(undo)) return TakenOut{.any = false, .stopped = halt.value().release()};
  const auto out = take_out(halt.value().tid(), undo);
  const Duration stopped = halt.value().release();
  if (!out) return out.error();
  return TakenOut{.any = out.value(), .stopped = stopped};
}

}  // namespace faultline::live::clock

bool faultline::live::has_clock_patch(pid_t pid) {
  const auto is_ours = [](const clock::Mapping& m) { return m.name.find(clock::file_name) != std::string::npos; };
  return std::ranges::any_of(clock::mappings_of(pid), is_ours);
}
