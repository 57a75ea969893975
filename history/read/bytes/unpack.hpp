// Unpacker: a gzip or zstd file as a stream of what was packed into it. Private to history/.
//
// Holds one buffer of packed bytes and the window of the method (at most 128 MiB, for zstd; else some hundred
// kilobytes), so a file that unpacks to terabytes costs time, not memory. Several packed files one after the other are
// one. What is damaged or cut short is an error: a native history that a killed run left is plain text.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <faultline/result.hpp>

namespace faultline {

class ByteSource;

enum class Packing { gzip, zstd };
// By the first four bytes.
std::optional<Packing> packing_of(std::string_view head);
std::string_view to_string(Packing packing);

class Unpacker {
 public:
  // `head`: what has been read of the source already.
  Unpacker(Packing packing, std::string_view head);
  ~Unpacker();
  Unpacker(const Unpacker&) = delete;
  Unpacker& operator=(const Unpacker&) = delete;

  // Up to `size` bytes into `into`; 0 at the end.
  Result<std::size_t> read(ByteSource& source, char* into, std::size_t size);

 private:
  struct Step;
  struct Gzip;
  struct Zstd;

  Error cut(const ByteSource& source) const;
  Error damaged(const ByteSource& source, std::string_view why) const;

  Packing packing_;
  std::unique_ptr<Gzip> gzip_;  // one of the two
  std::unique_ptr<Zstd> zstd_;
  std::unique_ptr<char[]> packed_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  bool source_ended_ = false;
  bool whole_ = false;  // all that was begun has ended
};

}  // namespace faultline
