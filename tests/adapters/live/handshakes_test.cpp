// Which bytes of a connection are no message.
#include "adapters/live/gate/handshakes.hpp"

#include <gtest/gtest.h>

namespace faultline::live {
namespace {

class HandshakesTest : public testing::Test {
 protected:
  // These two return the size of the message in a read.
  std::size_t client(const std::string& bytes) { return bytes.size() - connection_->read(true, bytes); }
  std::size_t server(const std::string& bytes) { return bytes.size() - connection_->read(false, bytes); }
  void reconnect() { connection_ = std::make_unique<Handshakes>(stream_requests_, framer_); }
  void SetUp() override { reconnect(); }

  static std::string length(std::size_t size) { return {static_cast<char>(size >> 8U), static_cast<char>(size)}; }
  static std::string frame(char type, std::size_t size) {
    return '\0' + length(size) + type + std::string(5 + size, '\0');
  }
  static std::string record(char type, const std::string& body) { return type + ("\3\3" + length(body.size())) + body; }
  static std::string hello(const std::string& protocols = "") { return record(22, std::string(200, '\1') + protocols); }
  static std::string encrypted(std::size_t size) { return record(23, std::string(size + 17, 'x')); }

  StreamRequests stream_requests_;
  MakeFramer framer_;
  std::unique_ptr<Handshakes> connection_;
};

TEST_F(HandshakesTest, AllOfAnUnknownProtocolIsAMessage) {
  EXPECT_EQ(client(frame(4, 0)), 9U);
  EXPECT_EQ(server(frame(4, 0)), 9U);
}

TEST_F(HandshakesTest, OnlyTheCallsOfHttp2AreMessages) {
  EXPECT_EQ(server(frame(4, 6)), 0U);
  EXPECT_EQ(client("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0)), 0U);
  EXPECT_EQ(client(frame(4, 0) + frame(1, 11) + frame(6, 8)), 20U + 17U) << "nothing overtakes a message";
  EXPECT_EQ(server(frame(8, 4) + frame(6, 8)), 0U);
  const std::string data = frame(0, 300);
  for (std::size_t cut = 1; cut < data.size(); ++cut) {
    client(data.substr(0, cut));
    EXPECT_EQ(client(data.substr(cut)), data.size() - cut);
    EXPECT_EQ(client(frame(6, 8)), 0U);
  }
}

TEST_F(HandshakesTest, TheHandshakeOfTls13EndsWithTheClientsFinished) {
  EXPECT_EQ(client(hello()), 0U);
  EXPECT_EQ(server(hello() + record(20, "\1") + encrypted(900) + encrypted(36)), 0U);
  EXPECT_EQ(client(record(20, "\1") + encrypted(700) + encrypted(36) + encrypted(13)), encrypted(13).size());
  EXPECT_EQ(server(encrypted(120)), 0U) << "a session ticket";
  connection_->request_delivered();
  EXPECT_GT(server(encrypted(120)), 0U);
}

TEST_F(HandshakesTest, TheFirstDataOfTls12IsAMessage) {
  const std::string finished = record(20, "\1") + record(22, std::string(40, 'x'));
  EXPECT_EQ(client(hello()), 0U);
  EXPECT_EQ(server(hello()), 0U);
  EXPECT_EQ(client(finished), 0U);
  EXPECT_EQ(server(finished), 0U);
  EXPECT_GT(client(encrypted(50)), 0U);
}

TEST_F(HandshakesTest, Http2InsideTlsIsToldBySizes) {
  client(hello("\2h2"));
  server(hello() + encrypted(900));
  EXPECT_EQ(client(encrypted(36) + encrypted(24) + encrypted(9)), 0U);
  EXPECT_GT(client(encrypted(110)), 0U);
  connection_->request_delivered();
  EXPECT_EQ(server(encrypted(30) + encrypted(60)), encrypted(60).size());
}

TEST_F(HandshakesTest, ARequestOpensAStreamOnceItsResponseHasStayedOpen) {
  const std::string request = "GET /stream/1 HTTP/1.1\r\n\r\n", chunk = "2\r\nhi\r\n";
  const std::string head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  EXPECT_EQ(client(request), request.size());
  server(head + chunk + "0\r\n\r\n");
  reconnect();
  EXPECT_EQ(client(request), request.size()) << "that response had ended";
  server(head);
  reconnect();
  EXPECT_EQ(client(request), 0U);
  EXPECT_EQ(server(head + chunk), chunk.size());
  EXPECT_EQ(server(chunk), chunk.size());
}

TEST_F(HandshakesTest, AFramerKnowsItsGreeting) {
  struct Greeting final : Framer {
    FrameLook look(std::string_view bytes) override { return {.size = 5, .essential = bytes.starts_with("hello")}; }
  };
  framer_ = [] { return std::make_unique<Greeting>(); };
  EXPECT_EQ(client("hello, vote?"), 7U);
  EXPECT_EQ(client("hello"), 5U);
  EXPECT_EQ(server("grant"), 5U);
}

}  // namespace
}  // namespace faultline::live
