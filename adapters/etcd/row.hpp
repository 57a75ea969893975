// etcd as a system under test.
#pragma once

#include <faultline/live/target_row.hpp>

namespace faultline::etcd {

// Each node has an empty data directory. Variables of the harness's environment that etcd or Go's HTTP client would read (ETCD_*,
// proxies) do not reach the daemons; fsync stays on.
std::unique_ptr<live::Target> make_etcd_target(live::TargetOptions options);
// See revision_violations().
std::vector<SystemEvent> check_revisions(const History& history, std::string_view reads);
// See TargetRow. A bug matches only if one of the versions lacks its fix.
live::MatchedBug match_known_bug(const live::Symptom& symptom, std::string_view versions);

// Of the workloads that can be said in etcd's JSON gateway.
inline constexpr std::string_view gateway_models =
    "register|cas-register|kv|set|mutex|fencing|lease|txn|bank-total|mvcc";

// As etcd 3.4 to 3.7 log them.
inline constexpr live::LogCounter log_counters[] = {
    {"snapshots sent", "daemon.log", R"(sent out successfully|"msg":"sent database snapshot",)"},
    {"compactions interrupted", "daemon.log", "resume scheduled compaction"}};

inline constexpr live::TargetRow row{.facts = {.name = "etcd",
                                               .program = "etcd",
                                               .package = "etcd-server",
                                               .is_optional = false,
                                               .reads = "linearizable|serializable",
                                               .models = gateway_models,
                                               .changes_members = true,
                                               .variables = "ETCDCTL_",
                                               .password_variable = "ETCDCTL_PASSWORD"},
                                     .start = make_etcd_target,
                                     .check_replies = check_revisions,
                                     .counters = log_counters,
                                     .match_known_bug = match_known_bug,
                                     .wall_clock_note = "times neither Raft nor leases in etcd"};

}  // namespace faultline::etcd
