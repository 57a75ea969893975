// TornFiles learns whether a daemon reads the files that a power loss has torn, before it changes them. A tear in a file
// that no recovery looks at, such as a temporary one, tests nothing. The supervisor's lock guards it.
//
// Reads are not supervised, since that would slow down every read of a socket, so inotify reports them.
#pragma once

#include <cstdint>
#include <filesystem>
#include <set>

#include "history/base/descriptor.hpp"

namespace faultline::live::disk {

class TornFiles {
 public:
  // A file that cannot be watched never counts as read.
  void watch(const std::filesystem::path& file);
  void forget();

  // Returns how many of them were read since the last call. Each file counts once.
  std::uint64_t take_reads();

 private:
  Descriptor events_;
  std::set<int> watches_;
};

}  // namespace faultline::live::disk
