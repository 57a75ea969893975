// What this side of TLS connections knows and shows, and what is wrong with the other side, in words.
//
// Any authority of `cacert` is trusted, also one that another one signed, as etcd's own tools do it.
// Thread rules: a Tls is for any thread; a TlsStream belongs to its connection.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/tcp_stream.hpp>

#include <mutex>
#include <string>

#include "server.hpp"

namespace faultline::http {

class Tls {
 public:
  using Context = std::shared_ptr<boost::asio::ssl::context>;

  explicit Tls(Certificates files) : files_(std::move(files)) {}

  [[nodiscard]] bool shows_certificate() const { return !files_.cert.empty(); }
  // Loads the files again if they have changed. While they are unusable, as between the renewal of a certificate and that
  // of its key, the last context stays. So only the first call can fail.
  [[nodiscard]] Result<Context> context() const;

 private:
  const Certificates files_;
  mutable std::mutex mutex_;  // guards the next two
  mutable std::string loaded_text_;
  mutable Context context_;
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
  Tls::Context context_;
  boost::asio::ssl::stream<boost::beast::tcp_stream&> stream_;
  std::string host_;
  bool shows_certificate_;
  Error distrust_;  // why the server's certificate was refused
};

}  // namespace faultline::http
