#include "file_log.hpp"

#include <algorithm>
#include <cstring>

namespace faultline::live::disk {

void Pages::write(std::uint64_t offset, std::string_view bytes) {
  for (auto at = pages.lower_bound(offset / page_size); at != pages.end(); ++at) {
    const std::uint64_t begin = at->first * page_size;
    if (begin >= offset + bytes.size()) break;
    const std::uint64_t from = std::max(begin, offset);
    const std::uint64_t to = std::min<std::uint64_t>(begin + page_size, offset + bytes.size());
    std::memcpy(at->second.data() + (from - begin), bytes.data() + (from - offset), to - from);
  }
}

void Pages::zero(std::uint64_t from, std::uint64_t to) {
  for (auto at = pages.lower_bound(from / page_size); at != pages.end() && at->first * page_size < to; ++at) {
    const std::uint64_t begin = at->first * page_size;
    const std::uint64_t first = std::max(begin, from);
    const std::uint64_t last = std::min(begin + page_size, to);
    if (first < last) std::memset(at->second.data() + (first - begin), 0, last - first);
  }
}

void Pages::resize(std::uint64_t to) {
  if (to < size) zero(to, UINT64_MAX - page_size);
  size = to;
}

void FileLog::add(Record record) {
  bytes_ += record.old.size() + record.bytes.size() + sizeof(Record);
  log_.push_back(std::move(record));
}

void FileLog::write(std::uint64_t offset, std::uint64_t old_size, std::string old, std::string bytes) {
  if (bytes.empty()) return;
  const FileChange change{.resizes = false, .offset = offset, .length = bytes.size()};
  add({change, old_size, std::move(old), std::move(bytes)});
}

void FileLog::resize(std::uint64_t old_size, std::uint64_t size, std::string cut) {
  if (size == old_size) return;
  add({{.resizes = true, .offset = size, .length = old_size}, old_size, std::move(cut), {}});
}

void FileLog::sync() {
  // The whole page is written, with what was not durable in it.
  for (const Record& record : log_)
    ghosts_.erase(ghosts_.lower_bound(record.first_page()), ghosts_.lower_bound(record.end_page()));
  log_.clear();
  bytes_ = 0;
}

void FileLog::forget_dropped() {
  const std::set<std::uint64_t> kept = dirty();
  std::erase_if(ghosts_, [&](const auto& ghost) { return !kept.contains(ghost.first); });
}

std::set<std::uint64_t> FileLog::dirty() const {
  std::set<std::uint64_t> pages;
  for (const Record& record : log_) {
    for (std::uint64_t page = record.first_page(); page < record.end_page(); ++page) {
      // What a file gained by growing alone is a hole, before and after, unless something is written there.
      if (record.resizes && record.offset > record.old_size && page > record.first_page()) break;
      pages.insert(page);
    }
  }
  return pages;
}

std::set<std::uint64_t> FileLog::touched() const {
  std::set<std::uint64_t> pages = dirty();
  for (const auto& [page, ghost] : ghosts_) pages.insert(page);
  return pages;
}

std::uint64_t FileLog::drop_dirty(const Pages& now) {
  const Pages was = durable(now);
  std::uint64_t dropped = 0;
  for (const std::uint64_t page : dirty()) {
    const auto read = now.pages.find(page);
    if (read == now.pages.end() || page * page_size >= now.size) continue;
    ghosts_[page] = {was.pages.at(page), read->second};
    ++dropped;
  }
  log_.clear();
  bytes_ = 0;
  return dropped;
}

void FileLog::undo(const Record& record, Pages& image) {
  if (!record.resizes) image.zero(record.offset, record.end_byte());
  image.write(record.offset, record.old);
  image.resize(record.old_size);
}

void FileLog::wake(std::uint64_t page, Pages& image) const {
  const auto ghost = ghosts_.find(page);
  if (ghost == ghosts_.end()) return;
  image.write(page * page_size, ghost->second.as_read);
  image.zero(image.size, (page + 1) * page_size);
}

Pages FileLog::before_log(const Pages& now) const {
  Pages image = now;
  for (auto record = log_.rbegin(); record != log_.rend(); ++record) undo(*record, image);
  return image;
}

Pages FileLog::durable(const Pages& now) const {
  Pages image = before_log(now);
  for (const auto& [page, ghost] : ghosts_) image.write(page * page_size, ghost.durable);
  return image;
}

Pages FileLog::evict_dropped(const Pages& now) const {
  Pages image = now;
  const std::set<std::uint64_t> kept = dirty();
  for (const auto& [page, ghost] : ghosts_) {
    if (!kept.contains(page)) image.write(page * page_size, ghost.durable);
  }
  image.zero(image.size, UINT64_MAX - page_size);
  return image;
}

Pages FileLog::lose(DiskLoss loss, const Pages& now, Rng& rng) const {
  if (loss == DiskLoss::keep) return now;
  Pages image = durable(now);
  const auto bytes_of = [](const Record& write) { return std::string_view(write.bytes); };
  FileLoss<Record, Pages> file{.log = log_, .bytes_of = bytes_of, .image = image, .size = image.size, .rng = rng};
  if (loss == DiskLoss::torn) {
    std::set<std::uint64_t> awake;
    file.tear([&](const Record& record) {
      for (auto ghost = ghosts_.lower_bound(record.first_page());
           ghost != ghosts_.end() && ghost->first < record.end_page(); ++ghost) {
        if (awake.insert(ghost->first).second) wake(ghost->first, image);
      }
    });
  }
  if (loss == DiskLoss::reordered) file.reorder(touched(), [&](std::uint64_t page) { wake(page, image); });
  image.zero(image.size, UINT64_MAX - page_size);
  return image;
}

bool FileLog::is_torn(const Pages& image, const Pages& now) const {
  Pages version = now;
  std::set<std::uint64_t> different;  // Comparing all pages after each record would take quadratic time.
  const auto matches_after_change = [&](std::uint64_t first_page, std::uint64_t end_page) {
    for (auto at = version.pages.lower_bound(first_page); at != version.pages.end() && at->first < end_page; ++at) {
      different.erase(at->first);
      if (at->second != image.pages.at(at->first)) different.insert(at->first);
    }
    return different.empty() && version.size == image.size;
  };
  if (matches_after_change(0, UINT64_MAX)) return false;
  for (auto record = log_.rbegin(); record != log_.rend(); ++record) {
    undo(*record, version);
    if (matches_after_change(record->first_page(), record->end_page())) return false;
  }
  return true;
}

}  // namespace faultline::live::disk
