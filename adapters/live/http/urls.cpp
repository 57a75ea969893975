#include "urls.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <fmt/format.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "history/base/parse_number.hpp"

namespace faultline::http {

Error bad_url(std::string_view url, std::string_view why) {
  // What stands before an @ may be a password.
  const std::size_t at = url.rfind('@');
  const std::string shown = at == url.npos ? std::string(url) : "…" + std::string(url.substr(at));
  return Error::bad_input(fmt::format("endpoint '{}': {}", escape_controls(clip(shown, 200), '\''), why),
                          "write http://host:port, e.g. --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379");
}

Result<Url> parse_url(std::string_view url, bool secure) {
  std::string_view rest = url;
  if (rest.starts_with("https://")) {
    rest.remove_prefix(8);
    secure = true;
  } else if (rest.starts_with("http://")) {
    rest.remove_prefix(7);
    secure = false;
  }
  if (rest.find('@') != std::string_view::npos) return bad_url(url, "give the user name with --user, not in the URL");
  if (rest.ends_with('/')) rest.remove_suffix(1);
  const std::size_t colon = rest.rfind(':');
  if (colon == std::string_view::npos) return bad_url(url, "it names no port");
  std::string_view host = rest.substr(0, colon);
  const std::string_view port_text = rest.substr(colon + 1);
  const std::uint16_t port = parse_number<std::uint16_t>(port_text).value_or(0);
  if (port == 0) return bad_url(url, fmt::format("'{}' is not a port", escape_controls(port_text)));
  const bool is_bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (is_bracketed) host = host.substr(1, host.size() - 2);
  const bool is_plain = std::all_of(host.begin(), host.end(), [is_bracketed](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-' || c == '_' ||
           (is_bracketed && c == ':');
  });
  if (host.empty() || !is_plain) return bad_url(url, fmt::format("'{}' is not a host", escape_controls(host)));
  return Url{.text = std::string(rest), .given = {std::string(host), port}, .is_secure = secure};
}

Result<live::Endpoint> resolve(const live::Endpoint& given) {
  using boost::asio::ip::tcp;
  boost::asio::io_context loop;
  tcp::resolver resolver(loop);
  boost::system::error_code error;
  const auto found = resolver.resolve(given.host, std::to_string(given.port), error);
  if (error || found.empty()) {
    return Error::environment(fmt::format("cannot look up {}: {}", given.host, error.message()),
                              "check the name, or give an address");
  }
  // 127.0.0.1 before ::1, as servers mostly listen there.
  for (const auto& entry : found) {
    if (entry.endpoint().address().is_v4()) return live::Endpoint{entry.endpoint().address().to_string(), given.port};
  }
  return live::Endpoint{found.begin()->endpoint().address().to_string(), given.port};
}

bool is_local_host(const std::string& host) {
  return host == "localhost" || host.starts_with("127.") || host == "::1" || host == "0.0.0.0" || host == "::";
}

}  // namespace faultline::http
