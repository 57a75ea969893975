#include "stream.hpp"

#include <boost/beast/http/error.hpp>

namespace faultline::http {
namespace {

class ChunkedStream final : public Stream {
 public:
  ChunkedStream(std::shared_ptr<Connection> connection, std::string request)
      : connection_(std::move(connection)), request_(std::move(request)) {
    parser_.body_limit(std::numeric_limits<std::uint64_t>::max());
    parser_.eager(true);
  }
  ~ChunkedStream() override { connection_->abandon(); }
  ChunkedStream(const ChunkedStream&) = delete;
  ChunkedStream& operator=(const ChunkedStream&) = delete;

  bool send(std::string_view) override { return false; }
  void abandon() override { connection_->abandon(); }

  boost::asio::awaitable<std::optional<Exchange>> advance(Deadline until, Deadline deadline) override {
    if (!request_.empty()) {
      if (auto failure = co_await Connection::connect(connection_, deadline)) co_return failure;
      if (auto failure = co_await Connection::write(connection_, std::exchange(request_, {}), deadline))
        co_return failure;
    }
    if (auto failure = co_await Connection::read_some(connection_, unparsed_, until)) co_return failure;
    co_return parse();
  }

 private:
  std::optional<Exchange> parse() {
    boost::system::error_code error;
    while (!error && !unparsed_.empty() && !parser_.is_done())
      unparsed_.erase(0, parser_.put(boost::asio::buffer(unparsed_), error));
    if (error && error != boost::beast::http::error::need_more)
      return Exchange{.error = "reading the reply: " + error.message()};
    if (!parser_.is_header_done()) return std::nullopt;
    std::string& body = parser_.get().body();
    const unsigned status = parser_.get().result_int();
    if (status == 200 && !body.empty()) received_.push_back(std::exchange(body, {}));
    if (!parser_.is_done() && body.size() < longest_single_reply) return std::nullopt;
    return Exchange{.end = Exchange::End::replied, .reply = {status, {}, std::move(body)}};
  }

  std::shared_ptr<Connection> connection_;
  std::string request_, unparsed_;
  boost::beast::http::response_parser<boost::beast::http::string_body> parser_;
};

}  // namespace

std::unique_ptr<Stream> make_chunked_stream(std::shared_ptr<Connection> connection, std::string request) {
  return std::make_unique<ChunkedStream>(std::move(connection), std::move(request));
}

}  // namespace faultline::http
