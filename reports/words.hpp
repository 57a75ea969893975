// Words: how values, operations and amounts are spelled, the same in every format.
//
// What comes back here is plain text that cannot do harm on a terminal: controls, bad UTF-8 and bidirectional controls
// are spelled out and long values are cut. Each format escapes its own markup on top of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <faultline/history.hpp>
#include <faultline/verdict.hpp>

namespace faultline::reports {

inline constexpr std::size_t value_limit = 200;  // characters of a value that are shown

// Controls, bad UTF-8 and bidirectional controls spelled out. Unlike escape_controls it leaves backslashes alone, so
// that text which was escaped once stays as it is.
std::string harmless(std::string_view text);
// At most `limit` characters, with "… (N bytes)" when something was cut.
std::string cut(std::string_view text, std::size_t limit = value_limit);
// Text from outside that is no Value: node names, errors, file names.
std::string outside(std::string_view text, std::size_t limit = value_limit);
// A whole sentence, message or command line: longer, but bounded too.
std::string spoken(std::string_view text);
// A value as the checker's sentences write it: text quoted. A key: text bare.
std::string show(const Value& value, std::size_t limit = value_limit, std::size_t difference = 0);
std::string show_key(const Value& key, std::size_t limit = value_limit);

// An operation without argument whose result is what it saw, so that an absent result is worth showing.
bool only_observes(std::string_view f);
// "write 5", "read → 3", "cas 1→2", "read → ?".
std::string operation_text(const History& history, OperationIndex operation, bool with_key = false,
                           std::size_t limit = value_limit, std::size_t difference = 0);
// The same within a counterexample, whose long values are shown where they differ.
std::string operation_text(const History& history, const Anomaly& anomaly, OperationIndex operation,
                           std::size_t limit = value_limit);
// Who asked for it: "client 4", or the client's name.
std::string process_text(const History& history, OperationIndex operation);
// The node that answered, or was asked; empty if unknown.
std::string node_text(const History& history, OperationIndex operation);
// "line 17", as the checker's sentences cite it; "event 16" in a history without lines.
std::string event_text(const History& history, EventIndex event);
// ✓ ? –
std::string_view outcome_glyph(Outcome outcome);

// "1 operation", "2 operations".
std::string counted(std::uint64_t n, std::string_view singular, std::string_view plural = {});
// "18,204".
std::string grouped(std::uint64_t n);
// "1.8 GiB".
std::string bytes_text(std::uint64_t bytes);
// "0 %", "0.3 %", "41 %"; never rounds something to nothing or a part to the whole.
std::string percent(std::uint64_t part, std::uint64_t whole);
// For terminals without UTF-8.
std::string to_ascii(std::string_view text);
// The code point of one character of well-formed UTF-8.
std::uint32_t character_code(std::string_view character);
// Columns a text takes in a monospaced font.
std::size_t columns(std::string_view text);
// to - from, as far as it can be told in nanoseconds.
Duration elapsed(std::int64_t from, std::int64_t to);

// For pictures: so many characters at most, without the middle. REQUIRES: room >= 3.
std::string fitted(std::string_view text, std::size_t room);
// The class of an anomaly as it is; a detector of the simulator, like "I:RD", in words.
std::string class_text(std::string_view name);

}  // namespace faultline::reports
