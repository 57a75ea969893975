#include "disk_image.hpp"

#include <faultline/assert.hpp>

#include <algorithm>
#include <ranges>

namespace faultline::sim {

namespace {

std::uint64_t different_pages(const SparseBytes& a, const SparseBytes& b) {
  std::uint64_t count = 0;
  const std::uint64_t pages = pages_of(std::max(a.size(), b.size()));
  for (std::uint64_t page = 0; page < pages; ++page) {
    const std::uint64_t at = page * page_size;
    if (at >= std::max(a.held(), b.held()) && at + page_size <= std::min(a.size(), b.size())) continue;  // zeros both
    count += a.read(at, page_size) != b.read(at, page_size) ? 1 : 0;
  }
  return count;
}

}  // namespace

std::string_view folder_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? std::string_view() : path.substr(0, slash);
}

// --- a file ----------------------------------------------------------------------------------------------------------

void Inode::write(std::uint64_t offset, std::string_view bytes) {
  if (bytes.empty()) return;
  if (offset > cache_.size()) truncate(offset);
  cache_.write(offset, bytes);
  log_.push_back({{.resizes = false, .offset = offset, .length = bytes.size()}, log_bytes_.size()});
  log_bytes_ += bytes;
  if (log_bytes_.size() > most_unsynced_bytes) sync();
}

void Inode::truncate(std::uint64_t length) {
  if (length == cache_.size()) return;
  log_.push_back({{.resizes = true, .offset = length, .length = cache_.size()}});
  cache_.resize(length);
}

void Inode::sync() {
  if (log_.empty()) return;
  durable_.resize(cache_.size());
  for (const Record& record : log_) {
    std::uint64_t from = record.first_byte();
    std::uint64_t to = std::min<std::uint64_t>(record.end_byte(), cache_.size());
    if (!ghosts_.empty()) {
      // The whole page is written, with what was not durable in it.
      from = from / page_size * page_size;
      to = std::min<std::uint64_t>(pages_of(to) * page_size, cache_.size());
      ghosts_.erase(ghosts_.lower_bound(record.first_page()), ghosts_.lower_bound(record.end_page()));
    }
    if (from < to) durable_.copy(cache_, from, to);
  }
  log_.clear();
  log_bytes_.clear();
}

std::set<std::uint64_t> Inode::dirty_pages() const {
  std::set<std::uint64_t> pages;
  for (const Record& record : log_) {
    const std::uint64_t end = pages_of(std::min<std::uint64_t>(record.end_byte(), cache_.size()));
    for (std::uint64_t page = record.first_page(); page < end; ++page) pages.insert(page);
  }
  return pages;
}

std::uint64_t Inode::drop_dirty() {
  const auto pages = dirty_pages();
  for (const std::uint64_t page : pages) {
    std::string& ghost = ghosts_[page] = cache_.read(page * page_size, page_size);
    ghost.resize(page_size, '\0');
  }
  log_.clear();
  log_bytes_.clear();
  return pages.size();
}

void Inode::evict_dropped() {
  for (const auto& [page, as_read] : ghosts_) {
    const std::uint64_t from = page * page_size;
    const std::uint64_t to = std::min<std::uint64_t>(from + page_size, cache_.size());
    if (from >= to) continue;
    std::string on_disk = durable_.read(from, to - from);
    on_disk.resize(to - from, '\0');
    cache_.write(from, on_disk);
  }
  ghosts_.clear();
}

void Inode::flip_bit(std::uint64_t offset, unsigned bit) {
  for (SparseBytes* bytes : {&cache_, &durable_}) {
    if (offset < bytes->size()) bytes->flip(offset, bit);
  }
}

void Inode::cut(std::uint64_t length) {
  sync();
  cache_.resize(std::min<std::uint64_t>(length, cache_.size()));
  durable_ = cache_;
  ghosts_.clear();
}

// --- power loss of a file ---------------------------------------------------------------------------------------------

std::uint64_t Inode::lose(PowerLoss loss, Rng& rng) {
  if (loss == PowerLoss::keep || is_clean()) return 0;
  SparseBytes image = image_after(loss, rng);
  const std::uint64_t pages = different_pages(image, cache_);
  durable_ = image;
  cache_ = std::move(image);
  log_.clear();
  log_bytes_.clear();
  ghosts_.clear();
  return pages;
}

void Inode::wake_ghosts(std::uint64_t first_page, std::uint64_t end_page, SparseBytes& image) const {
  for (auto ghost = ghosts_.lower_bound(first_page); ghost != ghosts_.end() && ghost->first < end_page; ++ghost) {
    const std::uint64_t at = ghost->first * page_size;
    if (at < image.size()) image.write(at, std::string_view(ghost->second).substr(0, image.size() - at));
  }
}

