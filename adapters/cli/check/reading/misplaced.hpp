// Unread fields that may hold the keys, arguments or results of operations, judged by their values.
#pragma once

#include <optional>

#include "file_fields.hpp"

namespace faultline::cli {

// The columns from which a reading takes these. What is empty stays as it was read.
struct Places {
  std::string argument = {}, result = {};
  std::vector<std::string> key = {};  // These are joined with the key that was read, if there is one.

  // As --fields takes them: "key=table+id".
  [[nodiscard]] std::vector<std::string> entries(const FileFields& unread) const;
  [[nodiscard]] Value key_of(const FileFields& unread, OperationIndex operation) const;
  // What a read returned, or what any other operation wrote.
  [[nodiscard]] Value value_of(const FileFields& unread, OperationIndex operation) const;
};

// Set if arguments or results are missing, and unread fields could hold them. It names the fields with which reads
// return written values, if there are such.
std::optional<Places> misplaced_values(const FileFields& unread);

// The keys of up to three fields that every operation has and whose values repeat, the shortest first.
std::vector<Places> possible_keys(const FileFields& unread);

}  // namespace faultline::cli
