// Compares the members of a healed cluster: their revisions, the keys under a prefix, HashKV, and their lists of members. Private to adapters/etcd.
//
// Keys and hashes are taken at one revision, so other clients may go on writing. Every request only reads, and one member is
// asked at a time. Thread rules: blocks; any thread that has entered the client network.
#pragma once

#include <set>

#include <faultline/etcd/access.hpp>
#include <faultline/live/status_probe.hpp>

namespace faultline::etcd {

struct ComparedMember {
  std::string name;
  Gateway gateway;
  bool is_learner = false;  // it serves only serializable reads, so only its keys are compared
};

// The part of ReplicaReport::left_out for a member whose release no other member has.
inline constexpr const char* hashkv_across_releases = "HashKV across releases";

// A member that does not answer, or refuses HashKV, is left out of that part, and the summary says so.
// `removed` has the ids of members that are known to have left. `moment` begins the sentence of a difference.
live::ReplicaReport compare_members(const std::vector<ComparedMember>& members, const std::string& prefix,
                                    bool with_hashkv, const std::function<bool()>& is_stopping,
                                    const std::set<std::uint64_t>& removed = {},
                                    const std::string& moment = "At the end of the run");

}  // namespace faultline::etcd
