// Recorder: the rules that hold for every format, between a format's parser and the History. Private to history/.
//
// A parser hands over what it found as a RawEvent; the recorder checks index, time and key discipline, numbers clients
// that have names, unwraps [key value] and [version value], appends, and counts what deserves a remark. Rules that need
// to know the whole history (the order of several logs, drains, operations without a key) come at the end, in finish(),
// and only if something in the file asks for them.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/formats.hpp>

#include "fields.hpp"
#include "moments.hpp"
#include "read/bytes/complaint.hpp"
#include "read/mapping/inferences.hpp"
#include "read/mapping/mapper.hpp"
#include "read/rewriting/rewritten.hpp"

namespace faultline {

// One event as found. The offsets count from the start of the text that complaints are located in.
struct RawEvent {
  Event event;  // `line` set; key null if there was none
  std::optional<std::int64_t> index;
  Value time;                        // as written; null: event.time holds
  Value process_name;                // of a process that is no integer; null: event.process holds
  Value fields;                      // all fields as a map, where a mapping reads them
  mapped::Mapper* mapper = nullptr;  // that of the event's file; set by the recorder
  bool unnamed = false;              // names no process
  bool has_f = true;                 // names an f
  bool has_value = true;             // names a value, be it null
  bool may_be_error = false;         // the value is the error if the event is a client's
  std::size_t at = 0;                // where the event begins
  std::size_t at_time = 0;
  std::size_t at_process = 0;
  std::size_t at_f = 0;
  std::size_t at_key = 0;
  std::size_t at_value = 0;
  std::size_t at_index = 0;

  // A name other than `nemesis` is a client's, unless its event is an info.
  [[nodiscard]] bool may_be_of_nemesis() const {
    if (process_name.is_null()) return event.process == nemesis_process;
    return event.type == EventType::info || process_name == Value::keyword("nemesis") ||
           process_name == Value("nemesis");
  }
};

class Clients;
class DrainSteps;
class UnreadFields;

class Recorder {
 public:
  // `mapping` is made of options.fields.
  Recorder(const ReadOptions& options, mapped::Mapping mapping, InferenceFilter filter = {});
  ~Recorder();
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // The events that follow come from another file of the same history. Several files are ordered by time.
  void next_file(std::string_view name);

  // Appends, or says what is wrong.
  std::optional<Complaint> add(RawEvent raw);

  // The same for a client's event in the shape of a row, if no rule is broken, nothing deserves a remark and no option
  // rewrites values. False, with nothing changed, if add() has to look at it. `index` < 0: none.
  bool add_row(History::Row& row, std::int64_t index, bool names_value);
  [[nodiscard]] bool takes_rows() const { return takes_rows_; }

  // The mapping that the user gave.
  [[nodiscard]] const mapped::Mapping& mapping() const { return mapping_; }
  // Makes add() read the events of the current file through this mapping.
  void map_events(mapped::Mapping mapping);
  [[nodiscard]] bool maps_events() const { return event_mapper_ != nullptr; }
  [[nodiscard]] mapped::Mapper* event_mapper() { return event_mapper_; }
  // A mapper for the records of the current file. It lives as long as the recorder, which reports what it did.
  mapped::Mapper& map_records() { return mappers_.emplace_back(mapping_, account_); }
  void note_rounding(Duration most) { rounding_ = std::max(rounding_, most); }  // see mapped::Layout

  // Counts an occurrence; the text of the first one is kept.
  void remark(std::string_view kind, std::string_view text, std::uint64_t count = 1);
  // A remark that is made once and tells its count itself.
  void remark_total(std::string_view kind, std::string text, std::uint64_t count);
  [[nodiscard]] History& history() { return history_; }
  // An event was refused that might fit if events were ordered by their times.
  [[nodiscard]] bool suspects_order() const { return suspects_order_; }
  // The end: the history, and the remarks it gave rise to. The error names `file`.
  Result<ReadResult> finish(std::string_view file);
  // REQUIRES: finish() has succeeded.
  [[nodiscard]] mapped::Layout layout() const;

