// What a RunningTarget has seen of a cluster that somebody else runs. Plain data.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <faultline/time.hpp>

namespace faultline::live {

struct MemberState {
  enum class Contact : std::uint8_t { no_endpoint, silent, serves };

  std::uint64_t id = 0;
  std::string name, urls = {};
  bool is_learner = false;
  bool has_started = true;  // a member is listed from the moment at which it is added
  Contact contact = Contact::no_endpoint;
  // These are known only through an endpoint.
  bool leads = false;
  std::string release = {};
  std::int64_t database_bytes = 0;

  [[nodiscard]] bool votes() const { return has_started && !is_learner; }
};

struct ClusterState {
  std::uint64_t id = 0;
  std::vector<MemberState> members = {};
  // By node: what keeps Faultline from a member that may well be serving, such as a refused certificate, with the remedy.
  std::map<std::string, std::string> obstacles = {};

  [[nodiscard]] std::size_t voters() const {
    return static_cast<std::size_t>(std::ranges::count_if(members, &MemberState::votes));
  }
};

// The result of reading back the keys that were written once.
struct WriteAudit {
  std::size_t acknowledged = 0, lost = 0;
  std::chrono::steady_clock::time_point first_lost = {}, last_lost = {};  // when they were acknowledged
  std::vector<std::string> examples = {};
  bool is_rollback = false;     // the lost ones were the last before an interruption of service
  bool is_lower_bound = false;  // the loss reaches back to keys that had been read and removed before
  std::string why_unread = {};  // empty if a member answered
};

}  // namespace faultline::live
