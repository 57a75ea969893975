// The stretches of a history in which clients asked for something and got no answer. Pure; linear in the history.
//
// A wait runs from the first request after an answer to the next answer. Two things are no wait:
//
//   client 1  |-- write ------------------------------|    One request hangs, but the cluster serves: a write
//   client 2        |-- write --|                          that was sent later has succeeded.
//
//   client 1              |-- write ------------------|    The others are free to ask and do not, as at the
//   client 2  |-- write --|                                end of a run. Nothing is known of that time.
//
// Neither is the time in which final or addressed reads ask only a node that is down, after another node has answered.
#pragma once

#include <span>
#include <vector>

#include <faultline/history.hpp>

namespace faultline::reports {

// The operations that have times, by what they ask of a cluster. Those that also succeed on a node that serves nothing,
// such as the poll of a watch, are in neither list.
struct Requests {
  std::vector<OperationIndex> reads, writes;
};
Requests requests_in(const History& history);

struct RequestWait {
  Instant from{};
  Duration lasted{};
  bool is_cut_short = false;  // the clients stopped asking before they got an answer

  [[nodiscard]] Instant end() const { return from + lasted; }
};

inline constexpr Duration shortest_outage = std::chrono::milliseconds(500);
// Clients that send nothing for this long are not waiting for the cluster.
inline constexpr Duration longest_silence = std::chrono::seconds(2);

struct RequestWaits {
  // Those that lasted for half a second, and twenty times as long as is usual between two answers. In order of time.
  std::vector<RequestWait> unusual;
  RequestWait longest;
  std::vector<RequestWait> others = {};  // the remaining ones of half a second
};
// A wait above `limit` is unusual in any case. REQUIRES: `requests` are in order, and from Requests.
RequestWaits waits_of(const History& history, std::span<const OperationIndex> requests,
                      Duration limit = Duration::max());

// Clients that all hang in reads send no write, and the reverse. So a time in which no request at all was answered is a
// wait for both kinds, and joins the parts into which it had split a wait.
struct WaitsByKind {
  RequestWaits of_reads, of_writes;
};
WaitsByKind waits_by_kind(const History& history, const Requests& requests);

// It saturates, since a file may have any times.
Duration between(Instant from, Instant to);

}  // namespace faultline::reports
