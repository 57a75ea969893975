// LogFollower: reads the log of one node's daemon while it is written, in a thread of its own.
//
// For a log on this machine it also writes `<log>.arrivals`, from which the report takes the time of each line: a line
// "END NANOSECONDS" says that the bytes before END had arrived by that time since 1970. It overwrites the declared
// secrets in what it has read of such a log.
// Thread rules: any thread; a lock inside.
#pragma once

#include <fstream>
#include <mutex>
#include <thread>

#include <faultline/live/machines.hpp>
#include <faultline/live/traffic.hpp>

#include "log_scanner.hpp"

namespace faultline::live {

class LogFollower {
 public:
  // `daemon` must outlive it. `local_file`: its log, if that is a file of this machine; else empty.
  LogFollower(const NodeDaemon& daemon, LogScanner scanner, const std::filesystem::path& local_file);

  // Reads what is new, but returns soon even if a flood of lines is left.
  void keep_up(const std::stop_token& stop = {});
  // Reads all that the log has now, however long that takes; of a daemon that has ended, also a last line without its
  // end.
  void read_all(bool has_ended);
  // How much of the log had been read by then, give or take a tenth of a second.
  std::uint64_t size_at(Instant time);
  // Calls the function with the scanner, under the lock.
  template <class Use>
  auto with_scanner(Use use) {
    const std::lock_guard lock(scanner_mutex_);
    return use(scanner_);
  }

 private:
  LogChunk scan_chunk(bool to_end);
  void follow(const std::stop_token& stop);

  const NodeDaemon& daemon_;
  const std::filesystem::path local_file_;
  const bool is_local_;
  std::mutex read_mutex_;  // guards the next three; a read may wait for another machine
  std::uint64_t offset_ = 0;
  std::vector<std::pair<Instant, std::uint64_t>> sizes_;  // the offset before a read, by its time
  std::ofstream arrivals_;
  std::mutex scanner_mutex_;
  LogScanner scanner_;
  std::jthread thread_;  // last, so that it ends first
};

}  // namespace faultline::live
