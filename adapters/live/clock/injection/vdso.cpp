#include "vdso.hpp"

#include <elf.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <string>

namespace faultline::live::clock {
namespace {

// Reads at offsets that the image itself names, which may be wrong.
class Image {
 public:
  explicit Image(std::span<const std::byte> bytes) : bytes_(bytes) {}

  template <class T>
  [[nodiscard]] std::optional<T> at(std::uint64_t offset) const {
    if (offset > bytes_.size() || bytes_.size() - offset < sizeof(T)) return std::nullopt;
    T value;
    std::memcpy(&value, bytes_.data() + offset, sizeof value);
    return value;
  }

  [[nodiscard]] std::string_view text_at(std::uint64_t offset) const {
    if (offset >= bytes_.size()) return {};
    const auto* start = reinterpret_cast<const char*>(bytes_.data()) + offset;
    return {start, ::strnlen(start, bytes_.size() - offset)};
  }

 private:
  std::span<const std::byte> bytes_;
};

struct Dynamic {
  std::uint64_t symbols = 0, strings = 0, hash = 0, gnu_hash = 0;
  std::uint64_t loaded_end = 0;
};

Error malformed(const std::string& what) { return Error::environment("its vDSO cannot be read: " + what); }

// The dynamic section holds addresses; `load` is the address of the image's first byte in the same terms.
Result<Dynamic> find_dynamic(const Image& image, const Elf64_Ehdr& header) {
  std::optional<std::uint64_t> load;
  std::optional<Elf64_Phdr> dynamic;
  Dynamic found;
  for (unsigned i = 0; i < header.e_phnum; ++i) {
    const auto segment = image.at<Elf64_Phdr>(header.e_phoff + std::uint64_t{i} * sizeof(Elf64_Phdr));
    if (!segment) return malformed("its program headers lie outside");
    if (segment->p_type == PT_LOAD && !load) load = segment->p_vaddr - segment->p_offset;
    if (segment->p_type == PT_LOAD) found.loaded_end = std::max(found.loaded_end, segment->p_offset + segment->p_memsz);
    if (segment->p_type == PT_DYNAMIC) dynamic = segment;
  }
  if (!load || !dynamic) return malformed("it has no dynamic section");
  for (std::uint64_t offset = dynamic->p_offset; offset < dynamic->p_offset + dynamic->p_filesz;
       offset += sizeof(Elf64_Dyn)) {
    const auto entry = image.at<Elf64_Dyn>(offset);
    if (!entry || entry->d_tag == DT_NULL) break;
    const std::uint64_t value = entry->d_un.d_ptr - *load;
    if (entry->d_tag == DT_SYMTAB) found.symbols = value;
    if (entry->d_tag == DT_STRTAB) found.strings = value;
    if (entry->d_tag == DT_HASH) found.hash = value;
    if (entry->d_tag == DT_GNU_HASH) found.gnu_hash = value;
  }
  if (found.symbols == 0 || found.strings == 0) return malformed("it has no symbols");
  return found;
}

// DT_HASH says it outright; with DT_GNU_HASH the last chain tells: follow the highest bucket to the entry whose low bit ends it.
std::optional<std::uint32_t> count_symbols(const Image& image, const Dynamic& dynamic) {
  if (dynamic.hash != 0) return image.at<std::uint32_t>(dynamic.hash + 4);
  if (dynamic.gnu_hash == 0) return std::nullopt;
  const auto buckets = image.at<std::uint32_t>(dynamic.gnu_hash);
  const auto first = image.at<std::uint32_t>(dynamic.gnu_hash + 4);
  const auto words = image.at<std::uint32_t>(dynamic.gnu_hash + 8);
  if (!buckets || !first || !words) return std::nullopt;
  const std::uint64_t table = dynamic.gnu_hash + 16 + std::uint64_t{*words} * 8;
  const std::uint64_t chains = table + std::uint64_t{*buckets} * 4;
  std::uint32_t last = 0;
  for (std::uint32_t i = 0; i < *buckets; ++i) {
    const auto bucket = image.at<std::uint32_t>(table + std::uint64_t{i} * 4);
    if (!bucket) return std::nullopt;
    last = std::max(last, *bucket);
  }
  if (last < *first) return *first;
  for (std::uint64_t i = last;; ++i) {
    const auto link = image.at<std::uint32_t>(chains + (i - *first) * 4);
    if (!link) return std::nullopt;
    if ((*link & 1) != 0) return static_cast<std::uint32_t>(i + 1);
  }
}

Result<VdsoEntry> entry_at(const Image& image, const Elf64_Sym& symbol, std::string_view name,
                           const InstructionSet& instructions) {
  const auto refused = [&](const std::string& reason) {
    return Error::environment("the entry " + std::string(name) + " of its vDSO " + reason,
                              "run another build of the kernel");
  };
  const auto first_word = image.at<std::uint64_t>(symbol.st_value);
  if (!first_word) return refused("lies outside");
  const auto place = instructions.place_of_jump(*first_word, symbol.st_size);
  if (!place) return refused("is too short");
  const VdsoEntry entry{.function = symbol.st_value, .jump = symbol.st_value + *place};
  if (entry.jump % instructions.jump_alignment != 0) return refused("is not aligned");
  if (!image.at<std::uint64_t>(entry.jump)) return refused("lies outside");
  return entry;
}

Result<VdsoEntry> find_entry(const Image& image, const Dynamic& dynamic, std::string_view name,
                             const InstructionSet& instructions) {
  const auto count = count_symbols(image, dynamic);
  if (!count) return malformed("it has no symbol hash");
  for (std::uint32_t i = 0; i < *count; ++i) {
    const auto symbol = image.at<Elf64_Sym>(dynamic.symbols + std::uint64_t{i} * sizeof(Elf64_Sym));
    if (!symbol) return malformed("its symbols lie outside");
    if (image.text_at(dynamic.strings + symbol->st_name) == name && symbol->st_shndx != SHN_UNDEF)
      return entry_at(image, *symbol, name, instructions);
  }
  return Error::environment("its vDSO has no entry " + std::string(name));
}

Avoid what_to_avoid(std::span<const std::byte> code, std::span<const VdsoEntry> entries,
                    const InstructionSet& instructions) {
  Avoid avoid;
  bool entered = false;
  for (const VdsoEntry& entry : entries) {
    entered = entered || instructions.may_branch_into(code, {entry.jump, entry.jump + instructions.jump_size});
    avoid.returns.push_back(instructions.torn_by_jump(entry.jump));
  }
  avoid.places = avoid.returns;
  if (entered) avoid.places.push_back({0, code.size()});
  return avoid;
}

}  // namespace

Avoid Avoid::at(std::uint64_t begin) const {
  Avoid moved = *this;
  for (auto* ranges : {&moved.places, &moved.returns}) {
    for (Range& range : *ranges) range = {begin + range.begin, begin + range.end};
  }
  return moved;
}

Result<void> check_architecture(std::span<const std::byte> bytes, const InstructionSet& instructions) {
  const auto header = Image(bytes).at<Elf64_Ehdr>(0);
  if (!header || std::memcmp(header->e_ident, ELFMAG, SELFMAG) != 0) return malformed("it is not an ELF image");
  if (header->e_ident[EI_CLASS] == ELFCLASS64 && header->e_machine == instructions.elf_machine) return {};
  const std::string name(instructions.name);
  return Error::environment("it is not an " + name + " process", "build the program for " + name);
}

Result<VdsoImage> parse_vdso(std::span<const std::byte> bytes, const InstructionSet& instructions) {
  if (auto checked = check_architecture(bytes, instructions); !checked) return checked.error();
  const Image image(bytes);
  const auto dynamic = find_dynamic(image, *image.at<Elf64_Ehdr>(0));
  if (!dynamic) return dynamic.error();
  VdsoImage parsed{.entries = {}, .loaded_end = dynamic.value().loaded_end, .avoid = {}};
  if (parsed.loaded_end > bytes.size()) return malformed("its loaded segment lies outside");
  for (const std::string_view name : instructions.entry_names) {
    const auto entry = find_entry(image, dynamic.value(), name, instructions);
    if (!entry) return entry.error();
    parsed.entries.push_back(entry.value());
  }
  parsed.avoid = what_to_avoid(bytes.first(parsed.loaded_end), parsed.entries, instructions);
  return parsed;
}

}  // namespace faultline::live::clock
