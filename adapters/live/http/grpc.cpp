#include "grpc.hpp"

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include <charconv>

#include "history/base/hex.hpp"

namespace faultline::http {
namespace {

constexpr std::size_t frame_header_bytes = 5;  // of a message: whether it is compressed, and its length

std::string_view text_at(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

class Http2Channel final : public GrpcChannel {
 public:
  Http2Channel(boost::asio::any_io_executor executor, Server server, std::size_t message_bytes_max, LocalEnd from)
      : executor_(std::move(executor)),
        server_(std::move(server)),
        message_bytes_max_(message_bytes_max),
        from_(std::move(from)) {
    server_.speaks_http2 = true;
  }
  ~Http2Channel() override { hang_up(); }
  Http2Channel(const Http2Channel&) = delete;
  Http2Channel& operator=(const Http2Channel&) = delete;

  void begin(std::string method, Metadata metadata) override {
    const bool is_reusable = session_ && call_.is_closed &&
                             nghttp2_session_check_request_allowed(session_.get()) != 0 &&
                             !connection_->is_closed_by_peer();
    if (!is_reusable) hang_up();
    received_.clear();
    call_ = {.headers = {{":method", "POST"},
                         {":scheme", server_.tls ? "https" : "http"},
                         {":path", std::move(method)},
                         {":authority", host_header(server_)},
                         {"content-type", "application/grpc"},
                         {"te", "trailers"}}};
    call_.headers.insert(call_.headers.end(), metadata.begin(), metadata.end());
  }

  bool send(std::string_view message) override {
    call_.outgoing += '\0';
    for (const unsigned shift : {24U, 16U, 8U, 0U}) call_.outgoing += static_cast<char>(message.size() >> shift);
    call_.outgoing += message;
    return true;
  }

  void end_requests() override { call_.has_all_requests = true; }

  void hang_up() override {
    if (connection_) connection_->abandon();
    connection_.reset();
    session_.reset();
  }

  void abandon() override {
    is_abandoned_ = true;
    if (connection_) connection_->abandon();
  }

  boost::asio::awaitable<std::optional<Exchange>> advance(Deadline until, Deadline deadline) override {
    std::optional<Exchange> failure;
    if (!connection_) {
      connection_ = std::make_shared<Connection>(executor_, server_, message_bytes_max_, from_);
      if (is_abandoned_) connection_->abandon();
      failure = co_await Connection::connect(connection_, deadline);
      if (!failure) open_session();
    }
    std::string bytes = failure ? "" : bytes_to_send();
    if (!bytes.empty()) failure = co_await Connection::write(connection_, std::exchange(bytes, {}), deadline);
    if (!failure) failure = co_await Connection::read_some(connection_, bytes, until);
    if (!failure) failure = digest(bytes);
    if (failure && failure->end != Exchange::End::replied) hang_up();
    co_return failure;
  }

 private:
  struct Call {
    Metadata headers;
    std::int32_t id = 0;  // of its stream; 0: not submitted
    std::string outgoing = {}, incoming = {};
    bool has_all_requests = false, is_closed = false;
    std::optional<unsigned> status = {};
    std::string message = {}, problem = {};
  };
  using Session = std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)>;

  static Http2Channel& of(void* self) { return *static_cast<Http2Channel*>(self); }

  void open_session() {
    nghttp2_session_callbacks* callbacks = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc();
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_size,
                      const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* self) {
          of(self).on_header(text_at(name, name_size), text_at(value, value_size));
          return 0;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t size, void* self) {
          of(self).call_.incoming += text_at(data, size);
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        callbacks, [](nghttp2_session*, std::int32_t, std::uint32_t code, void* self) {
          Call& call = of(self).call_;
          call.is_closed = true;
          if (call.problem.empty())
            call.problem = fmt::format("the stream ended without a status ({})", nghttp2_http2_strerror(code));
          return 0;
        });
    nghttp2_session* session = nullptr;
    const int failed = nghttp2_session_client_new(&session, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    if (failed != 0) throw std::bad_alloc();
    session_.reset(session);
    const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, &no_push, 1);
  }

