// Unread fields that may hold the keys, arguments or results of operations, judged by their contents.
#pragma once

#include <set>
#include <vector>

#include "file_fields.hpp"

namespace faultline::cli {

// Where a reading takes these from. An empty path leaves them as they were read.
struct Places {
  std::string key = {}, argument = {}, result = {};

  [[nodiscard]] bool moves_values() const { return !argument.empty() || !result.empty(); }
};

// The operation as it would be read with these places.
Operation operation_with(const FileFields& unread, const Places& places, OperationIndex operation);

// If no read returns a value that was written: the fields with which reads do. Otherwise no places.
Places places_of_values(const FileFields& unread);

// In a history without keys: the fields that every operation has, and whose values repeat.
std::vector<std::string> possible_keys(const FileFields& unread, const Places& places = {});

// Keys of several fields, such as table+id: up to two such fields beside the key that was read, or else two or three.
std::vector<std::string> possible_joined_keys(const FileFields& unread);

// The key of the operation by a path from one of these two lists.
Value key_at(const FileFields& unread, const std::string& path, OperationIndex operation);

// If operations of one name all lack an argument that they need: their unread fields, and those of reads without results.
std::set<std::string> possible_arguments(const FileFields& unread);

}  // namespace faultline::cli
