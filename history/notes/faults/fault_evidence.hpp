// The counters by which each kind of fault shows that it had an effect. A world reports them when the fault starts or
// stops. Pure; not installed.
#pragma once

#include <span>
#include <string_view>

namespace faultline {

struct Evidence {
  std::string_view counter;  // "dropped_packets"
  std::string_view text;     // "packets dropped"
};

// `kind` is spelled as in the notes of a history. The result is empty for a fault of another harness.
std::span<const Evidence> evidence_of(std::string_view kind);

}  // namespace faultline
