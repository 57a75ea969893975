// FastEdn reads the plain events of an EDN file several times faster than EdnParser. Private to history/.
//
// It takes a client's event that has a line of its own, with the usual fields in any order and extras behind them. It
// leaves all else, and anything that the recorder objects to, to the general reader. So what it accepts is a subset and
// means the same; tests compare both on mutated files.
#pragma once

#include "read/json/jsonl_fast.hpp"

namespace faultline {

class FastEdn {
 public:
  // `bytes`: of the file; 0: not known.
  FastEdn(Recorder& recorder, std::uint64_t bytes) : recorder_(recorder), values_(bytes), extras_(bytes) {}

  // Records events for as long as it can, each with the line break in front of it. `line` is the number of the line in
  // which the window begins. REQUIRES: ChunkReader::padding readable zero bytes after the window.
  FastJsonl::Taken take(std::string_view window, std::uint64_t line);

 private:
  // Each returns the position behind what it has read, or null.
  const char* event(const char* at, std::uint32_t line);
  const char* function(const char* at, FunctionId& id) const;
  const char* value(const char* at, Value& value);
  const char* extras(const char* at, std::uint32_t& id);

  Recorder& recorder_;
  TextCache<Value, 4096, 40> values_;
  TextCache<std::uint32_t, 256, 240> extras_;
};

}  // namespace faultline
