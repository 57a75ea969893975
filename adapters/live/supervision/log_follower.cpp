#include "log_follower.hpp"

#include <algorithm>

#include "repeating.hpp"
#include "secrets/masking.hpp"

namespace faultline::live {

LogFollower::LogFollower(const NodeDaemon& daemon, LogScanner scanner, const std::filesystem::path& local_file)
    : daemon_(daemon), local_file_(local_file), is_local_(!local_file.empty()), scanner_(std::move(scanner)) {
  if (is_local_) arrivals_.open(local_file.string() + ".arrivals");  // without it, lines keep their own timestamps
  thread_ = std::jthread([this](const std::stop_token& stop) { follow(stop); });
}

LogChunk LogFollower::scan_chunk(bool to_end) {
  const std::lock_guard lock(read_mutex_);
  LogChunk chunk = daemon_.read_log(offset_, to_end);
  if (chunk.end == offset_) return {.text = {}, .end = offset_};
  if (sizes_.empty() || steady_now() - sizes_.back().first > std::chrono::milliseconds(100))
    sizes_.emplace_back(steady_now(), offset_);
  if (is_local_) mask_log(local_file_, offset_, chunk.end);
  offset_ = chunk.end;
  if (is_local_)
    arrivals_ << offset_ << ' ' << Duration(std::chrono::system_clock::now().time_since_epoch()).count() << std::endl;
  with_scanner([&](LogScanner& scanner) { scanner.add(chunk.text, steady_now()); });
  return chunk;
}

void LogFollower::keep_up(const std::stop_token& stop) {
  constexpr int most_chunks = 256;
  for (int chunks = 0; chunks < most_chunks && !stop.stop_requested(); ++chunks) {
    if (!scan_chunk(/*to_end=*/false).has_more) return;
  }
}

// A daemon may write faster than this reads, so the goal is the size that the log has at the first read.
void LogFollower::read_all(bool has_ended) {
  for (std::uint64_t goal = UINT64_MAX;;) {
    const LogChunk chunk = scan_chunk(has_ended);
    goal = std::min(goal, chunk.log_size);
    if (!chunk.has_more || chunk.end >= goal) return;
  }
}

std::uint64_t LogFollower::size_at(Instant time) {
  const std::lock_guard lock(read_mutex_);
  const auto next_read = std::ranges::find_if(sizes_, [time](const auto& read) { return read.first > time; });
  return next_read == sizes_.end() ? offset_ : next_read->second;
}

// A container's log is fetched whole by a program each time: the pause grows with what a read costs.
void LogFollower::follow(const std::stop_token& stop) {
  const Duration least_pause = std::chrono::milliseconds(is_local_ ? 20 : 500);
  for (Duration pause = least_pause; rest(pause, stop);) {
    const Instant began = steady_now();
    keep_up(stop);
    pause = is_local_ ? least_pause : std::max(least_pause, 20 * (steady_now() - began));
  }
}

}  // namespace faultline::live
