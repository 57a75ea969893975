// URLs of a cluster that somebody else runs, as people type them.
#pragma once

#include <string>
#include <string_view>

#include <faultline/live/network.hpp>
#include <faultline/result.hpp>

namespace faultline::http {

struct Url {
  std::string text;      // "host:port" as given
  live::Endpoint given;  // the host may be a name
  bool is_secure = false;
};

Error bad_url(std::string_view url, std::string_view why);
// "http://host:port", "https://[::1]:2379" or "host:port", perhaps with a last slash. `secure`: what no scheme means.
Result<Url> parse_url(std::string_view url, bool secure);
// The address behind the host. Looks up names, and waits for that.
Result<live::Endpoint> resolve(const live::Endpoint& given);
// Whether it means the machine on which it is used.
bool is_local_host(const std::string& host);

}  // namespace faultline::http
