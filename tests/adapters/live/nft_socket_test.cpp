// Which failures to open the netfilter socket leave the work to `nft`, and which are errors.
#include "adapters/live/partition/nft_socket.hpp"

#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <cerrno>
#include <future>

#include "tests/support/failing_call.hpp"

namespace faultline::live {
namespace {

// Opens the socket on a new thread, whose calls of socket(2) fail with `error`. The filter ends with the thread.
Result<std::optional<NftSocket>> open_failing_with(unsigned error) {
  const auto open = [error] {
    EXPECT_EQ(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    EXPECT_TRUE(fail_system_call(SYS_socket, error));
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
