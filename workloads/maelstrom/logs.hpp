// The generators of the workloads `log` and `kafka`. docs/checking/logs.md has their operations. Pure; not installed.
//
// The generator keeps the position of each consumer, so that clients need no state: a poll is invoked as
// [["poll", {key: first offset}]]. The completion of an `assign` may have the extra field `committed-offsets`, a map
// of the offsets at which to begin.
#pragma once

#include <faultline/generator.hpp>
#include <faultline/history.hpp>

namespace faultline {

inline constexpr const char* rewind_field = "seek-to-beginning?";
inline constexpr const char* committed_offsets_field = "committed-offsets";
// The keys of probes count from here, in logs and in transactions. It fits a 32-bit column.
inline constexpr std::int64_t first_probe_number = 2'000'000'000;

struct LogOptions {
  std::size_t keys = 10;
  std::int64_t sends_per_key = 200, keys_per_poll = 1;
};

Generator producers_and_consumers(Rng rng, const LogOptions& options);
// Sends a last message to each key, and polls from the beginning until that arrives. This tells a lost message from a late one.
Generator drain_logs(const History& history);
// Maelstrom's final polls: every worker polls every key from the beginning, and nothing more is sent.
Generator poll_logs_on_each_worker(const History& history);
// Whether the key is one of those that probes and bursts of writes use. Their sends are not in the history.
bool is_unrecorded_log(const Value& key);

Invocation send_to_log(Value key, Value message);
Invocation poll_logs(Value offsets);
// Returns the only step of a send or a poll: ["send", key, message] or ["poll", offsets].
inline std::span<const Value> log_step(const Value& value) { return value.as_list()[0].as_list(); }
// Whether this is a list of [offset, message], whose offsets leave room for a next one.
bool are_log_records(const Value& records);

}  // namespace faultline
