// A probe fails across a partition that is in force, crosses one that is not, and is no effect by itself.
#include <gtest/gtest.h>

#include "support.hpp"

namespace faultline::live {
namespace {

void expect_the_probe_to_tell(NetworkKind kind) {
  const test::Folder folder;
  const auto network = make_network({.nodes = {"n1", "n2", "n3"}, .run_id = fresh_run_id(), .kind = kind}).value();
  ASSERT_TRUE(network->set_up().ok());
  const Grudge cut{{"n1", {"n2"}}, {"n2", {"n1"}}};
  ASSERT_TRUE(network->apply(cut).ok());
  const auto probed = network->probe_cut(cut);
  ASSERT_TRUE(probed.ok()) << probed.error().to_string();
  EXPECT_EQ(probed.value(), 2);
  for (const auto& [counter, count] : network->counters()) EXPECT_EQ(count, 0) << counter;

  // On a busy machine a probe may be late.
  std::string leak;
  ASSERT_TRUE(test::eventually([&] {
    const auto crossed = network->probe_cut({{"n1", {"n2", "n3"}}});
    if (!crossed) leak = crossed.error().message;
    return !crossed;
  }));
  EXPECT_NE(leak.find("a probe crossed the partition: n3->n1"), std::string::npos) << leak;
  EXPECT_EQ(leak.find("n2->n1"), std::string::npos) << leak;
  ASSERT_TRUE(network->apply({}).ok());
  EXPECT_TRUE(network->probe(test::patience).ok());
}

TEST(CutProbe, TellsACutLinkFromAnOpenOneInNamespaces) {
  FL_SKIP_UNLESS(namespaces_work());
  expect_the_probe_to_tell(NetworkKind::namespaces);
}

TEST(CutProbe, TellsACutLinkFromAnOpenOneInTheProxy) { expect_the_probe_to_tell(NetworkKind::proxy); }

}  // namespace
}  // namespace faultline::live
