// ByteSource: the bytes of a file, of standard input or of memory, as they stand there. Private to history/.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <faultline/result.hpp>

namespace faultline {

// Owns what it opened. Not copyable.
class ByteSource {
 public:
  static Result<ByteSource> open(const std::string& path);  // "-" is standard input
  static ByteSource memory(std::string_view bytes, std::string_view name);
  ByteSource(ByteSource&& other) noexcept;
  ByteSource& operator=(ByteSource&&) = delete;
  ~ByteSource();

  // Up to `size` bytes into `into`; 0 at the end.
  Result<std::size_t> read(char* into, std::size_t size);
  [[nodiscard]] const std::string& name() const { return name_; }
  // How many bytes there will be, if that can be known; else 0.
  [[nodiscard]] std::uint64_t size_hint() const { return size_hint_; }

 private:
  ByteSource() = default;
  std::string name_;
  int fd_ = -1;
  bool owns_ = false;
  std::string_view memory_;
  std::uint64_t size_hint_ = 0;
};

}  // namespace faultline
