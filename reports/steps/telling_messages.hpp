// Chooses the few arrows of a picture from all messages around a finding. Pure.
#pragma once

#include <faultline/account.hpp>

#include <string>
#include <vector>

namespace faultline::reports {

// The messages between two steps that have the same sender, receiver, kind and fate.
struct MessageGroup {
  std::size_t before_step = 0;  // an index into the account's steps
  const FindingAccount::Message* last = nullptr;
  std::size_t count = 0;
  std::string label = {};  // "RequestVote, term 4", or "12 appends"
};

// Returns the groups that tell most, in the order of their first arrivals. Messages that were held back, snapshots and
// votes come before appends, and heartbeats and their replies are left out. The groups point into the account.
std::vector<MessageGroup> telling_messages(const FindingAccount& account);

// Returns a line such as `1.2 s  n1 → n2 (lost)  {"type":"vote"}`.
std::string message_line(const FindingAccount::Message& message);

}  // namespace faultline::reports
