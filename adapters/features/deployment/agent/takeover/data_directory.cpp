#include "data_directory.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>

#include <fmt/format.h>

#include "adapters/live/local/spawn.hpp"
#include "history/base/descriptor.hpp"
#include "service/saved_state.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;

// Afterwards the file has the directory's name, and the directory has the file's.
Result<void> exchange_names(const fs::path& file, const fs::path& directory, const std::string& text) {
  if (::renameat2(AT_FDCWD, file.c_str(), AT_FDCWD, directory.c_str(), RENAME_EXCHANGE) == 0)
    return sync_directory(file.parent_path());
  // NFS and older releases of ZFS cannot exchange names.
  if (errno == EINVAL && ::unlink(file.c_str()) == 0 && ::rename(directory.c_str(), file.c_str()) == 0)
    return save_text(directory, text);
  return Error::environment(
      fmt::format("cannot move {} to {}: {}", directory.string(), file.string(), errno_text(errno)));
}

}  // namespace

Result<void> DataDirectory::block(const fs::path& destination) const {
  const std::string notice = fmt::format(
      "This file keeps the service from starting while Faultline tests a copy of its data.\n"
      "The data is in {}, and `faultline doctor --heal` puts it back.\n"
      "To do that by hand, first stop the service and move the copy away on EVERY host of the cluster.\n",
      original().string());
  if (!fs::exists(path_)) return save_text(path_, notice);
  // An empty file blocks as well, and needs no space on a disk that the test has filled.
  if (auto saved = save_text(destination, notice); !saved && !save_text(destination, "")) return saved;
  return exchange_names(destination, path_, notice);
}

Result<void> DataDirectory::unblock(const fs::path& source) const {
  if (!is_blocked()) return Error::environment("something else has replaced the file " + path_.string());
  if (auto exchanged = exchange_names(path_, source, ""); !exchanged) return exchanged;
  ::unlink(source.c_str());
  return {};
}

Result<void> DataDirectory::install_copy() const {
  const auto copied = output_of(run_command({"cp", "-a", original(), copy()}, "", "", std::chrono::minutes(10)), "cp");
  return copied ? unblock(copy()) : copied.error();
}

Result<void> DataDirectory::withdraw_copy() const { return is_blocked() ? Result<void>() : block(copy()); }

Result<void> DataDirectory::restore() const {
  if (is_set_aside()) return unblock(original());
  ::unlink(original().c_str());
  return {};
}

}  // namespace faultline::live::agent
