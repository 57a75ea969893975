// What a user can say about a system's messages: the table [messages] of a description. Pure.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::wire {

// The keys that name fields, in the order of wire::Field, and then those that name the types of requests.
inline constexpr auto name_keys = std::to_array<std::string_view>(
    {"term", "last-index", "last-term", "granted", "previous-index", "previous-term", "entries", "commit", "success",
     "match", "entry-term", "is-pre-vote", "snapshot-index", "group", "pre-vote", "vote", "snapshot", "append"});

// By key. One that is missing stands for the usual names.
using Names = std::map<std::string, std::vector<std::string>, std::less<>>;

struct MessageSettings {
  Names names = {};
  std::vector<std::string> protos = {}, decoder = {};  // relative to the description
  std::vector<std::string> skipped_rules = {};
  bool is_read = true;
};

}  // namespace faultline::wire
