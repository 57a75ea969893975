// ColumnGuess: completes the mapping of a table or of JSON records from the names of their fields. Private to history/.
//
// Tools name fields in many ways ("start_ms", "Invocation", "clientId"); a list of such names knows them whatever their
// capitals and separators. A name that may mean two things ("type", "response") counts only for what no other field
// is. A guess is only ever an entry of the mapping, and never replaces one that the user gave.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "read/bytes/complaint.hpp"
#include "read/mapping/mapping.hpp"
#include "read/mapping/row.hpp"

namespace faultline::mapped {

class ColumnGuess {
 public:
  // REQUIRES: the mapping outlives the guess.
  explicit ColumnGuess(Mapping& mapping) : mapping_(mapping) {}

  // Guesses the fields of a table of events, or of records of which `sample` holds the first as maps. The complaint (at
  // offset 0) names the fields found and the --fields that would help.
  std::optional<Complaint> of_events(std::vector<std::string> names);
  std::optional<Complaint> of_records(std::vector<std::string> names, std::span<const Value> sample);
  // Adds entries for the fields that this record is the first to have, such as a rare error.
  void extend(Members record);

  // Nanoseconds that a number of a time counts, if the names of the columns tell: start_ms.
  [[nodiscard]] std::optional<std::int64_t> unit() const { return unit_; }

 private:
  enum class Place : std::uint8_t { top, input, output };

  std::optional<Complaint> resolve_given();
  std::optional<Complaint> guess_columns(bool of_events);
  std::optional<Complaint> find_unit();
  [[nodiscard]] std::optional<Complaint> missing() const;
  [[nodiscard]] std::string nested_column(std::span<const Value> sample, Role role) const;
  [[nodiscard]] bool wraps_arguments(std::span<const Value> sample, const std::string& column) const;
  void open_input(std::span<const Value> sample);
  void open_output(std::span<const Value> sample);
  void guess_field(Place place, const Value& name, const Value& value);
  void guess_flag(const std::string& path, const std::string& word);
  void add(Role role, const std::string& path, std::string_view operation = {});
  [[nodiscard]] bool is_claimed(std::string_view path) const;

  Mapping& mapping_;
  std::vector<std::string> columns_;
  std::string input_;  // These two name the fields whose members are mapped one by one, if there are such.
  std::string output_;
  bool has_map_arguments_ = false;
  bool has_pairs_ = false;  // A cas is given as [from to], so a field named "to" is something else.
  std::array<std::set<std::string, std::less<>>, 3> guessed_;  // The names that were considered, by Place.
  std::optional<std::int64_t> unit_;
};

// In nanoseconds: 1000 for "latency_us".
std::optional<std::int64_t> unit_in_name(std::string_view name);
// How many of the names tell what they hold.
std::size_t count_known_columns(std::span<const std::string> names, const Mapping& given);
// Do the names describe whole operations, by when one was called and what was done?
bool describes_operations(std::span<const std::string> names, const Mapping& given);

}  // namespace faultline::mapped
