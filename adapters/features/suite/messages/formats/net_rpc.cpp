// In net/rpc, each message is two gob values: a header with the method and the number of the call, and the body.
#include "gob.hpp"

namespace faultline::wire::formats {
namespace {

class GobReader final : public Reader {
 public:
  explicit GobReader(bool is_tunnel) { sides_.forth.is_in_head = sides_.back.is_in_head = is_tunnel; }
  [[nodiscard]] std::string_view format() const override { return format_; }

 private:
  struct Side {
    bool is_in_head = false, is_line_empty = true;
    std::size_t head_size = 0;
    GobStream stream;
    std::optional<WireMessage> header;
  };

  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    Side& side = sides_[forth];
    if (side.is_in_head) return skip_head(side, bytes.front());
    GobStream::Piece piece = side.stream.next(bytes);
    if (!piece.value) return piece.size;
    if (side.header) {
      if (!side.header->is_error) side.header->body = *piece.value;
      decoded.messages.push_back(std::move(*side.header));
      side.header.reset();
      return piece.size;
    }
    side.header = header_of(piece.type_name, *piece.value);
    if (format_.empty()) format_ = side.header ? "net/rpc" : "gob";
    if (!side.header) decoded.messages.push_back({.name = std::move(piece.type_name), .body = *piece.value});
    return piece.size;
  }

  // Go ends these lines without a carriage return, which a parser of HTTP refuses.
  static std::size_t skip_head(Side& side, char byte) {
    if (++side.head_size > 4096) unreadable("a CONNECT request or its response does not end");
    if (byte == '\n' && side.is_line_empty) side.is_in_head = false;
    if (byte != '\r') side.is_line_empty = byte == '\n';
    return 1;
  }

  static std::optional<WireMessage> header_of(std::string_view type_name, const Value& value) {
    const bool is_reply = type_name == "Response";
    if (!is_reply && type_name != "Request") return std::nullopt;
    const Value& method = value.get("ServiceMethod");
    const Value& sequence = value.get("Seq");
    if (!method.is_string() || !sequence.is_integer() || value.as_map().size() != (is_reply ? 3 : 2))
      return std::nullopt;
    return WireMessage{.role = is_reply ? Role::reply : Role::request,
                       .call = static_cast<std::uint64_t>(sequence.as_integer()) + 1,
                       .name = std::string(method.as_text()),
                       .is_error = is_reply && value.get("Error") != Value("")};
  }

  Directions<Side> sides_;
  std::string_view format_;
};

}  // namespace

std::unique_ptr<Reader> new_gob_reader() { return std::make_unique<GobReader>(false); }
std::unique_ptr<Reader> new_gob_tunnel_reader() { return std::make_unique<GobReader>(true); }

}  // namespace faultline::wire::formats
