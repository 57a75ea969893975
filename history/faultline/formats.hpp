// Reading histories: native JSONL, Jepsen's EDN, its log lines and tables, key-value logs, and records of
// whole operations.
//
// A file may be packed with gzip or zstd, be in UTF-16 with a byte-order mark, have any line ends, and the colour codes and
// blanks that terminals and web pages add. JSON events may also stand in one list, [{…},{…}] or {"history":[…]}, or be
// spread over lines.
//
// A reader takes a file in bounded chunks (memory is that of the History plus a chunk of some hundred kilobytes; one
// event may take up to 16 MiB) and stops at the first thing that is wrong. Its error reads `FILE:LINE:COLUMN: error:
// expected X, found Y`, then the line, then what to do; columns count bytes from 1. What only the whole file shows to be
// wrong is told without the column. Kind bad_input (exit 64) is a wrong file, environment (exit 3) a file that cannot be
// read. Nothing is skipped silently: whatever a reader ignores or rearranges comes back as a counted remark.
//
// What every reader does with an event, whatever its format (docs/checking/histories.md has examples):
//   - whoever invokes is a client. Numbers stay; names ("client-2", "1", :reader, 1.0) get numbers that no other client
//     has, in order of appearance, and travel as the extra field "process": see client_names.hpp. Process -1 and
//     `nemesis` are no clients, and neither is a name whose `info` ends nothing: their events become notes.
//   - the order of lines is the order of events, and `index`, where present, must grow and is then dropped: a History
//     numbers its events itself. Only if there is no index, every client event has a time and lines run backwards are
//     events put in the order of their times; what has the same time overlaps.
//   - times are nanoseconds, seconds with a fraction or dates, the same throughout.
//   - in EDN an index or time of -1 or nil is none, and events without :process share one that no other event has.
//   - values stay as written, on invocations of reads too; what counts is the checker's to decide. Two exceptions: [version
//     value], as Jepsen records etcd's registers, is unwrapped, and the `drain` of a queue becomes the dequeues it is.
//   - fields that nobody reads travel along and are named in a remark; if an operation's value or key seems to stand in one
//     of them, the file is refused until ReadOptions::fields says what is meant.
//   - nesting is limited to 512, so no Value from a file can exhaust a stack.
//
// The native format and what JSON has no word for
//   A line is {"index":N,"time":NS,"type":T,"process":P,"f":STR,["key":ANY,]"value":ANY,["error":ANY,]["node":ANY,]…}.
//   A number without '.', 'e' and 'E' is an integer, exact at any length; any other is a double. The rest:
//     keyword :a              {"$keyword":"a"}
//     tagged value #set […]   {"$tag":["set",[…]]}
//     map, not all keys text  {"$map":[[key,value],…]}
//     NaN, infinities         {"$real":"NaN"}, {"$real":"Inf"}, {"$real":"-Inf"}
//     text not valid UTF-8    {"$bytes":"68ff"}, in hexadecimal
//   Only an object of exactly such a shape is read so. A map that really has the key "$keyword" is written with
//   "$$keyword", one with "$$keyword" with "$$$keyword" (likewise $tag, $map, $real, $bytes); all other names, as
//   "$oid", stay as they are.
//
// Records: one operation with the times of its call and return, as JSON (an object to a line, or in a list) or as a row
// of a table with a header (CSV, TSV; such a table may also hold events). They may come in any order:
//   {"client":0,"call":100,"return":180,"op":"put","key":"x","value":"a","output":null}
//   Many usual names of columns are known, `fields` names others. Times are integers, seconds with a fraction or dates,
//   all of one kind; a return that is missing or null leaves the operation open; equal times overlap. A `status` says
//   ok, fail, info or timeout.
//
// In EDN, text that is not UTF-8 is #faultline/bytes "68ff", a keyword EDN cannot spell #faultline/keyword "a b", and a
// tag it cannot spell #faultline/tag ["a b" value].
//
// Threads: free functions without shared state.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/history.hpp>
#include <faultline/result.hpp>

namespace faultline {

enum class Format : std::uint8_t { auto_, jsonl, jepsen_edn, jepsen_log, jepsen_tsv, kv_log, records };
// As on the command line: "auto", "jsonl", "jepsen-edn", "jepsen-log", "jepsen-tsv", "kv-log", "records".
std::string_view to_string(Format format);
std::optional<Format> parse_format(std::string_view name);

// What decides the order of events.
enum class LineOrder : std::uint8_t {
  automatic,  // that of lines, unless they were evidently put together from several recorders
  lines,
  time
};

// A file's own name of a field: {"value", "arg"}. Fields are index, time, type, process, f, key, value, error and,
// where a line is a whole operation, call, return and result.
struct FieldName {
  std::string field;
  std::string name;
  friend bool operator==(const FieldName&, const FieldName&) = default;
};

struct ReadOptions {
  Format format = Format::auto_;  // auto_ decides by content, never by the file's name
  // Every client value is [key value] (cas: [key [from to]]); the key moves to Event::key. A completion without value
  // has the key of its invocation. An operation that names no key belongs to every key.
  bool independent = false;
  // Values of read and write are [version value], of cas [version [from to]], as Jepsen's etcd register records them:
  // see unwrap_versioned(). Applied after `independent`. Recognised
  // without this where every invocation's version is nil.
  bool versioned = false;
  // Asked every 256 KiB. Not empty: the reading ends with an error that says it, e.g. "time limit".
  std::function<std::string_view()> stop = {};
  LineOrder order = LineOrder::automatic;
  std::vector<FieldName> fields = {};
};

// Something a reader ignored or found worth saying, that is no error.
struct Remark {
  std::string
      kind;  // "other-loggers", "torn-line", "time-backwards", "retired-process", "pairs", …: stable, for programs
  std::uint64_t count = 0;  // how often; for "torn-line" its bytes
  std::string text;         // one sentence with the count, for people
  friend bool operator==(const Remark&, const Remark&) = default;
};

struct ReadResult {
  History history;
  Format format = Format::jsonl;  // never auto_
  std::string chosen;  // what was read how and why, one sentence: "read as jsonl: the first line is a JSON object"
  std::vector<Remark> remarks;  // in order of first appearance; they sum up history.warnings()
};

// "-" is standard input.
Result<ReadResult> read_history_file(const std::string& path, const ReadOptions& options = {});
// One history that several clients or machines recorded, each in a file of its own: put together by time. A name means the
// same client in every file, a number one of its own file ("0 in b.jsonl" where two files have it). Lines are those of the
// client's file. REQUIRES: at least one path.
Result<ReadResult> read_history_files(std::span<const std::string> paths, const ReadOptions& options = {});
// From memory; `name` stands for the file in messages.
Result<ReadResult> read_history(std::string_view bytes, const ReadOptions& options = {},
                                std::string_view name = "history");

// The whole history in the native format.
std::string to_jsonl(const History& history);

// One event as one line of the native format, newline included.
std::string native_line(EventIndex index, const Event& event);

// An event whose value is [version value], as one that carries `value` and the extra field "version" (left out if nil).
// A null value stays. The error is bad_input: "expected [version value], found 7". Only read, write and cas are
// versioned; others stay.
Result<Event> unwrap_versioned(Event event);

// One value as JSON (escaped as above) and as EDN, on one line; and back.
std::string to_json(const Value& value);
std::string to_edn(const Value& value);
Result<Value> parse_json(std::string_view text);  // UTF-8, or UTF-16 with a byte-order mark
Result<Value> parse_edn(std::string_view text);

}  // namespace faultline
