#include "adapters/live/disk/torn_files.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

namespace faultline::live::disk {
namespace {

class TornFile : public testing::Test {
 protected:
  void SetUp() override {
    std::ofstream(file) << "half a rec";
    torn.watch(file);
  }
  void TearDown() override { std::filesystem::remove(file); }
  void read() const { std::ifstream(file).get(); }

  const std::filesystem::path file = testing::TempDir() + "faultline-torn-" + std::to_string(::getpid());
  TornFiles torn;
};

TEST_F(TornFile, CountsOnceWhenItIsRead) {
  EXPECT_EQ(torn.take_reads(), 0U);
  read();
  EXPECT_EQ(torn.take_reads(), 1U);
  read();
  EXPECT_EQ(torn.take_reads(), 0U);
}

TEST_F(TornFile, DoesNotCountIfItIsRewrittenBeforeItIsRead) {
  std::ofstream(file) << "a whole record";
  read();
  EXPECT_EQ(torn.take_reads(), 0U);
}

}  // namespace
}  // namespace faultline::live::disk
