#include "unpack.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <limits>

#include "source.hpp"

namespace faultline {

namespace {

constexpr std::size_t packed_bytes = std::size_t{128} << 10;

}  // namespace

// What a method did with the packed bytes it was shown and the room it was given.
struct Unpacker::Step {
  std::size_t taken = 0;
  std::size_t given = 0;
  bool ended = false;    // a packed file is complete
  std::string_view why;  // not empty: damaged
};

struct Unpacker::Gzip {
  Gzip() {
    constexpr int gzip_window = 15 + 16;
    const int begun = ::inflateInit2(&zlib, gzip_window);
    FL_ASSERT(begun == Z_OK);
  }
  Gzip(const Gzip&) = delete;
  Gzip& operator=(const Gzip&) = delete;
  ~Gzip() { ::inflateEnd(&zlib); }

  Step step(std::string_view packed, char* into, std::size_t size) {
    constexpr std::size_t most = std::numeric_limits<uInt>::max();
    const std::size_t room = std::min(size, most);
    // zlib only reads it; its interface is older than const.
    zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    zlib.avail_in = static_cast<uInt>(std::min(packed.size(), most));
    zlib.next_out = reinterpret_cast<Bytef*>(into);
    zlib.avail_out = static_cast<uInt>(room);
    const uInt available = zlib.avail_in;
    const int state = ::inflate(&zlib, Z_NO_FLUSH);
    Step step{available - zlib.avail_in, room - zlib.avail_out, state == Z_STREAM_END, {}};
    if (step.ended) ::inflateReset(&zlib);
    if (state != Z_OK && state != Z_STREAM_END && state != Z_BUF_ERROR) {
      step.why = zlib.msg != nullptr ? zlib.msg : "the data is corrupt";
    }
    return step;
  }

  z_stream zlib{};
};

struct Unpacker::Zstd {
  Zstd() : stream(::ZSTD_createDStream()) { FL_ASSERT(stream != nullptr); }
  Zstd(const Zstd&) = delete;
  Zstd& operator=(const Zstd&) = delete;
  ~Zstd() { ::ZSTD_freeDStream(stream); }

  Step step(std::string_view packed, char* into, std::size_t size) {
    ZSTD_inBuffer in{packed.data(), packed.size(), 0};
    ZSTD_outBuffer out{into, size, 0};
    const std::size_t state = ::ZSTD_decompressStream(stream, &out, &in);
    if (::ZSTD_isError(state) != 0) return {in.pos, out.pos, false, ::ZSTD_getErrorName(state)};
    return {in.pos, out.pos, state == 0, {}};
  }

  ZSTD_DStream* stream;
};

std::optional<Packing> packing_of(std::string_view head) {
  if (head.starts_with("\x1f\x8b")) return Packing::gzip;
  if (head.starts_with("\x28\xb5\x2f\xfd")) return Packing::zstd;
  const bool skippable = head.size() >= 4 && (head[0] & 0xf0) == 0x50 && head.substr(1, 3) == "\x2a\x4d\x18";
  return skippable ? std::optional(Packing::zstd) : std::nullopt;
}

std::string_view to_string(Packing packing) { return packing == Packing::gzip ? "gzip" : "zstd"; }

Unpacker::Unpacker(Packing packing, std::string_view head)
    : packing_(packing), packed_(std::make_unique_for_overwrite<char[]>(packed_bytes)), end_(head.size()) {
  if (packing == Packing::gzip) {
    gzip_ = std::make_unique<Gzip>();
  } else {
    zstd_ = std::make_unique<Zstd>();
  }
  std::memcpy(packed_.get(), head.data(), head.size());
}

Unpacker::~Unpacker() = default;

Error Unpacker::cut(const ByteSource& source) const {
  return Error::bad_input(fmt::format("{}: error: expected the rest of a {} file, found its end: it is cut short",
                                      escape_controls(source.name()), to_string(packing_)),
                          "copy the file again, or record it again; a part of a history is not checked");
}

Error Unpacker::damaged(const ByteSource& source, std::string_view why) const {
  return Error::bad_input(fmt::format("{}: error: expected an intact {} file, found a damaged one: {}",
                                      escape_controls(source.name()), to_string(packing_), why),
                          "copy the file again, or record it again");
}

Result<std::size_t> Unpacker::read(ByteSource& source, char* into, std::size_t size) {
  for (;;) {
    if (begin_ == end_ && !source_ended_) {
      auto got = source.read(packed_.get(), packed_bytes);
      if (!got) return got.error();
      begin_ = 0;
      end_ = got.value();
      source_ended_ = end_ == 0;
    }
    if (whole_) {  // zeros may follow, which tapes and archives fill up with
      while (begin_ < end_ && packed_[begin_] == '\0') ++begin_;
      if (begin_ == end_ && source_ended_) return std::size_t{0};
      if (begin_ == end_) continue;
      whole_ = false;
    }
    const std::string_view packed(packed_.get() + begin_, end_ - begin_);
    const Step step = gzip_ ? gzip_->step(packed, into, size) : zstd_->step(packed, into, size);
    if (!step.why.empty()) return damaged(source, step.why);
    begin_ += step.taken;
    whole_ = step.ended;
    if (step.given > 0) return step.given;
    if (!whole_ && begin_ == end_ && source_ended_) return cut(source);
  }
}

}  // namespace faultline
