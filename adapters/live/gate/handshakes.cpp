#include "handshakes.hpp"

#include <algorithm>
#include <cctype>
#include <optional>

namespace faultline::live {
namespace {

constexpr std::string_view http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::size_t http2_header_bytes = 9, tls_header_bytes = 5;
constexpr unsigned http2_settings = 4, http2_ping = 6, http2_window_update = 8;  // RFC 9113, section 6
constexpr unsigned tls_change_cipher = 20, tls_handshake = 22, tls_data = 23;    // RFC 8446, section 5.1

unsigned number_at(std::string_view bytes, std::size_t at, std::size_t size) {
  unsigned number = 0;
  for (const char byte : bytes.substr(at, size)) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

// A server of HTTP/2 may send them before it has heard the preface.
bool starts_with_settings(std::string_view bytes) {
  constexpr std::size_t setting_bytes = 6;
  return bytes.size() >= http2_header_bytes && number_at(bytes, 0, 2) == 0 &&
         number_at(bytes, 2, 1) % setting_bytes == 0 && number_at(bytes, 3, 1) == http2_settings && bytes[4] == 0 &&
         number_at(bytes, 5, 4) == 0;
}

// Empty unless the whole head is there.
std::string_view http_head(std::string_view bytes) {
  const std::size_t end = bytes.find("\r\n\r\n");
  return end == std::string_view::npos ? std::string_view() : bytes.substr(0, end + 4);
}

bool head_has(std::string_view head, std::string_view lower_case) {
  const auto lower = [](unsigned char c) { return static_cast<char>(std::tolower(c)); };
  return !std::ranges::search(head, lower_case, {}, lower).empty();
}

}  // namespace

std::size_t Handshakes::read(bool forth, std::string_view bytes) {
  const bool is_first = ++side(forth).reads == 1;
  if (is_first) recognize(forth, bytes);
  if (protocol_ == Protocol::tls || protocol_ == Protocol::http2) return read_records(forth, bytes);
  if (protocol_ == Protocol::http1) return read_http1(forth, bytes);
  if (!is_first || !framer_) return 0;
  const FrameLook frame = framer_()->look(bytes);
  return frame.essential && !frame.lost_step ? std::min(frame.size, bytes.size()) : 0;
}

// The opener has the last word.
void Handshakes::recognize(bool forth, std::string_view bytes) {
  if (!forth) {
    if (protocol_ == Protocol::unknown && starts_with_settings(bytes)) protocol_ = Protocol::http2;
    return;
  }
  const bool is_client_hello = bytes.size() > tls_header_bytes && bytes.starts_with("\x16\x03") && bytes[5] == 1;
  if (is_client_hello) {
    protocol_ = Protocol::tls;
    offers_http2_ = bytes.find("\x02h2") != std::string_view::npos;
  } else if (bytes.starts_with(http2_preface)) {
    protocol_ = Protocol::http2;
    side(forth).body_left = http2_preface.size();
  } else if (bytes.starts_with("GET ") || bytes.starts_with("CONNECT ")) {
    protocol_ = Protocol::http1;
  } else {
    protocol_ = Protocol::other;
  }
}

// The records of TLS and the frames of HTTP/2 both have a header of fixed size, with their type and length.
std::size_t Handshakes::read_records(bool forth, std::string_view bytes) {
  Side& from = side(forth);
  const bool is_tls = protocol_ == Protocol::tls;
  const std::size_t header_bytes = is_tls ? tls_header_bytes : http2_header_bytes;
  std::optional<std::size_t> message_start;
  for (std::size_t at = 0; at < bytes.size();) {
    const std::size_t start = at;
    if (from.body_left == 0) {
      const std::string_view piece = bytes.substr(at, header_bytes - from.header.size());
      from.header += piece;
      at += piece.size();
      if (from.header.size() < header_bytes) break;
      const unsigned type = number_at(from.header, is_tls ? 0 : 3, 1);
      from.body_left = is_tls ? number_at(from.header, 3, 2) : number_at(from.header, 0, 3);
      from.passes = is_tls ? tls_record_passes(forth, type, from.body_left)
                           : type == http2_settings || type == http2_ping || type == http2_window_update;
      from.header.clear();
    }
    if (!from.passes && !message_start) message_start = start;
    const std::size_t taken = std::min(from.body_left, bytes.size() - at);
    from.body_left -= taken;
    at += taken;
  }
  return message_start.value_or(bytes.size());
}

// TLS 1.3 disguises most of its handshake as data, so only the order and the sizes of its records tell them apart.
bool Handshakes::tls_record_passes(bool forth, unsigned type, std::size_t size) {
  constexpr std::size_t overhead = 17;  // of an encrypted record: its real type and its tag
  Side& from = side(forth);
  if (type != tls_data) {
    // Up to TLS 1.2 the opener ends with a handshake record that follows its change of cipher, and is too short for a hello.
    constexpr std::size_t longest_finished = 96;
    if (forth && type == tls_handshake && size <= longest_finished) is_tls_established_ = true;
    return type == tls_handshake || type == tls_change_cipher;
  }
  const std::size_t content = size - std::min(size, overhead);
  if (forth && last_flight_read_ == 0) last_flight_read_ = from.reads;
  if (forth && from.reads > last_flight_read_) is_tls_established_ = true;
  if (!is_tls_established_) {
    constexpr std::size_t finished_sha256 = 36, finished_sha384 = 52;
    is_tls_established_ = forth && (content == finished_sha256 || content == finished_sha384);
    if (forth || last_flight_read_ == 0) return true;
  }
  // What a server sends before it was asked anything are its session tickets, and the settings of HTTP/2.
  constexpr std::size_t most_unasked_records = 4;
  if (!forth && !has_request_ && ++from.encrypted_records <= most_unasked_records) return true;
  if (!offers_http2_) return false;
  constexpr std::size_t longest_preface = 96;  // with the settings; no first call fits beside them
  from.encrypted_bytes += content;
  if (forth && from.encrypted_bytes <= longest_preface) return true;
  constexpr std::size_t window_update = http2_header_bytes + 4, ping = http2_header_bytes + 8;
  return content == http2_header_bytes || content == window_update || content == ping ||
         content == window_update + ping;
}

std::size_t Handshakes::read_http1(bool forth, std::string_view bytes) {
  constexpr std::size_t most_stream_requests = 1024;
  const std::size_t reads = side(forth).reads;
  const bool ends_response = !forth && bytes.ends_with("\r\n0\r\n\r\n");
  if (reads == 2 && (ends_response || bytes == "0\r\n\r\n")) stream_requests_.erase(first_request_);
  if (reads > 1) return 0;
  std::string_view head = http_head(bytes);
  if (head.empty() && bytes.ends_with("\n\n")) head = bytes;  // Go's net/rpc ends its lines so
  if (forth) {
    first_request_ = head;
    opens_stream_ = head.starts_with("CONNECT ") || head_has(head, "\nupgrade:") || stream_requests_.contains(head);
  } else if (!ends_response && head_has(head, "\ntransfer-encoding: chunked") &&
             stream_requests_.size() < most_stream_requests) {
    stream_requests_.insert(first_request_);
  }
  return opens_stream_ ? head.size() : 0;
}

}  // namespace faultline::live
