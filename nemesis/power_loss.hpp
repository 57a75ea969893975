// What a power loss leaves of the changes that a file has had since its last sync. The simulated disk and the live one
// share this model. Pure; not installed.
//
// Users keep the seeds of simulated runs, so the order of the random draws must never change.
#pragma once

#include <faultline/rng.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

namespace faultline {

inline constexpr std::uint64_t page_size = 4096;
inline constexpr std::uint64_t sector_size = 512;

inline std::uint64_t pages_of(std::uint64_t bytes) { return (bytes + page_size - 1) / page_size; }

// A write, or a change of the size.
struct FileChange {
  bool resizes = false;
  std::uint64_t offset = 0;  // resizes: the new size
  std::uint64_t length = 0;  // resizes: the old size

  [[nodiscard]] std::uint64_t first_byte() const { return resizes ? std::min(offset, length) : offset; }
  [[nodiscard]] std::uint64_t end_byte() const { return resizes ? std::max(offset, length) : offset + length; }
  [[nodiscard]] std::uint64_t first_page() const { return first_byte() / page_size; }
  [[nodiscard]] std::uint64_t end_page() const { return pages_of(end_byte()); }
  [[nodiscard]] std::uint64_t size_after(std::uint64_t before) const {
    return resizes ? offset : std::max(before, end_byte());
  }
};

// Turns `image` from the durable file into what the loss leaves. A Change is a FileChange, and an Image has
// resize(), write() and zero(). A page that a failed sync has dropped comes back as it read when it is written again; the
// caller's `wake` puts it into the image before that.
template <class Change, class Image>
struct FileLoss {
  std::span<const Change> log;
  std::function<std::string_view(const Change&)> bytes_of;
  Image& image;
  std::uint64_t size = 0;  // of the image
  Rng& rng;

  // Keeps the first changes, and some sectors of the next one.
  void tear(const std::function<void(const Change&)>& wake) {
    const std::size_t whole = rng.below(log.size() + 1);
    for (const Change& change : log.first(whole)) {
      resize(change.size_after(size));
      wake(change);
      if (!change.resizes) redo(change, 0, size);
    }
    if (whole == log.size() || log[whole].resizes) return;
    const Change& next = log[whole];
    for (std::uint64_t at = next.offset / sector_size * sector_size; at < next.end_byte(); at += sector_size) {
      if (!rng.chance(0.5)) continue;
      resize(std::max(size, std::min(at + sector_size, next.end_byte())));
      redo(next, at, at + sector_size);
    }
  }

  // Keeps any version of the size, and of each of the pages, which are in ascending order.
  void reorder(const auto& pages, const std::function<void(std::uint64_t page)>& wake) {
    std::uint64_t kept_size = size;
    for (const Change& change : log.first(rng.below(log.size() + 1))) kept_size = change.size_after(kept_size);
    for (const Change& change : log) resize(std::max(size, change.end_byte()));
    for (const std::uint64_t page : pages) reorder_page(page, wake);
    resize(kept_size);
  }

  void reorder_page(std::uint64_t page, const std::function<void(std::uint64_t page)>& wake) const {
    const std::uint64_t from = page * page_size;
    const std::uint64_t to = from + page_size;
    std::vector<const Change*> versions;
    for (const Change& change : log) {
      if (change.first_byte() < to && change.end_byte() > from) versions.push_back(&change);
    }
    if (versions.empty()) return;
    const std::size_t kept = rng.below(versions.size() + 1);
    if (kept > 0) wake(page);
    for (std::size_t i = 0; i < kept; ++i) redo(*versions[i], from, to);
    constexpr double is_torn = 0.25;
    if (kept == versions.size() || !rng.chance(is_torn)) return;
    for (std::uint64_t at = from; at < to; at += sector_size) {
      if (rng.chance(0.5)) redo(*versions[kept], at, at + sector_size);
    }
  }

  void resize(std::uint64_t to) {
    image.resize(to);
    size = to;
  }

  // What the change did to [from, to), in an image that is long enough.
  void redo(const Change& change, std::uint64_t from, std::uint64_t to) const {
    from = std::max(from, change.first_byte());
    to = std::min(to, change.end_byte());
    if (from >= to) return;
    if (change.resizes) return image.zero(from, to);
    image.write(from, bytes_of(change).substr(from - change.offset, to - from));
  }
};

}  // namespace faultline
