// What a reader may conclude about a file beyond what the file says. Not installed.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include <faultline/history.hpp>

namespace faultline {

enum class Inference : std::uint8_t {
  versions,         // Values are [version value].
  keys,             // Values are [key value].
  drains,           // A drain is several dequeues.
  invocations,      // Transactions are recorded by their completions alone.
  misplaced_field,  // Keys or values are in a field that is not read, so the file is refused.
  wrapped_results,  // Results are members of a map, so the file is refused.
  // A program that reads a file through the library has no filter, and gets these two as they were recorded.
  keys_in_values,  // Each value is a map that holds the key, so the file is refused.
  final_reads,     // An operation such as final-read is a read.
  // A report of etcd has keys-only ranges, and leaves out an IsCreate that is false. Up to 0.6.0 both went unread.
  etcd_details,
  answers,  // A cas that answers false was refused, and a contains may answer 1 or 0. This too needs a filter.
  register_invocations,  // Reads and writes are recorded by their completions alone. This too needs a filter.
};

// Whether an inference suits the model that will check the history. A reader asks only if the file has evidence for it.
using InferenceFilter = std::function<bool(Inference)>;

// The extra field of an invocation that the file does not have. Such an event says nothing about real time.
inline constexpr std::string_view inferred_invocation = "file:inferred";

inline bool lacks_invocations(const History& history) {
  return history.operation_count() > 0 && !history.extra(history.invoked(0)).get(inferred_invocation).is_null();
}

}  // namespace faultline
