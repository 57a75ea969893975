#include "zip.hpp"

#include <dirent.h>
#include <minizip/zip.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <zlib.h>

#include <algorithm>
#include <memory>

#include "files.hpp"
#include "history/base/read_bytes.hpp"

namespace faultline::serve {

namespace {

constexpr std::size_t most_files = 10'000;
constexpr std::size_t deepest_packed = 8;

bool add_to_zip(zipFile zip, const std::string& name, const std::string& bytes) {
  constexpr int memory_level = 8;
  constexpr uLong utf8_names = 1U << 11U;
  zip_fileinfo info{};  // The date is the least that a ZIP can say; times of the files are in them.
  info.tmz_date.tm_year = 1980;
  info.tmz_date.tm_mday = 1;
  const int opened =
      zipOpenNewFileInZip4(zip, name.c_str(), &info, nullptr, 0, nullptr, 0, nullptr, Z_DEFLATED, Z_BEST_SPEED, 0,
                           -MAX_WBITS, memory_level, Z_DEFAULT_STRATEGY, nullptr, 0, 0, utf8_names);
  return opened == ZIP_OK && zipWriteInFileInZip(zip, bytes.data(), static_cast<unsigned>(bytes.size())) == ZIP_OK &&
         zipCloseFileInZip(zip) == ZIP_OK;
}

std::vector<std::string> names_in(const std::filesystem::path& root, const std::vector<std::string>& folder) {
  std::vector<std::string> names;
  auto handle = open_folder_below(root, folder);
  if (!handle) return names;
  const std::unique_ptr<DIR, int (*)(DIR*)> listing(::fdopendir(handle->get()), &::closedir);
  if (!listing) return names;
  handle->release();  // the listing's from now on
  while (const dirent* entry = ::readdir(listing.get())) {
    if (entry->d_name[0] != '.') names.emplace_back(entry->d_name);
  }
  std::sort(names.begin(), names.end());
  return names;
}

struct Found {
  std::vector<std::vector<std::string>> files;
  std::uint64_t bytes = 0;
};

void find_files(const std::filesystem::path& root, const std::vector<std::string>& folder, std::size_t depth,
                Found& found) {
  for (const std::string& name : names_in(root, folder)) {
    std::vector<std::string> parts = folder;
    parts.push_back(name);
    if (const auto file = open_below(root, parts)) {
      found.bytes += file->size;
      found.files.push_back(std::move(parts));
    } else if (depth < deepest_packed) {
      find_files(root, parts, depth + 1, found);
    }
    if (found.files.size() > most_files) return;
  }
}

}  // namespace

std::optional<std::string> zip_below(const std::filesystem::path& root, const std::vector<std::string>& folder,
                                     const std::string& prefix, std::uint64_t limit) {
  Found found;
  find_files(root, folder, 0, found);
  if (found.files.size() > most_files || found.bytes > limit) return std::nullopt;
  // minizip writes to a path, which here is that of a file in memory.
  const Descriptor memory(::memfd_create("zip", MFD_CLOEXEC));
  const std::string path = "/proc/self/fd/" + std::to_string(memory.get());
  std::unique_ptr<void, int (*)(zipFile)> zip(zipOpen64(path.c_str(), APPEND_STATUS_CREATE),
                                              [](zipFile open) { return zipClose(open, nullptr); });
  std::uint64_t left = limit;
  for (const auto& parts : found.files) {
    const auto bytes = read_below(root, parts, left);
    if (!bytes) continue;
    left -= bytes->size();
    std::string name = prefix;
    for (std::size_t i = folder.size(); i < parts.size(); ++i) name += "/" + parts[i];
    if (!add_to_zip(zip.get(), name, *bytes)) return std::nullopt;
  }
  if (zipClose(zip.release(), nullptr) != ZIP_OK) return std::nullopt;
  auto archive = read_bytes(path);
  return archive ? std::optional(std::move(*archive)) : std::nullopt;
}

}  // namespace faultline::serve
