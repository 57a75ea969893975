// Which changes of version an etcd cluster is asked for.
#include <gtest/gtest.h>

#include "adapters/etcd/releases/upgrades.hpp"

namespace faultline::etcd {
namespace {

std::string refusal_of_step(Release from, Release to, Downgrades downgrades = Downgrades::allowed) {
  const auto checked = check_step(from, to, downgrades);
  return checked ? "" : checked.error().message;
}

TEST(Upgrades, MoveByOneMinorVersionAtMost) {
  EXPECT_EQ(refusal_of_step({4, 23}, {5, 0}), "");
  EXPECT_EQ(refusal_of_step({5, 30}, {5, 16}), "");
  EXPECT_EQ(refusal_of_step({}, {7, 4}), "");
  EXPECT_EQ(refusal_of_step({5, 30}, {7, 4}), "fault 'upgrade': etcd cannot skip a minor version, as from 3.5 to 3.7");
  EXPECT_EQ(refusal_of_step({7, 4}, {5, 30}), "fault 'upgrade': etcd cannot skip a minor version, as from 3.7 to 3.5");
}

TEST(Upgrades, LeadBackOnlyWhereThereIsAnApiAndTheDataIsDisposable) {
  EXPECT_EQ(refusal_of_step({7, 4}, {6, 17}), "");
  EXPECT_EQ(refusal_of_step({6, 17}, {5, 30}), "");
  EXPECT_NE(refusal_of_step({5, 30}, {4, 23}), "");
  EXPECT_NE(refusal_of_step({7, 4}, {6, 17}, Downgrades::forbidden), "");
}

TEST(Upgrades, AVersionWithoutAPathToItIsRefusedBeforehand) {
  const auto reaches = [](const std::vector<Release>& releases, std::size_t version) {
    return check_reachable(releases, version, Downgrades::allowed).ok();
  };
  EXPECT_TRUE(reaches({{5}, {7}, {6}}, 1));
  EXPECT_FALSE(reaches({{4}, {7}, {5}}, 1));
  EXPECT_TRUE(reaches({{5}, {4}, {5}}, 0));
  EXPECT_FALSE(reaches({{5}, {4}, {5}}, 1));
  EXPECT_FALSE(reaches({{5}, {4}}, 0)) << "it can go nowhere";
  EXPECT_TRUE(reaches({{}, {7}}, 1));
}

}  // namespace
}  // namespace faultline::etcd
