// One HTTP/1.1 keep-alive connection to one server, by TLS if it wants that, and what can go wrong with an exchange on it.
//
// Thread rules: one exchange at a time, everything on the executor's one thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include <faultline/live/network.hpp>
#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "reply.hpp"
#include "server.hpp"

namespace faultline::http {

struct Exchange {
  enum class End : std::uint8_t {
    replied,   // the whole reply is here
    not_sent,  // no byte of the request left
    lost,      // it may have arrived, the reply did not
  };
  End end = End::lost;
  Reply reply;              // if replied
  std::string error;        // else
  std::string remedy{};     // if more can be said
  std::string location{};   // the header of that name, if replied
  bool may_be_cut = false;  // replied: the body has no stated length, so a broken connection looks like its end
  bool is_about_certificates = false;  // the error: one side refused the other's, so the server speaks TLS
};

class TlsStream;

// The local end of connections: an address, or any if it is empty; ports, or any if there are none.
struct LocalEnd {
  std::string address;
  std::shared_ptr<live::SourcePorts> ports;
};

class Connection {
 public:
  Connection(boost::asio::any_io_executor executor, Server server, std::size_t reply_bytes_max, LocalEnd from = {});
  virtual ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Sends `message`, a whole HTTP request, and reads one reply, connecting first if need be. Owns the connection while
  // it runs, so the caller may let go of it.
  static boost::asio::awaitable<Exchange> exchange(std::shared_ptr<Connection> self, std::string message,
                                                   std::chrono::steady_clock::time_point deadline);
  // Waits for `pause`, or until abandoned.
  static boost::asio::awaitable<void> rest(std::shared_ptr<Connection> self, Duration pause);
  // Ends the exchange or rest under way; there will be no other.
  virtual void abandon();

  // For protocols other than one request and one reply. Each returns the failure, if any; the connection is of no use after one.
  using Step = boost::asio::awaitable<std::optional<Exchange>>;
  static Step connect(std::shared_ptr<Connection> self, std::chrono::steady_clock::time_point deadline);
  static Step write(std::shared_ptr<Connection> self, std::string bytes,
                    std::chrono::steady_clock::time_point deadline);
  // Appends what arrives first. If nothing has by `until`, the read stays pending for the next call.
  static Step read_some(std::shared_ptr<Connection> self, std::string& bytes,
                        std::chrono::steady_clock::time_point until);
  [[nodiscard]] bool is_closed_by_peer();

  [[nodiscard]] bool is_abandoned() const { return abandoned_; }
  [[nodiscard]] const Server& server() const { return server_; }

 private:
  using Transfer = boost::asio::awaitable<std::tuple<boost::system::error_code, std::size_t>>;
  using Parser = boost::beast::http::response_parser<boost::beast::http::string_body>;
  Transfer send(const std::string& message);
  Transfer receive(Parser& parser);
  // Closed by the server, or holding bytes that nobody asked for.
  [[nodiscard]] bool is_spoilt();
  void close();
  Exchange failed(Exchange::End end, const char* phase, boost::system::error_code error);
  Exchange replied(Reply reply, bool reusable);

  Server server_;
  std::size_t reply_bytes_max_;
  LocalEnd from_;
  boost::beast::tcp_stream stream_;
  std::unique_ptr<TlsStream> tls_;  // of the last connection that was opened, if it is one
  boost::beast::flat_buffer buffer_;
  boost::asio::steady_timer timer_;
  std::string piece_;  // of read_some()
  bool is_reading_ = false;
  std::optional<std::pair<boost::system::error_code, std::size_t>> piece_read_;
  bool open_ = false;
  bool abandoned_ = false;
};

// A fresh socket, bound to the local end before it connects. A port that is still in use is passed over.
bool bind_to(boost::asio::ip::tcp::socket& socket, const LocalEnd& end);

// The value of the header Host.
std::string host_header(const Server& server);
// The bytes of a request.
std::string get(std::string_view path, const Server& server);

inline constexpr std::size_t longest_single_reply = std::size_t{8} << 20U;
// Runs the exchange that `start` returns on an event loop of its own, blocking the calling thread.
Exchange run_blocking(const std::function<boost::asio::awaitable<Exchange>(boost::asio::any_io_executor)>& start);
// One exchange on a connection of its own, blocking the calling thread for at most `limit`.
Exchange exchange_once(const Server& server, std::string message, Duration limit);
// The error names the server.
Result<Reply> reply_of(const Server& server, Exchange exchange);
Result<Reply> call(const Server& server, std::string message, Duration limit);

}  // namespace faultline::http
