// Events of any format, read through a mapping. Private to history/.
//
// An event is mapped in two steps. Its time and client come first, because events may have to be sorted. The rest comes
// once its invocation is known, because a completion need not repeat the operation's name and key.
#pragma once

#include <optional>

#include "read/mapping/mapper.hpp"
#include "recorder.hpp"

namespace faultline::mapped {

// The mapping with the standard name for each field of an event that it leaves open.
Mapping with_event_defaults(Mapping mapping);

// The fields of an event of Jepsen's logs and tables, under their standard names.
Value fields_of(const RawEvent& raw);

// Sets the index, the time, the process and a provisional type from raw.fields.
std::optional<Complaint> map_envelope(Mapper& mapper, RawEvent& raw);

// Sets the rest. False if the mapping skips the operation. REQUIRES: the event's process is one of `history`.
std::variant<bool, Complaint> map_content(Mapper& mapper, RawEvent& raw, const History& history);

// A remedy for an event whose type is none of the four.
std::string type_advice(const Mapping& mapping, const Value& type);
// A remedy for an event that lacks the `missing` fields: a mapping to start from, made of its other fields.
std::string starting_advice(const Mapping& mapping, Members others, std::span<const std::string_view> missing);

}  // namespace faultline::mapped