  void on_header(std::string_view name, std::string_view value) {
    unsigned code = 0;
    if (name == "grpc-status" && std::from_chars(value.begin(), value.end(), code).ec == std::errc())
      call_.status = code;
    if (name == "grpc-message") call_.message = percent_decoded(value);
    if (name == ":status" && value != "200") call_.problem = fmt::format("HTTP {} instead of a gRPC reply", value);
  }

  void submit() {
    std::vector<nghttp2_nv> headers;
    headers.reserve(call_.headers.size());
    for (auto& [name, value] : call_.headers) {
      headers.push_back({reinterpret_cast<std::uint8_t*>(name.data()), reinterpret_cast<std::uint8_t*>(value.data()),
                         name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
    }
    const nghttp2_data_provider body{
        .source = {},
        .read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t* buffer, std::size_t room,
                            std::uint32_t* flags, nghttp2_data_source*, void* self) -> ssize_t {
          Call& call = of(self).call_;
          if (call.outgoing.empty() && !call.has_all_requests) return NGHTTP2_ERR_DEFERRED;
          const std::size_t size = call.outgoing.copy(reinterpret_cast<char*>(buffer), room);
          call.outgoing.erase(0, size);
          if (call.outgoing.empty() && call.has_all_requests) *flags |= NGHTTP2_DATA_FLAG_EOF;
          return static_cast<ssize_t>(size);
        }};
    call_.id = nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(), &body, nullptr);
  }

  std::string bytes_to_send() {
    call_.id == 0 ? submit() : void(nghttp2_session_resume_data(session_.get(), call_.id));
    std::string bytes;
    const std::uint8_t* piece = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_.get(), &piece)) > 0;)
      bytes += text_at(piece, static_cast<std::size_t>(size));
    return bytes;
  }

  std::optional<Exchange> digest(const std::string& bytes) {
    const ssize_t read =
        nghttp2_session_mem_recv(session_.get(), reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    std::string_view rest = call_.incoming;
    while (rest.size() >= frame_header_bytes) {
      std::size_t size = 0;
      for (const char byte : rest.substr(1, 4)) size = size << 8U | static_cast<unsigned char>(byte);
      if (rest[0] != '\0') return Exchange{.error = "the reply is not an uncompressed gRPC message"};
      if (size > message_bytes_max_)
        return Exchange{.error = fmt::format("reply larger than {} bytes", message_bytes_max_)};
      if (rest.size() - frame_header_bytes < size) break;
      received_.emplace_back(rest.substr(frame_header_bytes, size));
      rest.remove_prefix(frame_header_bytes + size);
    }
    call_.incoming.erase(0, call_.incoming.size() - rest.size());
    // The message may follow the status in a later piece, so the trailers count once they are whole.
    if (call_.status && (call_.is_closed || nghttp2_session_get_stream_remote_close(session_.get(), call_.id) == 1))
      return Exchange{.end = Exchange::End::replied, .reply = {*call_.status, "application/grpc", call_.message}};
    if (call_.is_closed) return Exchange{.error = call_.problem};
    if (read < 0 || call_.id < 0 || bytes.starts_with("HTTP/1.") || nghttp2_session_want_read(session_.get()) == 0)
      return Exchange{.error = "the server does not speak HTTP/2, or has ended the connection"};
    return std::nullopt;
  }

  boost::asio::any_io_executor executor_;
  Server server_;
  std::size_t message_bytes_max_;
  LocalEnd from_;
  std::shared_ptr<Connection> connection_;  // a new one after each error, as a read of the old one may be pending
  Session session_{nullptr, nghttp2_session_del};
  Call call_;
  bool is_abandoned_ = false;
};

}  // namespace

std::unique_ptr<GrpcChannel> make_grpc_channel(boost::asio::any_io_executor executor, Server server,
                                               std::size_t message_bytes_max, LocalEnd from) {
  return std::make_unique<Http2Channel>(std::move(executor), std::move(server), message_bytes_max, std::move(from));
}

}  // namespace faultline::http
