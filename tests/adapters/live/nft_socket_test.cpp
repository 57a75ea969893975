// Which failures to open the netfilter socket leave the work to `nft`, and which are errors.
#include "adapters/live/network/packets/nft_socket.hpp"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <future>

namespace faultline::live {
namespace {

// Opens the socket on a new thread, whose calls of socket(2) fail with `error`. The filter ends with the thread.
Result<std::optional<NftSocket>> open_failing_with(unsigned error) {
  const auto open = [error] {
    std::array<sock_filter, 4> rules{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                                      {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, SYS_socket},
                                      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
                                      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error}}};
    const sock_fprog program{rules.size(), rules.data()};
    EXPECT_EQ(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    EXPECT_EQ(::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program), 0);
    return NftSocket::open("", "table");
  };
  return std::async(std::launch::async, open).get();
}

TEST(NftSocket, IsAbsentWhereTheSystemLacksTheProtocol) {
  const auto opened = open_failing_with(EPROTONOSUPPORT);
  ASSERT_TRUE(opened.ok()) << opened.error().to_string();
  EXPECT_FALSE(opened.value().has_value());
}

TEST(NftSocket, ReportsEveryOtherFailureToOpen) {
  const auto opened = open_failing_with(EMFILE);
  ASSERT_FALSE(opened.ok());
  EXPECT_NE(opened.error().to_string().find("Too many open files"), std::string::npos);
}

}  // namespace
}  // namespace faultline::live
