// An election within a group of nodes, which several steps hold.
#pragma once

#include <memory>

#include "nemesis/suite/stage/stage.hpp"

namespace faultline::suite {

struct Election {
  NodeName winner;
  std::set<NodeName> unseen;  // the last message of these nodes passed without their status
};

// Whether a node that should only vote asks for votes itself.
bool is_rival_request(Stage& stage, const Message& message);

// Only the group talks, until one of its nodes leads a new term. The test is missed if none does. The result is complete
// for the next step. At first only the favourite's requests arrive, if there is one.
std::shared_ptr<Election> hold_election(Stage& stage, const Nodes& group, const NodeName& favourite = {});

// Whether it asks for a vote or a pre-vote, or is not read.
bool may_ask_for_vote(const Message& message);

}  // namespace faultline::suite
