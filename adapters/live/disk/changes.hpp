// ChangeCounter numbers the calls that change files, for a fault at the nth of them. Pure; one thread.
//
// Calls are alike if they do the same to files whose names differ only in numbers. Only the first two of them count,
// until a call comes that is like none before. So a fault can land before, within and behind a long run of writes, and
// the appends to a log do not hide the snapshot that follows them.
#pragma once

#include <faultline/live/disk.hpp>

#include "history/base/glob.hpp"

namespace faultline::live::disk {

class ChangeCounter {
 public:
  // Returns whether the call counts.
  bool add(DiskCall call, std::string_view path) {
    const auto [entry, is_new] = alike_.try_emplace({call, glob_of_path(path)});
    Alike& alike = entry->second;
    if (alike.kinds_known != alike_.size()) alike = {.kinds_known = alike_.size(), .calls = 0};
    return ++alike.calls <= 2;
  }

 private:
  struct Alike {
    std::size_t kinds_known = 0;  // when `calls` began to count
    std::uint64_t calls = 0;
  };
  std::map<std::pair<DiskCall, std::string>, Alike> alike_;
};

}  // namespace faultline::live::disk
