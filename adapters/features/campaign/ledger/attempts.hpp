// Attempts: what the directory of a campaign, hunt or suite records, and all that its result is made from. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "build.hpp"
#include "record.hpp"

namespace faultline::campaign {

// The first line of results.jsonl.
struct ResultsHeader {
  std::string plan, shard, began;  // Matrix::hash; "2/4" or empty; "2026-11-20 02:14:06 UTC"
  Build build = {};
  std::uint32_t id = 0;                 // random, to tell apart nights that begin in one second; 0 in earlier versions
  std::set<std::uint64_t> merged = {};  // of a merge: the parts() of its shards

  // One number for each directory in which runs were made. A copy or a merge of such a directory keeps its number.
  [[nodiscard]] std::set<std::uint64_t> parts() const;
};

void list_fields(auto& io, ResultsHeader& header) {
  io("plan", header.plan);
  io("shard", header.shard);
  io("began", header.began);
  list_fields(io, header.build);
  io.if_set("id", header.id);
  io.if_set("merged", header.merged);
}

struct Attempts {
  std::string directory;  // for messages
  ResultsHeader header;
  std::vector<Record> records = {};  // in any order. A run may have several.
};

// The header of their merge. Bad input: they have tested different builds.
Result<ResultsHeader> merged_header(std::span<const Attempts> shards);

}  // namespace faultline::campaign
