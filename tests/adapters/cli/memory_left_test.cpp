// The files that tell what limits a process, played for control groups of both versions.
#include <gtest/gtest.h>
#include <unistd.h>

#include <climits>
#include <fstream>

#include "adapters/platform/control_groups.hpp"
#include "adapters/platform/memory_left.hpp"

namespace faultline {
namespace {

class ControlGroups : public testing::Test {
 protected:
  ControlGroups() {
    std::string name = (std::filesystem::temp_directory_path() / "faultline-groups-XXXXXX").string();
    root_ = ::mkdtemp(name.data());
  }
  ~ControlGroups() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text;
  }
  void group(const std::string& path, const std::string& most, const std::string& high, int used, int files) const {
    write(path + "/memory.max", most + "\n");
    write(path + "/memory.high", high + "\n");
    write(path + "/memory.current", std::to_string(used) + "\n");
    write(path + "/memory.stat", "anon 5\ninactive_file " + std::to_string(files) + "\n");
  }

  std::filesystem::path root_;
};

TEST_F(ControlGroups, EveryLevelUpToTheRootCounts) {
  write("proc/self/cgroup", "0::/jobs/one\n");
  write("proc/self/mountinfo", "31 22 0:28 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw\n");
  group("sys/fs/cgroup/jobs/one", "max", "max", 100, 0);
  EXPECT_EQ(control_groups_leave(root_), UINT64_MAX);
  group("sys/fs/cgroup/jobs", "9000", "max", 1000, 400);
  EXPECT_EQ(control_groups_leave(root_), 8400U);  // of the 1000, 400 are files that can be read again
  group("sys/fs/cgroup/jobs/one", "5000", "3000", 100, 0);
  EXPECT_EQ(control_groups_leave(root_), 2900U);
  group("sys/fs/cgroup", "1000", "max", 2000, 0);
  EXPECT_EQ(control_groups_leave(root_), 0U);
}

TEST_F(ControlGroups, TheSmallestCpuQuotaLimitsTheCores) {
  write("proc/self/cgroup", "6:cpuset:/other\n5:cpu,cpuacct:/pod\n0::/jobs/one\n");
  write("proc/self/mountinfo",
        "31 22 0:28 / /unified rw - cgroup2 cgroup2 rw\n"
        "32 31 0:29 / /cpu rw - cgroup cgroup rw,cpu,cpuacct\n");
  write("unified/jobs/one/cpu.max", "max 100000\n");
  write("cpu/pod/cpu.cfs_quota_us", "-1\n");
  write("cpu/pod/cpu.cfs_period_us", "100000\n");
  EXPECT_EQ(cores_by_quota(root_), UINT_MAX);
  write("unified/jobs/cpu.max", "250000 100000\n");
  EXPECT_EQ(cores_by_quota(root_), 3U);
  write("cpu/pod/cpu.cfs_quota_us", "200000\n");
  EXPECT_EQ(cores_by_quota(root_), 2U);
}

TEST_F(ControlGroups, TheFirstVersionIsRead) {
  write("proc/self/cgroup", "5:cpu:/elsewhere\n4:memory:/a/b\n0::/\n");
  write("proc/self/mountinfo",
        "32 31 0:29 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n"
        "35 31 0:32 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n");
  write("sys/fs/cgroup/memory/a/b/memory.limit_in_bytes", "9223372036854771712\n");
  write("sys/fs/cgroup/memory/a/b/memory.usage_in_bytes", "70\n");
  EXPECT_EQ(control_groups_leave(root_), UINT64_MAX);
  write("sys/fs/cgroup/memory/a/memory.limit_in_bytes", "1000\n");
  write("sys/fs/cgroup/memory/a/memory.usage_in_bytes", "300\n");
  write("sys/fs/cgroup/memory/a/memory.stat", "inactive_file 1\ntotal_inactive_file 50\n");
  EXPECT_EQ(control_groups_leave(root_), 750U);
}

// A container sees its own group at the top, under the name it has outside or under none.
TEST_F(ControlGroups, AContainersGroupIsTheTopOfWhatItSees) {
  group("sys/fs/cgroup", "5000", "max", 1000, 0);
  for (const char* seen : {"/docker/77", "/", "/../.."}) {
    write("proc/self/mountinfo", std::string("31 22 0:28 ") + seen + " /sys/fs/cgroup rw - cgroup2 cgroup rw\n");
    for (const char* group : {"/docker/77", "/", "/../../x"}) {
      write("proc/self/cgroup", std::string("0::") + group + "\n");
      EXPECT_EQ(control_groups_leave(root_), 4000U) << seen << " " << group;
    }
  }
}

TEST_F(ControlGroups, NoneIsNoLimit) { EXPECT_EQ(control_groups_leave(root_), UINT64_MAX); }

using MachineMemory = ControlGroups;

TEST_F(MachineMemory, IsWhatTheKernelSaysAndNoLimitWhereItSaysNothing) {
  EXPECT_EQ(machine_leaves(root_), UINT64_MAX);
  write("proc/meminfo", "MemTotal:  900 kB\nMemAvailable:  300 kB\n");
  EXPECT_EQ(machine_leaves(root_), 300U * 1024);
}

}  // namespace
}  // namespace faultline