 private:
  struct Counted {
    std::string kind;
    std::string text;  // of the first
    std::uint64_t count = 0;
    bool told = false;  // the text tells the count
  };

  std::optional<Complaint> check_index(const RawEvent& raw);
  std::optional<Complaint> check_key(const RawEvent& raw);
  std::optional<Complaint> unwrap(RawEvent& raw);
  std::optional<Complaint> read_time(RawEvent& raw);
  void check_time(const Event& event);
  std::optional<Complaint> name_function(RawEvent& raw) const;
  void look_for_pairs(const Value& value, bool has_key, std::string_view f);
  std::variant<bool, Complaint> apply_mapping(RawEvent& raw);
  std::optional<Complaint> record(RawEvent raw);
  [[nodiscard]] bool may_infer(Inference inference) const { return !filter_ || filter_(inference); }
  std::optional<Complaint> infer_invocation(const RawEvent& raw);
  [[nodiscard]] bool is_chore(const Event& event) const;
  std::optional<Complaint> append(Event event, std::size_t at);

  // The steps of finish().
  Result<void> record_waiting(std::string_view file);
  Result<void> settle_order(std::string_view file);
  Result<void> sort_by_time(std::string_view file);
  Result<void> settle_values(std::string_view file);
  Result<void> refuse_unmatched_paths(std::string_view file);
  Result<void> refuse_invoked_chores(std::string_view file) const;
  void settle_remarks();
  void take(Rewritten rewritten, std::string_view kind);

  ReadOptions options_;
  mapped::Mapping mapping_;
  InferenceFilter filter_;
  std::uint32_t first_without_invocation_ = 0;  // the line, if transactions are recorded by their completions alone
  // The first line of each f that a client has as info without an invocation.
  std::map<std::string, std::uint32_t> chores_;
  Duration rounding_ = {};
  mapped::Account account_;
  std::deque<mapped::Mapper> mappers_;  // one for each file that is not read by the standard names
  mapped::Mapper* event_mapper_ = nullptr;
  std::set<Process> skipping_;  // clients whose current operation the mapping skips
  std::optional<Error> misplaced_;
  History history_;
  std::vector<Counted> remarks_;
  bool takes_rows_;
  std::unique_ptr<Clients> clients_;
  std::unique_ptr<DrainSteps> drains_;
  std::unique_ptr<UnreadFields> unread_;
  std::uint32_t last_extra_ = 0;               // id of the extras that unread_ saw last
  bool plain_ = true;                          // nothing so far that makes a row mean something else
  Process largest_process_ = nemesis_process;  // of rows

  struct Waiting {
    RawEvent raw;
    std::size_t file = 0;
  };
  std::vector<Waiting> waiting_;    // for the end, if events are to be ordered by time whatever lines say
  std::vector<std::string> files_;  // if there are several

  std::int64_t last_index_ = -1;
  std::uint32_t last_index_line_ = 0;
  bool renumbered_ = false;
  bool suspects_order_ = false;

  Moments moments_;
  bool moments_begun_ = false;
  bool plain_times_ = true;  // integers, as rows have them
  Instant last_time_ = no_time;
  Instant earliest_{};                  // below zero if dates come before the first one of the file
  Instant last_client_time_ = no_time;  // of events that were no rows
  std::uint32_t backwards_line_ = 0;    // where time first ran backwards; and how often
  std::uint64_t backwards_ = 0;
  std::uint32_t client_backwards_ = 0;     // the same among clients: the line
  std::uint32_t client_without_time_ = 0;  // the line of the first

  std::uint32_t line_with_key_ = 0;  // first client event with a key, and first without
  std::uint32_t line_without_key_ = 0;
  bool names_value_ = false;             // some event does, be it null
  std::uint32_t line_of_every_key_ = 0;  // with `independent`: of the first operation without a key
  bool only_pairs_ = true;               // every client value so far is null or a pair
  bool pair_seen_ = false;               // of an f that does not take pairs anyway
};

}  // namespace faultline
