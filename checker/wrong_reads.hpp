// Wrong reads: every answer that contradicts the writes and the right answers before it.
//
// A verdict proves one violation for each key. To tell two bugs on one key apart, a report needs the others too. This
// analysis finds them in O(n log n) for registers, kv stores, append lists and sets. It is exact for registers with
// unique values; elsewhere it may overlook a wrong read. It decides no verdict, and a report shows only what
// explain_wrong_read() has proved. A `cas` counts as a read of the value that it expected. Pure.
#pragma once

#include <optional>
#include <vector>

#include <faultline/checker.hpp>

namespace faultline {

struct WrongRead {
  enum class Effect : std::uint8_t { missed_write, failed_write, never_written, future_read, applied_twice };

  OperationIndex read = none;
  Effect effect = Effect::missed_write;
  std::vector<OperationIndex> evidence = {};  // with these, the read probably has no legal order

  // The other fields describe a missed write.
  OperationIndex missed = none;         // of the writes that it missed, the first that was acknowledged or read
  EventIndex known = none;              // that acknowledgement or read
  OperationIndex newest_missed = none;  // the last of those writes
  // A missed write that began after the returned value was acknowledged, and was acknowledged before the read began.
  OperationIndex acknowledged = none;
  EventIndex last_shown = none;  // the invocation of the last read that shows a missed write; none if no read does
  std::uint32_t version = none;  // see ReadSource
  // The returned write was still unacknowledged when the missed one became known, so a retry may have applied it again.
  bool may_be_reapplied = false;
};

// Where the answer of a read, right or wrong, came from.
struct ReadSource {
  OperationIndex read = none;
  // Reads of one key have the same version if they returned the same write, apart from what was appended or added to
  // it. It is none if that write is not known.
  std::uint32_t version = none;
  OperationIndex newest_write = none;  // the latest write that a right read certainly shows
};

// Both lists are in order of completion. A read of a set or list is listed for each element that it is the first to miss.
struct ReadAnalysis {
  std::vector<WrongRead> wrong;
  std::vector<ReadSource> sources;
};

// Whether the verdict is one of linearizability, with a model that this analysis knows.
bool can_analyse_reads(const Verdict& verdict);

// Keys that do not fit into the limits of `options` are left out. So are valid keys, unless the history has notes.
// REQUIRES: can_analyse_reads(verdict), and the verdict was reached on this history with these options.
ReadAnalysis analyse_reads(const History& history, const Verdict& verdict, const CheckOptions& options);

// A counterexample that ends with this read and that the verifier has confirmed; nullopt if none was found within the
// limits. REQUIRES: `analysis` is the result of analyse_reads() for the same arguments.
std::optional<Anomaly> explain_wrong_read(const History& history, const Verdict& verdict, const CheckOptions& options,
                                          const ReadAnalysis& analysis, const WrongRead& wrong);

}  // namespace faultline
