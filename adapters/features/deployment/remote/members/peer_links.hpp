// Which addresses and ports the members of a running cluster use among themselves. Pure.
#pragma once

#include <faultline/live/network.hpp>

#include "adapters/features/deployment/agent/wire/member_survey.hpp"

namespace faultline::live::remote {

struct SurveyedMember {
  Endpoint client;
  // Its peer addresses in the member list or the inventory. A host may be a name, or empty.
  std::vector<Endpoint> listed;
  agent::MemberSurvey survey;
  std::set<std::string> resolved = {};  // what its host resolves the listed names of all members to
};

struct PeerLinks {
  std::string address;              // to which its peers connect
  std::set<std::string> addresses;  // that one, and all from which it connects to them
  std::set<std::uint16_t> ports;    // never empty
};

// In the order of the members.
std::vector<PeerLinks> find_peer_links(const std::vector<SurveyedMember>& members);

}  // namespace faultline::live::remote
