#include "volume.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <map>
#include <vector>

#include "history/base/descriptor.hpp"
#include "history/base/fnv.hpp"
#include "leftovers/mounts.hpp"
#include "spawn.hpp"

namespace faultline::live {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t image_bytes = 1ULL << 30;  // sparse
constexpr std::size_t page_bytes = 4096;

// linux/fs.h has no name for it before Linux 6.13: _IOR('X', 125, __u32), and the flag that leaves the log unflushed.
constexpr unsigned long shutdown_request = _IOR('X', 125, std::uint32_t);
constexpr std::uint32_t without_log_flush = 2;

// The pages of every file, as hashes; folders have none.
using Pages = std::map<std::string, std::vector<std::uint64_t>>;

Pages pages_in(const fs::path& folder) {
  Pages pages;
  std::error_code error;
  for (auto at = fs::recursive_directory_iterator(folder, error); !error && at != fs::recursive_directory_iterator();
       at.increment(error)) {
    std::error_code gone;
    auto& of_file = pages[at->path().lexically_relative(folder).string()];
    if (!at->is_regular_file(gone)) continue;
    std::ifstream in(at->path(), std::ios::binary);
    for (std::string page(page_bytes, '\0'); in.read(page.data(), page_bytes) || in.gcount() > 0;)
      of_file.push_back(fnv1a(std::string_view(page).substr(0, static_cast<std::size_t>(in.gcount()))));
  }
  return pages;
}

LossReport difference(const Pages& before, const Pages& after) {
  LossReport lost;
  for (const auto& [name, pages] : before) {
    const auto now = after.find(name);
    if (now == after.end()) {
      ++lost.entries;
      continue;
    }
    for (std::size_t i = 0; i < std::max(pages.size(), now->second.size()); ++i) {
      const bool same = i < pages.size() && i < now->second.size() && pages[i] == now->second[i];
      lost.pages += same ? 0 : 1;
    }
  }
  for (const auto& [name, pages] : after) lost.entries += before.contains(name) ? 0 : 1;
  return lost;
}

// A mount namespace that anybody made meanwhile, such as a container's, may hold a copy of the mount. Then the file system that was shut
// down lives on, and mounting its image would give that one again. It is left to its holder, and a copy takes the place of the image.
Result<void> part_from_holders(const fs::path& image) {
  const auto devices = run_checked({"losetup", "--associated", image.string()}, "", "");
  if (!devices) return devices.error();
  if (devices.value().empty()) return {};
  const std::string copy = image.string() + ".new";
  if (auto copied = run_checked({"cp", "--sparse=always", image.string(), copy}, "", ""); !copied)
    return copied.error();
  if (::rename(copy.c_str(), image.c_str()) != 0)
    return Error::environment("cannot replace " + image.string() + ": " + errno_text(errno));
  return {};
}

}  // namespace

