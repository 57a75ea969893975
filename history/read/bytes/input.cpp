#include "input.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace faultline {

// One byte more than a small file has, so that its end shows without growing.
ChunkReader::ChunkReader(DecodedSource source, std::function<std::string_view()> stop)
    : source_(std::move(source)),
      capacity_(source_.size_hint() > 0 && source_.size_hint() < chunk ? source_.size_hint() + 1 : chunk),
      stop_(std::move(stop)) {
  buffer_ = std::make_unique_for_overwrite<char[]>(capacity_ + padding);
  std::memset(buffer_.get(), 0, padding);
}

// Moves the window to the front and, for one long event, into a larger buffer.
void ChunkReader::make_room(std::size_t bytes) {
  const std::size_t held = end_ - begin_;
  if (begin_ > 0) std::memmove(buffer_.get(), buffer_.get() + begin_, held);
  begin_ = 0;
  end_ = held;
  if (capacity_ - end_ >= bytes) return;
  const std::size_t larger = std::max(std::min(capacity_ * 2, max_event_bytes + chunk), end_ + bytes);
  auto buffer = std::make_unique_for_overwrite<char[]>(larger + padding);
  std::memcpy(buffer.get(), buffer_.get(), held);
  buffer_ = std::move(buffer);
  capacity_ = larger;
}

Result<bool> ChunkReader::more() {
  if (eof_) return false;
  if (stop_) {
    if (const std::string_view why = stop_(); !why.empty()) {
      return Error::environment(fmt::format("{}: error: reading was stopped: {}", name(), why));
    }
  }
  if (end_ - begin_ >= max_event_bytes) return false;
  const std::size_t before = end_ - begin_;
  do {
    make_room(unfinished_.size() + 1);
    const std::size_t fresh = end_;
    std::memcpy(buffer_.get() + end_, unfinished_.data(), unfinished_.size());
    end_ += unfinished_.size();
    unfinished_.clear();
    auto got = source_.read(buffer_.get() + end_, capacity_ - end_);
    if (!got) return got.error();
    if (returns_) std::replace(buffer_.get() + end_, buffer_.get() + end_ + got.value(), '\r', '\n');
    end_ += got.value();
    eof_ = got.value() == 0;
    if (quoting_) clean_from(fresh);
  } while (!eof_ && end_ - begin_ == before);
  std::memset(buffer_.get() + end_, 0, padding);
  return end_ - begin_ > before;
}

void ChunkReader::clean_as(Quoting quoting) {
  quoting_ = quoting;
  clean_from(begin_);
  std::memset(buffer_.get() + end_, 0, padding);
}

// What was at hand before `fresh` is clean, but the quotes that are open at `fresh` only show from the window's start.
void ChunkReader::clean_from(std::size_t fresh) {
  if (!may_need_cleaning({buffer_.get() + fresh, end_ - fresh})) return;
  const Cleaned cleaned = clean(buffer_.get() + begin_, end_ - begin_, *quoting_, eof_);
  end_ = begin_ + cleaned.size;
  unfinished_ = cleaned.unfinished;
  colours_ += cleaned.colours;
}

void ChunkReader::end_lines_at_returns() {
  returns_ = true;
  std::replace(buffer_.get() + begin_, buffer_.get() + end_, '\r', '\n');
}

}  // namespace faultline
