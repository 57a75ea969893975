#include <nghttp2/nghttp2.h>

#include <set>

#include "grpc.hpp"

namespace faultline::wire::formats {
namespace {

constexpr std::string_view http2_preface = NGHTTP2_CLIENT_MAGIC;

[[noreturn]] void invalid_http2() { unreadable("a frame is not valid HTTP/2"); }

// Only the client's headers are inflated. The server's add nothing: a call has failed if it ends without a reply.
class RequestHeaders {
 public:
  RequestHeaders() {
    constexpr std::size_t largest_table = 65536;
    if (nghttp2_hd_inflate_new(&inflater_) != 0) unreadable("there is no memory for the headers of HTTP/2");
    nghttp2_hd_inflate_change_table_size(inflater_, largest_table);
  }
  ~RequestHeaders() { nghttp2_hd_inflate_del(inflater_); }
  RequestHeaders(const RequestHeaders&) = delete;
  RequestHeaders& operator=(const RequestHeaders&) = delete;

  // Returns the path, without its first slash, with the last fragment of a block.
  std::optional<std::string> add(std::string_view fragment, bool is_last) {
    while (true) {
      nghttp2_nv header{};
      int flags = 0;
      const auto* const bytes = reinterpret_cast<const std::uint8_t*>(fragment.data());
      const auto used = nghttp2_hd_inflate_hd2(inflater_, &header, &flags, bytes, fragment.size(), is_last ? 1 : 0);
      if (used < 0) invalid_http2();
      fragment.remove_prefix(used);
      const bool has_header = (flags & NGHTTP2_HD_INFLATE_EMIT) != 0;
      if (has_header && path_.empty() && header.valuelen > 0 && view(header.name, header.namelen) == ":path")
        path_ = text_of_bytes(view(header.value, header.valuelen).substr(1, 1024));
      if ((flags & NGHTTP2_HD_INFLATE_FINAL) != 0) break;
      if (!has_header && fragment.empty()) return std::nullopt;
    }
    nghttp2_hd_inflate_end_headers(inflater_);
    return std::exchange(path_, {});
  }

 private:
  static std::string_view view(const std::uint8_t* bytes, std::size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
  }

  nghttp2_hd_inflater* inflater_ = nullptr;
  std::string path_;
};

class Http2Reader final : public Reader {
 public:
  explicit Http2Reader(const ProtoSchema& schema) : schema_(schema) {}
  [[nodiscard]] std::string_view format() const override { return format_; }

 private:
  static constexpr std::size_t header_size = 9, most_abandoned_calls = 4096;

  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    if (forth && !has_preface_) {
      const Match match = match_start(bytes, http2_preface);
      if (match == Match::no) invalid_http2();
      has_preface_ = match == Match::yes;
      return has_preface_ ? http2_preface.size() : 0;
    }
    if (bytes.size() < header_size) return 0;
    Cursor header(bytes);
    const std::size_t size = header.big_endian(3);
    const std::uint8_t type = header.byte(), flags = header.byte();
    const std::uint64_t stream = header.big_endian(4) & 0x7fffffffU;
    const bool has_content = type == NGHTTP2_DATA || type == NGHTTP2_HEADERS;
    std::string_view content = bytes.substr(header_size, size);
    if (has_content && (flags & NGHTTP2_FLAG_PADDED) != 0 && !content.empty()) {
      const std::size_t padding = Cursor(content).byte();
      if (padding >= size) invalid_http2();
      content = content.substr(1, size - 1 - padding);
    }
    // Some receivers act on a message before the rest of its frame has arrived.
    if (type == NGHTTP2_DATA)
      add_data(forth, stream, content.substr(std::exchange(passed_[forth], content.size())), decoded);
    if (header.left() < size) return 0;
    passed_[forth] = 0;
    if (forth && (type == NGHTTP2_HEADERS || type == NGHTTP2_CONTINUATION)) {
      Cursor fragment(content);
      if (type == NGHTTP2_HEADERS && (flags & NGHTTP2_FLAG_PRIORITY) != 0) fragment.take(5);
      if (auto path = headers_.add(fragment.rest(), (flags & NGHTTP2_FLAG_END_HEADERS) != 0))
        begin_call(stream, std::move(*path));
    }
    const bool is_reset = type == NGHTTP2_RST_STREAM;
    if (is_reset || (has_content && (flags & NGHTTP2_FLAG_END_STREAM) != 0)) end_side(forth, stream, is_reset, decoded);
    return header_size + size;
  }

  void begin_call(std::uint64_t stream, std::string name) {
    format_ = RatisCalls::has_method(name) ? "Ratis" : "gRPC";
    calls_.try_emplace(stream, schema_, ratis_, stream, std::move(name));
    check_open_calls(calls_.size());
  }

  void add_data(bool forth, std::uint64_t stream, std::string_view bytes, Decoded& decoded) {
    if (bytes.empty()) return;
    const auto call = calls_.find(stream);
    if (call == calls_.end()) return note_problem(decoded, "a gRPC message belongs to no open call");
    buffered_ -= call->second.buffered();
    call->second.add(forth, bytes, decoded);
    buffered_ += call->second.buffered();
    if (buffered_ > 2 * largest_message) unreadable("the incomplete gRPC messages of a connection exceed 32 MiB");
  }

  // After a reset, the other side may still have a message on its way, or may never send another frame.
  void end_side(bool forth, std::uint64_t stream, bool is_reset, Decoded& decoded) {
    const auto call = calls_.find(stream);
    if (call == calls_.end()) return;
    buffered_ -= call->second.buffered();
    call->second.end(forth, decoded);
    buffered_ += call->second.buffered();
    if (call->second.has_ended(!forth)) return forget(stream);
    if (is_reset || !forth) abandoned_.insert(stream);
    if (abandoned_.size() > most_abandoned_calls) forget(*abandoned_.begin());
  }

  void forget(std::uint64_t stream) {
    buffered_ -= calls_.extract(stream).mapped().buffered();
    abandoned_.erase(stream);
    ratis_.forget(stream);
  }

  const ProtoSchema& schema_;
  std::string_view format_;
  RatisCalls ratis_;
  bool has_preface_ = false;
  RequestHeaders headers_;
  Directions<std::size_t> passed_;  // the bytes of an incomplete DATA frame that its call already has
  std::map<std::uint64_t, GrpcCall> calls_;
  std::set<std::uint64_t> abandoned_;
  std::size_t buffered_ = 0;
};

}  // namespace

Match match_http2(std::string_view bytes) {
  using namespace std::string_view_literals;
  return std::max(match_start(bytes, http2_preface), match_start(bytes, "\0\0?\4\0\0\0\0\0"sv));
}

std::unique_ptr<Reader> new_grpc_reader(const ProtoSchema& schema) { return std::make_unique<Http2Reader>(schema); }

}  // namespace faultline::wire::formats
