// Doubts: what a file may have meant otherwise than it is read. Private to history/.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fields.hpp"
#include "read/bytes/complaint.hpp"
#include "read/mapping/mapping.hpp"
#include "read/rewriting/rewritten.hpp"

namespace faultline {

// Remembers the names of extra fields that clients' events carry and nobody reads.
class UnreadFields {
 public:
  void look_at(const Value& extra);
  // The same for extras that live as long as the history: their names are known by where they are.
  void look_at_lasting(const Value& extra);
  [[nodiscard]] const std::vector<std::string>& names() const { return unread_; }

 private:
  void look_at_name(std::string_view name);

  std::vector<std::string> unread_;
  std::vector<const char*> looked_at_;
};

// A key, value or time that stands in a field which nobody reads, so that operations seem to have none.
struct Expected {
  bool keys = true;    // in a field of their own
  bool values = true;  // no event has a field of that name at all
  bool times = true;   // if lines are in order, nobody knows it by anything else
};
std::optional<Doubt> misplaced_field(const History& history, const mapped::Mapping& mapping,
                                     const std::vector<std::string>& unread, Expected expected);

// Reads that all return maps, one member of which holds what was written as a plain value. `mapping` is the one that the
// history was read with.
std::optional<Doubt> wrapped_results(const History& history, const mapped::Mapping& mapping);

// Operations without a key whose arguments are all maps that seem to hold one, even those of reads.
std::optional<Doubt> keys_in_values(const History& history, const mapped::Mapping& mapping);

// A cas of [key from to] among values that are [key value], and the mapping that reads such a history.
bool is_flat_cas(std::string_view f, const Value& value);
inline constexpr std::string_view flat_cas_mapping = "key=value.0,value=value.1,cas.expected=value.1,cas.value=value.2";
std::optional<Doubt> find_flat_cas(const History& history, const mapped::Mapping& mapping);

// Two keys that differ in their type alone, as 1 and "1"; a sentence.
std::optional<std::string> twin_keys(const History& history);

}  // namespace faultline
