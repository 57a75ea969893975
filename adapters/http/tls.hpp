// What this side of TLS connections knows and shows, and what is wrong with the other side, in words.
//
// Any authority of `cacert` is trusted, also one that another one signed, as etcd's own tools do it.
// Thread rules: a Tls is read only, any thread; a TlsStream belongs to its connection.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/tcp_stream.hpp>

#include <string>

#include "server.hpp"

namespace faultline::http {

class Tls {
 public:
  explicit Tls(boost::asio::ssl::context context, bool shows_certificate)
      : context_(std::move(context)), shows_certificate_(shows_certificate) {}

  [[nodiscard]] bool shows_certificate() const { return shows_certificate_; }
  // Asio wants it mutable, to make a stream of it; it is not changed.
  [[nodiscard]] boost::asio::ssl::context& context() const { return context_; }

 private:
  mutable boost::asio::ssl::context context_;
  bool shows_certificate_;
};

// TLS over a socket that somebody else owns, for one connection.
class TlsStream {
 public:
  // `host`: a name or an address, which the server's certificate must be for.
  TlsStream(boost::beast::tcp_stream& socket, const Tls& tls, const std::string& host, bool announces_http2 = false);
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  boost::asio::ssl::stream<boost::beast::tcp_stream&>& stream() { return stream_; }
  // Whether bytes were received that nobody has read.
  [[nodiscard]] bool holds_bytes();
  // What the error means here: what is wrong and what to do about it; an empty message if it has nothing to do with TLS.
  [[nodiscard]] Error explain(const boost::system::error_code& error) const;
  // Whether one side refused the certificate of the other. REQUIRES: explain() has a message.
  [[nodiscard]] bool is_about_certificates(const boost::system::error_code& error) const;

 private:
  boost::asio::ssl::stream<boost::beast::tcp_stream&> stream_;
  std::string host_;
  bool shows_certificate_;
  Error distrust_;  // why the server's certificate was refused
};

}  // namespace faultline::http
