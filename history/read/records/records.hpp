// Records: operations that are recorded whole, with the times of their call and return, as a history of events. Private
// to history/.
//
// They come in any order and are held until the last one is known; then their events go through the Recorder in order
// of time. At equal times invocations come first, so that the operations overlap: the file does not say which was
// earlier. A client whose operations overlap becomes several.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "read/recording/moments.hpp"
#include "read/recording/recorder.hpp"
#include "record_columns.hpp"

namespace faultline {

struct Record {
  enum class End : std::uint8_t { unsaid, ok, fail, info };

  Value client;
  Value call;  // times as written
  Value returned;
  Value duration;      // instead of `returned`
  std::string_view f;  // of Records::function()
  Value key;
  Value value;   // what was asked
  Value result;  // what was answered
  Value error;
  Value extra;         // a map, or null
  Value result_extra;  // the same, for the completion
  End end = End::unsaid;
  bool answered = false;  // `result` is told apart from `value`
  bool has_value = true;  // the file has a field for `value`
  std::uint32_t line = 0;
};

// What the first object of a JSON text names; nothing if it is none.
struct JsonNames {
  std::vector<std::string> names;
  std::vector<Value> objects;
  bool invokes = false;  // it is an event: its type is "invoke"
};
JsonNames first_json_names(std::string_view head);

class Records {
 public:
  // One text for all that are the same, in spelling().
  std::string_view function(std::string_view name);
  // Without the colon of a keyword, and in lower case unless it is in camel case: "PUT" is "put".
  static std::string spelling(std::string_view name);
  // Whether it asks for a value and has no argument.
  static bool reads(std::string_view f) { return f == "read" || f == "get"; }

  void add(Record record) { records_.push_back(std::move(record)); }
  // Adds the record that the mapper makes of these fields, unless it skips that operation.
  std::optional<Complaint> add(mapped::Mapper& mapper, mapped::Members fields, std::uint32_t line);

  struct Refused {
    Complaint complaint;
    std::uint32_t line = 0;
  };
  // REQUIRES: all records are there. `unit`: see ColumnGuess.
  std::optional<Refused> write_to(Recorder& recorder, std::optional<std::int64_t> unit);

 private:
  struct Span {
    std::int64_t call = 0;
    std::int64_t returned = 0;  // never_returned if it did not
    Process process = 0;
    Process continues = nemesis_process;  // the same client's process before an indeterminate operation, if any
  };
  struct Step {
    std::int64_t time = 0;
    std::uint32_t order = 0;  // invocations first
  };

  std::optional<Refused> read_times(std::optional<std::int64_t> unit, Recorder& recorder);
  std::optional<Refused> read_times(Moments moments);
  [[nodiscard]] Duration rounding(std::optional<std::int64_t> unit) const;  // see mapped::Layout
  std::optional<Refused> add_durations(std::optional<std::int64_t> unit, const mapped::Mapping& given);
  void settle_results(Recorder& recorder);
  void settle_ends();
  void number_clients(Recorder& recorder);
  [[nodiscard]] std::vector<Step> steps() const;
  [[nodiscard]] std::uint64_t count_ties(const std::vector<Step>& in_order) const;
  [[nodiscard]] RawEvent invocation(std::uint32_t record) const;
  [[nodiscard]] RawEvent completion(std::uint32_t record) const;
  [[nodiscard]] Instant instant(std::int64_t time) const;

  std::vector<Record> records_;
  std::vector<Span> spans_;                                    // of the same records
  std::map<std::string, std::string, std::less<>> functions_;  // by their spelling in the file
  std::int64_t zero_ = 0;                                      // the time at which a run began that is not told, and
  std::int64_t scale_ = 1;                                     // the nanoseconds that one of a time's numbers is
  std::optional<std::int64_t> duration_unit_;
  bool without_zone_ = false;
  bool as_written_ = false;  // see Moments
};

}  // namespace faultline
