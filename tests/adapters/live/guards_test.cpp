// Destructive calls check that their object is the run's own. Whatever stands for somebody else's here is made by the test:
// a scratch image on a loop device, in a mount namespace of the test's process.
#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/wait.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/live/leftovers/signals.hpp"
#include "adapters/live/local/volume.hpp"
#include "support.hpp"

namespace faultline::live {
namespace {

namespace fs = std::filesystem;

class Guards : public testing::Test {
 protected:
  void SetUp() override {
    FL_SKIP_UNLESS(disk_images_work());
    ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
    ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
    journal_ = Leftovers::open(fresh_run_id()).value();
    fs::create_directories(data_);
    fs::create_directories(folder_ / "foreign");
    foreign_ = Volume::make(folder_ / "foreign.img", folder_ / "foreign", *journal_).value();
    std::ofstream(folder_ / "foreign/precious") << "kept";
  }

  void bind_foreign_to(const fs::path& point) const {
    ASSERT_EQ(::mount((folder_ / "foreign").c_str(), point.c_str(), nullptr, MS_BIND, nullptr), 0);
  }

  // A file system that was shut down takes no new file.
  void expect_foreign_unharmed_at(const fs::path& point) const {
    EXPECT_EQ(test::read_file(point / "precious"), "kept");
    EXPECT_TRUE(std::ofstream(point / "new") << "written" << std::flush);
    EXPECT_EQ(::umount(point.c_str()), 0);
  }

  test::Folder folder_;
  const fs::path data_ = folder_ / "with space/data";
  std::unique_ptr<Leftovers> journal_;
  std::unique_ptr<Volume> foreign_;
};

TEST_F(Guards, PowerLossSparesAFileSystemThatCoversTheImage) {
  const auto volume = Volume::make(folder_ / "own.img", data_, *journal_).value();
  bind_foreign_to(data_);
  const auto refused = volume->lose();
  ASSERT_FALSE(refused.ok());
  EXPECT_NE(refused.error().message.find("is not the image"), std::string::npos);
  expect_foreign_unharmed_at(data_);

  std::ofstream(data_ / "unsynced") << "lost";
  const auto lost = volume->lose();
  ASSERT_TRUE(lost.ok()) << lost.error().to_string();
  EXPECT_EQ(lost.value().entries, 1U);
}

TEST_F(Guards, NoImageIsMountedOverAnotherFileSystem) {
  bind_foreign_to(data_);
  EXPECT_FALSE(Volume::make(folder_ / "own.img", data_, *journal_).ok());
  expect_foreign_unharmed_at(data_);
}

TEST_F(Guards, HealingSparesWhatWasMountedAfterTheRunDied) {
  ASSERT_TRUE(Leftovers::open(fresh_run_id()).value()->intend_mount(data_).ok());
  bind_foreign_to(data_);
  const auto healed = heal_leftovers();
  ASSERT_TRUE(healed.ok());
  EXPECT_TRUE(healed.value().done.empty());
  expect_foreign_unharmed_at(data_);
}

TEST_F(Guards, RecursiveDeletesStopAtAMount) {
  bind_foreign_to(data_);
  EXPECT_FALSE(remove_tree(data_).ok());
  EXPECT_FALSE(remove_tree(data_.parent_path()).ok());
  EXPECT_FALSE(empty_tree(data_.parent_path()).ok());
  expect_foreign_unharmed_at(data_);
  EXPECT_TRUE(remove_tree(data_.parent_path()).ok());
  EXPECT_FALSE(fs::exists(data_));
}

TEST(LinkGuards, NeitherWipeNorCorruptionFollowsALinkOutOfTheData) {
  const test::Folder folder;
  const fs::path data = fs::canonical(folder.path()) / "data", outside = folder / "outside";
  fs::create_directories(data / "wal");
  fs::create_directories(outside);
  std::ofstream(outside / "log") << "kept";
  fs::create_symlink(outside / "log", data / "link");
  Rng rng(1);
  EXPECT_EQ(rotting_file(data, "**", 0, rng), std::nullopt);

  // The directory becomes a link between the plan and the edit.
  std::ofstream(data / "wal/log") << "mine";
  ASSERT_EQ(rotting_file(data, "**", 0, rng), data / "wal/log");
  const auto edits = plan_rot(data, {.cuts = true, .amount = 2}, data / "wal/log", rng);
  ASSERT_TRUE(edits.ok()) << edits.error().to_string();
  fs::remove_all(data / "wal");
  fs::create_directory_symlink(outside, data / "wal");
  EXPECT_FALSE(make_edits(edits.value()).ok());
  EXPECT_FALSE(empty_tree(data / "wal").ok());
  EXPECT_TRUE(empty_tree(data).ok());
  EXPECT_EQ(test::read_file(outside / "log"), "kept");
}

TEST(SignalGuards, OnlyAMemberOfTheFamilyIsSignalled) {
  const auto idle_child = [] {
    const pid_t pid = ::fork();
    while (pid == 0) ::pause();
    return pid;
  };
  const pid_t daemon = idle_child(), neighbour = idle_child();
  EXPECT_FALSE(signal_member({.root = daemon, .mark = "FAULTLINE_RUN=none"}, neighbour, SIGTERM));
  for (const pid_t child : {daemon, neighbour}) {
    EXPECT_TRUE(signal_member({.root = ::getpid()}, child, SIGKILL));
    int status = 0;
    ASSERT_EQ(::waitpid(child, &status, 0), child);
    EXPECT_EQ(WTERMSIG(status), SIGKILL);
  }
}

}  // namespace
}  // namespace faultline::live