SparseBytes Inode::image_after(PowerLoss loss, Rng& rng) const {
  SparseBytes image = durable_;
  const auto bytes_of = [&](const Record& write) {
    return std::string_view(log_bytes_).substr(write.at, write.length);
  };
  FileLoss<Record, SparseBytes> file{
      .log = log_, .bytes_of = bytes_of, .image = image, .size = image.size(), .rng = rng};
  if (loss == PowerLoss::torn) {
    std::set<std::uint64_t> awake;
    file.tear([&](const Record& record) {
      if (record.resizes || ghosts_.empty() || !awake.insert(record.first_page()).second) return;
      wake_ghosts(record.first_page(), record.end_page(), image);
    });
  } else if (loss == PowerLoss::reordered) {
    std::uint64_t pages = 0;
    for (const Record& record : log_) pages = std::max(pages, record.end_page());
    file.reorder(std::views::iota(std::uint64_t{0}, pages),
                 [&](std::uint64_t page) { wake_ghosts(page, page + 1, image); });
  }
  return image;
}

// --- folders ----------------------------------------------------------------------------------------------------------

std::shared_ptr<Inode> DiskImage::find(const Name& path) const {
  const auto found = entries_.find(path);
  return found == entries_.end() ? nullptr : found->second;
}

std::shared_ptr<Inode> DiskImage::create(const Name& path) {
  FL_ASSERT(!entries_.contains(path));
  auto inode = std::make_shared<Inode>();
  inode->path = path;
  changes_.push_back({{}, path, inode});
  redo(changes_.back(), entries_);
  return inode;
}

bool DiskImage::rename(const Name& from, const Name& to) {
  const auto inode = find(from);
  if (!inode) return false;
  if (from == to) return true;
  changes_.push_back({from, to, inode});
  redo(changes_.back(), entries_);
  inode->path = to;
  return true;
}

bool DiskImage::remove(const Name& path) {
  const auto inode = find(path);
  if (!inode) return false;
  changes_.push_back({path, {}, inode});
  redo(changes_.back(), entries_);
  return true;
}

// False if it builds on a change that did not survive.
bool DiskImage::redo(const Change& change, Entries& entries) {
  if (!change.from.empty()) {
    const auto found = entries.find(change.from);
    if (found == entries.end() || found->second != change.inode) return false;
    entries.erase(found);
  }
  if (!change.to.empty()) entries[change.to] = change.inode;
  return true;
}

void DiskImage::make_folder(const Name& folder) {
  folders_.insert(folder);
  sync_folder(folder_of(folder));
}

bool DiskImage::has_folder(std::string_view folder) const { return folder.empty() || folders_.contains(Name(folder)); }

std::vector<DiskImage::Name> DiskImage::list(std::string_view folder) const {
  std::set<Name> names;
  const auto add = [&](const Name& path) {
    if (folder_of(path) == folder) names.insert(path.substr(folder.empty() ? 0 : folder.size() + 1));
  };
  for (const Name& path : folders_) add(path);
  for (const auto& [path, inode] : entries_) add(path);
  return {names.begin(), names.end()};
}

// What a file's change builds on becomes durable with it, as in a journal.
void DiskImage::sync_folder(std::string_view folder) {
  const auto is_here = [&](const Change& change) {
    return (!change.from.empty() && folder_of(change.from) == folder) ||
           (!change.to.empty() && folder_of(change.to) == folder);
  };
  std::vector<const Inode*> touched;
  for (const Change& change : changes_) {
    if (is_here(change)) touched.push_back(change.inode.get());
  }
  std::erase_if(changes_, [&](const Change& change) {
    const bool goes = std::find(touched.begin(), touched.end(), change.inode.get()) != touched.end();
    if (goes) redo(change, durable_);
    return goes;
  });
}

LossReport DiskImage::lose(PowerLoss loss, Rng& rng) {
  LossReport report;
  if (loss == PowerLoss::keep) return report;
  const std::size_t prefix = loss == PowerLoss::torn ? rng.below(changes_.size() + 1) : 0;
  for (std::size_t i = 0; i < changes_.size(); ++i) {
    const bool survives = loss == PowerLoss::reordered ? rng.chance(0.5) : i < prefix;
    if (!survives || !redo(changes_[i], durable_)) ++report.entries;
  }
  changes_.clear();
  entries_ = durable_;
  for (const auto& [path, inode] : entries_) {
    inode->path = path;
    report.pages += inode->lose(loss, rng);
  }
  return report;
}

void DiskImage::wipe() { *this = DiskImage(); }

}  // namespace faultline::sim
