// Names of fields: what a file calls them, what it may have meant, and which ones nobody reads. Private to history/.
#pragma once

#include <cstdint>
#include <string_view>

namespace faultline {

// The fields of an event, in the order of `field_names`.
enum class Field : std::uint8_t { index, time, type, process, f, key, value, extra };
Field standard_field(std::string_view name);

// Which field a name of a file's own looks like: "client" like process, "ret" like result; empty if like none.
std::string_view looks_like(std::string_view name);

// Whether the extra field is one that this product or Jepsen writes.
bool is_usual_extra(std::string_view name);

}  // namespace faultline
