// The options of `run` and `doctor` that only a feature can carry out. A program without it refuses them, since it would
// otherwise ignore them. The feature of a target is among that target's facts.
#pragma once

#include <string_view>

namespace faultline::cli {

struct FeatureOptions {
  std::string_view feature;
  std::string_view options;  // separated by '|'
};

inline constexpr FeatureOptions feature_options[] = {
    {"stores", "system"},
    {"containers", "compose|nodes-of"},
    {"maelstrom", "maelstrom"},
    {"suite", "preset|messages|landmarks"},
    {"guest", "deterministic"},
    {"deployment",
     "endpoints|inventory|mark|cacert|cert|key|prefix|password-file|cluster|command|actions-file|via|with|dry-run|"
     "max-outage|quiet-for|expect-voters|repair|allow-quorum-loss|allow-no-effect"}};

}  // namespace faultline::cli
