#include "member_identity.hpp"

#include <faultline/live/leftovers.hpp>

#include "adapters/etcd/ask_object.hpp"
#include "adapters/etcd/key_range.hpp"
#include "adapters/etcd/login.hpp"

namespace faultline::etcd {
namespace {

// Every member of a cluster accepts its tokens.
std::shared_ptr<Login> with_token_alone(const Login& login) {
  auto copy = make_login("", "");
  if (auto turn = copy->turn()) turn->got(login.token().text);
  copy->note_rejection(Error::environment("it does not accept a token of the cluster behind the endpoints"));
  return copy;
}

}  // namespace

Result<bool> is_same_member(const Gateway& known, std::uint64_t member_id, const live::Endpoint& address,
                            const std::string& prefix) {
  constexpr Duration limit = std::chrono::seconds(10);
  const std::string key = prefix + "identity/" + live::fresh_run_id();
  if (const auto put = ask_object(known, {"/v3/kv/put", put_of(key), true}, limit); !put) return put.error();

  Gateway other = known;
  other.host = known.endpoint.host;
  other.endpoint = address;
  if (other.login) other.login = with_token_alone(*other.login);
  const auto read = ask_object(other, {"/v3/kv/range", "{" + range_of(key) + "}"}, limit);
  if (!read) return read.error();
  const bool has_key = integer_field(read.value().root(), "count") == 1;
  const auto header = field(read.value().root(), "header");
  return has_key && header && id_field(*header, "member_id") == member_id;
}

}  // namespace faultline::etcd
