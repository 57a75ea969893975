// JSON on a connection: values one after the other, or each behind its length, and the calls of JSON-RPC among them.
#pragma once

#include <map>

#include "reader.hpp"

namespace faultline::wire::formats {

// Raises Unreadable unless the text is one JSON value within the limits.
Value json_value(std::string_view text);

// Finds the end of an object or a list that arrives in pieces.
class JsonScanner {
 public:
  // Takes a piece as Reader::step() does. The value is null if the piece is incomplete, or only separates two values.
  struct Piece {
    std::size_t size = 0;
    Value value = {};
  };
  Piece next(std::string_view bytes);

 private:
  std::size_t scanned_ = 0, depth_ = 0;
  bool is_in_string_ = false;
};

// Pairs the requests and replies of JSON-RPC 1.0 and 2.0. Any other value is a one-way message without a name.
class JsonCalls {
 public:
  WireMessage message_of(bool forth, const Value& value);

 private:
  struct Call {
    std::uint64_t number = 0;
    std::string name;
    bool is_ambiguous = false;
  };
  Directions<std::map<std::uint64_t, Call>> open_;  // by the hash of their id
  std::uint64_t calls_ = 0;
};

Match match_json(std::string_view bytes);
Match match_json_frames(std::string_view bytes);
std::unique_ptr<Reader> new_json_reader();
std::unique_ptr<Reader> new_json_frames_reader();
// It leaves JSON-RPC to its caller.
std::unique_ptr<Reader> new_json_body_reader();

}  // namespace faultline::wire::formats
