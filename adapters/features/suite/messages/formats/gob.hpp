// Go's encoding/gob, and net/rpc on top of it. The package comment of encoding/gob describes the format.
#pragma once

#include <map>

#include "reader.hpp"

namespace faultline::wire::formats {

// One direction of a connection, with the types that it has defined so far.
class GobStream {
 public:
  // Takes a piece as Reader::step() does. There is no value if the piece is incomplete, or only defines a type.
  struct Piece {
    std::size_t size = 0;
    std::optional<Value> value = {};
    std::string type_name = {};
  };
  Piece next(std::string_view bytes);

  struct Type {
    enum class Form : std::uint8_t { array = 1, slice, structure, map, opaque };
    struct Field {
      Value name = "";
      std::int64_t type = 0;
      bool operator==(const Field&) const = default;
    };
    Form form = Form::opaque;
    std::string name;
    std::int64_t key = 0, element = 0;
    std::vector<Field> fields;
    bool operator==(const Type&) const = default;
  };

 private:
  class Parser;
  std::map<std::int64_t, Type> types_;
  std::size_t definitions_ = 0;    // types and their fields
  std::size_t awaited_frame_ = 0;  // the offset of the frame that the last attempt lacked
};

Match match_gob(std::string_view bytes);
// Reads net/rpc if the first value is its header, and otherwise one-way messages.
std::unique_ptr<Reader> new_gob_reader();
// The same behind the CONNECT request of rpc.DialHTTP, and its response.
std::unique_ptr<Reader> new_gob_tunnel_reader();

}  // namespace faultline::wire::formats
