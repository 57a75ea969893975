#include "torn_files.hpp"

#include <sys/inotify.h>
#include <unistd.h>

namespace faultline::live::disk {

void TornFiles::watch(const std::filesystem::path& file) {
  if (!events_) events_ = Descriptor(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
  // A file that is mapped shows only that it was opened for reading.
  const int watch = ::inotify_add_watch(events_.get(), file.c_str(), IN_ACCESS | IN_CLOSE_NOWRITE | IN_MODIFY);
  if (watch >= 0) watches_.insert(watch);
}

void TornFiles::forget() { *this = {}; }

std::uint64_t TornFiles::take_reads() {
  std::uint64_t reads = 0;
  // The events of a file have no name, and so all have one size.
  inotify_event event{};
  while (!watches_.empty() && ::read(events_.get(), &event, sizeof event) == sizeof event) {
    if (watches_.erase(event.wd) == 0) continue;
    if ((event.mask & (IN_ACCESS | IN_CLOSE_NOWRITE)) != 0) ++reads;
    ::inotify_rm_watch(events_.get(), event.wd);
  }
  return reads;
}

}  // namespace faultline::live::disk
