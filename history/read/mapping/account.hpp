// Account: what a mapping left unused, and the remarks that say how a file was read. Private to history/.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "layout.hpp"

namespace faultline::mapped {

// Counts texts in bounded memory: beyond a thousand different ones, only the total grows.
class Counts {
 public:
  void add(const std::string& text);
  [[nodiscard]] std::uint64_t total() const { return total_; }
  [[nodiscard]] std::size_t distinct() const { return counts_.size(); }
  [[nodiscard]] std::vector<std::string> texts() const;
  // "a (7), b (2), others (3)": the most frequent texts, escaped.
  [[nodiscard]] std::string summary() const;

 private:
  std::map<std::string, std::uint64_t> counts_;
  std::uint64_t total_ = 0;
};

struct Account {
  Counts unused_fields;       // by path
  Counts skipped_operations;  // by name
  Counts absent_words;        // the statuses, errors and results that were read as a missing key
  // Reads whose status is false, where no entry says whether that is a failure or a missing key.
  std::uint64_t false_reads = 0;
  Counts dropped_answers;       // that were understood, and that no model checks
  Counts found_blanks;          // by flag: reads that found their key, and have no value
  bool fills_in_flags = false;  // see Layout
  StatedSuccesses successes;
  std::map<std::string, Role> implied;  // by path: nodes, versions and times to live that have no entry
};

// The remarks about a history that was read through these mappings, one for each of its files.
std::vector<Remark> remarks_on(const History& history, std::span<const Mapping> mappings, const Account& account);

// A remark of the kind "missing-key-errors" if reads are left out whose error says that the key does not exist, and the
// mapping does not say what that error means.
std::optional<Remark> missing_key_errors(const History& history, const Mapping& mapping);

}  // namespace faultline::mapped
