// Recognises the rows of history/notes/raft/raft_situations.hpp, for one message at one node. Pure.
#pragma once

#include <bitset>

#include "history/notes/raft/raft_situations.hpp"
#include "node_model.hpp"

namespace faultline::raft_check {

using SituationSet = std::bitset<raft_situations.size()>;  // by row

// What the messages themselves do not tell of their receiver.
struct Circumstances {
  bool is_sending = false;  // It has sent as a leader just now. A leader may also step down without a word.
  bool has_waiting_client = false;
};

// A situation is left out unless it follows from the model's bounds.
SituationSet situations_of(const ModelMessage& message, const NodeModel& receiver, Circumstances circumstances);
// Those of them that are wrong if the receiver has taken a snapshot since its last status.
SituationSet situations_to_confirm_by_status(const ModelMessage& message, const NodeModel& receiver);

}  // namespace faultline::raft_check