Result<std::unique_ptr<Volume>> Volume::make(const fs::path& image, const fs::path& folder, Leftovers& journal) {
  const Descriptor file(::open(image.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file || ::ftruncate(file.get(), image_bytes) != 0)
    return Error::environment("cannot create " + image.string() + ": " + errno_text(errno), "free some disk space");
  auto made = run_checked(
      {"mkfs.ext4", "-q", "-F", "-m", "0", "-E", "lazy_itable_init=1,lazy_journal_init=1", image.string()}, "", "");
  if (!made) return Error::environment("cannot create a file system: " + made.error().message, "apt install e2fsprogs");
  std::error_code error;
  const fs::path real = fs::canonical(folder, error);
  if (error) return Error::environment("cannot use the directory " + folder.string() + ": " + error.message());
  if (const auto points = mount_points_in(real); !points.empty())
    return Error::environment("refusing to mount over " + real.string() + ": a file system is mounted at " +
                              points.front().string());
  auto id = journal.intend_mount(real);
  if (!id) return id.error();
  std::unique_ptr<Volume> volume(new Volume(image, real, journal, id.value()));
  if (auto mounted = volume->mount(); !mounted) return mounted.error();
  const auto root = volume->open_root();
  if (!root) return root.error();
  ::unlinkat(root.value().get(), "lost+found", AT_REMOVEDIR);
  // Or it would come back with the first loss, and count.
  if (::syncfs(root.value().get()) != 0)
    return Error::environment("cannot sync " + real.string() + ": " + errno_text(errno));
  return volume;
}

Volume::~Volume() { (void)unmount().ok(); }

bool Volume::is_image(const fs::path& file) const {
  std::error_code missing;
  return fs::equivalent(file, image_, missing);
}

// The descriptor pins the file system, so the check still holds when the descriptor is used.
Result<Descriptor> Volume::open_root() const {
  Descriptor root(::open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (!root || ::fstat(root.get(), &status) != 0)
    return Error::environment("cannot open " + folder_.string() + ": " + errno_text(errno));
  if (is_image(image_of(status.st_dev))) return root;
  return Error::environment(
      "the file system at " + folder_.string() + " is not the image " + image_.string() + ", so it is not shut down",
      "mount nothing on the data of a node, or remove `power`");
}

Result<void> Volume::mount() {
  auto mounted =
      run_checked({"mount", "-t", "ext4", "-o", "loop,noatime,nodev", image_.string(), folder_.string()}, "", "");
  if (!mounted) {
    return Error::environment(
        "cannot mount the node's disk image: " + mounted.error().message.substr(0, mounted.error().message.find('\n')),
        "run as root, with loop devices (modprobe loop); a container needs --privileged");
  }
  is_mounted_ = true;
  return {};
}

Result<void> Volume::unmount() {
  if (!is_mounted_) {
    journal_.healed(id_);
    return {};
  }
  if (auto gone = unmount_image(folder_, std::bind_front(&Volume::is_image, this)); !gone) return gone.error();
  is_mounted_ = false;
  journal_.healed(id_);
  return {};
}

Result<LossReport> Volume::lose() {
  Pages before;
  {
    const auto root = open_root();
    if (!root) return root.error();
    before = pages_in(folder_);
    if (::ioctl(root.value().get(), shutdown_request, &without_log_flush) != 0) {
      return Error::environment("cannot shut down the file system of " + folder_.string() + ": " + errno_text(errno),
                                "run as root");
    }
  }
  // The intent stays open, for the next mount.
  if (auto gone = unmount_image(folder_, std::bind_front(&Volume::is_image, this)); !gone) return gone.error();
  is_mounted_ = false;
  if (auto parted = part_from_holders(image_); !parted) return parted.error();
  if (auto mounted = mount(); !mounted) return mounted.error();
  return difference(before, pages_in(folder_));
}

Result<void> volumes_work() {
  if (::geteuid() != 0) return Error::environment("disk images need root", "run as root");
  auto journal = Leftovers::open(fresh_run_id());
  if (!journal) return journal.error();
  std::error_code error;
  const fs::path folder = fs::temp_directory_path(error) / ("faultline-" + journal.value()->run_id());
  auto made = make_scratch_folder(*journal.value(), folder);
  if (!made) return made.error();
  Result<void> outcome;
  {
    fs::create_directories(folder / "volume", error);
    auto volume = Volume::make(folder / "image", folder / "volume", *journal.value());
    if (!volume) {
      outcome = volume.error();
    } else {
      std::ofstream(folder / "volume" / "unsynced") << "gone";
      const auto lost = volume.value()->lose();
      if (!lost) {
        outcome = lost.error();
      } else if (lost.value().entries != 1) {
        outcome = Error::environment("a file that was not synced survived the shutdown of its file system",
                                     "use another kernel, or remove the mechanism");
      }
    }
  }
  if (remove_tree(folder)) journal.value()->healed(made.value());
  return outcome;
}

}  // namespace faultline::live
