#include "attempts.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "history/base/fnv.hpp"

namespace faultline::campaign {

std::set<std::uint64_t> ResultsHeader::parts() const {
  if (!merged.empty()) return merged;
  // Its low half is zero, like the id that it stands for.
  return {id != 0 ? id : with_field(with_field(fnv_basis, began), shard) >> 44U << 32U};
}

Result<ResultsHeader> merged_header(std::span<const Attempts> shards) {
  ResultsHeader whole = shards.front().header;
  whole.shard.clear();
  for (const auto& [directory, header, records] : shards) {
    for (const Attempts& other : shards) {
      if (const std::string difference = header.build.difference_from(other.header.build); !difference.empty())
        return Error::bad_input(
            fmt::format("{} and {} have tested {}", directory, other.directory, escape_controls(difference)),
            "merge only shards of one build; give each shard the same files");
    }
    for (const auto part : {&Build::programs, &Build::sources, &Build::commit, &Build::simulator})
      whole.build.*part = std::max(whole.build.*part, header.build.*part);
    whole.began = std::min(whole.began, header.began);
    whole.merged.merge(header.parts());
  }
  whole.id = static_cast<std::uint32_t>(std::reduce(whole.merged.begin(), whole.merged.end()));
  return whole;
}

}  // namespace faultline::campaign
