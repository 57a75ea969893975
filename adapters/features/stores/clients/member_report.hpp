// What the status of one server says about the members of its cluster. Plain data.
#pragma once

#include <faultline/system_event.hpp>

namespace faultline::members {

struct ListedMember {
  std::string id;
  std::string name = {};                    // empty if the list has none
  std::vector<std::string> addresses = {};  // for clients, as the list has them
  std::vector<std::string> peer_addresses = {};
  bool is_learner = false;
  std::optional<bool> has_started = {};  // if the list says so
  std::uint64_t number = 0;              // see MemberState::id
};

// What one server says about itself and its members.
struct MemberReport {
  NodeStatus status = {};
  std::string id = {}, release = {}, cluster = {};
  std::vector<ListedMember> members = {};
  bool knows_voters = false;
  std::string why_no_list = {};  // if asking for it has failed
  bool is_learner = false;       // It says so itself, and shows no list.
  std::int64_t database_bytes = 0;
};

}  // namespace faultline::members
