// Checks that the voters can connect to each other, by their own account.
//
// Followers that cannot connect to anyone still serve over the connections that the leader has opened, but they cannot
// elect its successor. A peer certificate that is not valid for client authentication has that effect, and so has a
// firewall between two followers. Unlike PeerCheck, this contacts only the client URLs that the run already uses.
#pragma once

#include "member_view.hpp"

namespace faultline::members {

// A voter that serves, and lacks a connection to other voters.
struct MissingLinks {
  NodeName member;
  std::vector<NodeName> peers;
  bool has_no_active_peer = false;
};

// Members need some seconds to reconnect after a restart or a partition, so a link counts only if it is missing in every
// sample. `await_next_sample` blocks between two samples, and returns false if there is to be no other.
std::vector<MissingLinks> find_missing_links(const MemberView& view, MemberSource& source,
                                             const std::function<bool()>& await_next_sample);

// Whether that member is no voter to spare: it has no active peer, or a member that has one cannot connect to it.
bool is_blamed(const NodeName& member, const std::vector<MissingLinks>& missing);

// "the metrics of m2 and m3 show no active peer"
std::string missing_links_text(const std::vector<MissingLinks>& missing);

}  // namespace faultline::members
