// MemberSource: how one kind of system shows the members of a running cluster. etcd and descriptions each have one.
#pragma once

#include <faultline/system_event.hpp>

#include "adapters/features/stores/clients/member_report.hpp"
#include "adapters/live/http/urls.hpp"
#include "running_target.hpp"

namespace faultline::members {

struct PeerAnswer {
  // `absent` is a clear answer of that host, such as a refused connection. A firewall or an unknown name gives none.
  enum class Kind : std::uint8_t { listens, absent, unreachable };
  Kind kind = Kind::listens;
  std::string reason = {};
};

// The ids of the members to which a server says that it is connected.
using ActivePeers = std::set<std::string>;

// Any thread may call its functions, and they may block.
class MemberSource {
 public:
  struct Traits {
    // A report follows a linearizable read. Otherwise a member that is cut off or removed may give one too.
    bool answers_prove_service = false;
    bool lists_only_hosts = false;  // url_of() has to guess the port
  };

  explicit MemberSource(Traits kind) : traits(kind) {}
  virtual ~MemberSource() = default;

  // An error with a remedy, such as a refused certificate, is no sign that the server is down.
  virtual Result<MemberReport> ask(const http::Url& url) = 0;
  // Whether a server is there at all, although ask() has failed with that message.
  virtual bool responds(const http::Url& url, const std::string& silence) = 0;
  // The URL that an entry of ListedMember::addresses stands for. It contacts nothing.
  [[nodiscard]] virtual Result<http::Url> url_of(const std::string& listed) const = 0;
  [[nodiscard]] virtual live::ClusterLacks lacks(const MemberReport& newest, bool has_ids) const = 0;
  // By default it opens a TCP connection, and sends nothing.
  virtual PeerAnswer ask_peer(const http::Url& url);
  // Returns nothing if the server at that client URL does not show them, or is not the member with this id.
  virtual std::optional<ActivePeers> ask_active_peers(const http::Url& /*url*/, const std::string& /*id*/) {
    return std::nullopt;
  }

  // Asks all at once, so that a server that hangs delays no other.
  std::vector<Result<MemberReport>> ask_all(const std::vector<http::Url>& urls);

  const Traits traits;
};

// "http://m1:2379"
std::string url_text(const http::Url& url);
inline bool is_same_url(const http::Url& one, const http::Url& other) {
  return one.given == other.given && one.is_secure == other.is_secure;
}
// Whether the host is, or resolves to, an address of the loopback. It may look up the name.
bool resolves_to_loopback(const live::Endpoint& address);

}  // namespace faultline::members
