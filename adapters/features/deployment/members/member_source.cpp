#include "member_source.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <thread>

namespace faultline::members {

PeerAnswer MemberSource::ask_peer(const http::Url& url) {
  namespace asio = boost::asio;
  const auto address = http::resolve(url.given);
  if (!address) return {PeerAnswer::Kind::unreachable, address.error().message};
  asio::io_context loop(1);
  asio::ip::tcp::socket socket(loop);
  boost::system::error_code error = asio::error::timed_out;
  socket.async_connect({asio::ip::make_address(address.value().host), address.value().port},
                       [&error](boost::system::error_code outcome) { error = outcome; });
  loop.run_for(std::chrono::seconds(2));
  if (!error) return {};
  const bool is_refused = error == asio::error::connection_refused;
  return {is_refused ? PeerAnswer::Kind::absent : PeerAnswer::Kind::unreachable, error.message()};
}

std::vector<Result<MemberReport>> MemberSource::ask_all(const std::vector<http::Url>& urls) {
  std::vector<Result<MemberReport>> reports(urls.size(), Error::environment("it was not asked"));
  std::vector<std::jthread> threads;
  threads.reserve(urls.size());
  for (std::size_t n = 0; n < urls.size(); ++n) threads.emplace_back([&, n] { reports[n] = ask(urls[n]); });
  threads.clear();
  return reports;
}

std::string url_text(const http::Url& url) { return (url.is_secure ? "https://" : "http://") + url.text; }

bool resolves_to_loopback(const live::Endpoint& address) {
  if (http::is_local_host(address.host)) return true;
  const auto resolved = http::resolve(address);
  return resolved && http::is_local_host(resolved.value().host);
}

}  // namespace faultline::members
