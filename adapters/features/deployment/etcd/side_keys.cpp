#include "side_keys.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <faultline/etcd/holding.hpp>

#include "adapters/etcd/ask_object.hpp"
#include "adapters/etcd/connection.hpp"
#include "adapters/etcd/key_range.hpp"
#include "adapters/etcd/login.hpp"
#include "adapters/live/leased_keys.hpp"
#include "history/base/parse_number.hpp"
#include "member_source.hpp"

namespace faultline::etcd {
namespace {

constexpr Duration audit_limit = std::chrono::seconds(5);

Result<std::vector<Json>> entries_of_range(const Result<Document>& reply) {
  if (!reply) return reply.error();
  const auto listed = list_field(reply.value().root(), "kvs");
  if (!listed || !std::ranges::all_of(*listed, [](const Json& entry) { return entry.is_object(); }))
    return Error::environment("its list of keys is malformed");
  return *listed;
}

std::string entry_of(const std::string& key, std::int64_t value) {
  return fmt::format(R"("key":"{}","value":"{}")", to_base64(key), to_base64(std::to_string(value)));
}

class EtcdKeyClient final : public live::KeyClient, public live::LeasedKeys {
 public:
  EtcdKeyClient(std::function<Gateway()> route, std::shared_ptr<ClientGate> gate, std::string prefix)
      : route_(std::move(route)), gate_(std::move(gate)), prefix_(std::move(prefix)) {}

  Result<std::int64_t> put(const std::string& key, std::int64_t value) override {
    if (!gate_->ticket()) return Error::environment(ClientGate::closed_text);
    const auto reply = ask({"/v3/kv/put", "{" + entry_of(key, value) + "}", true});
    if (!reply) return reply.error();
    const auto header = parse_header(reply.value().root());
    if (!header || !header->revision) return Error::environment("its reply to a write has no revision");
    return *header->revision;
  }

  Result<std::int64_t> get(const std::string& key) override {
    const auto reply = ask({"/v3/kv/range", fmt::format(R"({{"key":"{}"}})", to_base64(key))});
    const auto entries = entries_of_range(reply);
    if (!entries) return entries.error();
    std::int64_t value = 0;
    revision_read_ = 0;
    for (const Json& entry : entries.value()) {
      value = leading_number<std::int64_t>(bytes_field(entry, "value").value_or("")).value_or(value);
      revision_read_ = integer_field(entry, "mod_revision").value_or(0);
    }
    return value;
  }

  Result<bool> put_if_unchanged(const std::string& key, std::int64_t value, const Lease& lease) override {
    if (!gate_->ticket()) return Error::environment(ClientGate::closed_text);
    if (const auto renewed = start_or_renew(lease); !renewed) return renewed.error();
    const std::string body = fmt::format(R"({{"compare":[{{"key":"{}","target":"MOD","mod_revision":"{}"}}],)"
                                         R"("success":[{{"request_put":{{{},"lease":"{}"}}}}]}})",
                                         to_base64(key), revision_read_, entry_of(key, value), lease.id);
    const auto reply = ask({"/v3/kv/txn", body, true});
    if (!reply) return reply.error();
    return bool_field(reply.value().root(), "succeeded").value_or(false);
  }

  Result<void> revoke(const Lease& lease) override {
    const auto reply = ask({"/v3/lease/revoke", fmt::format(R"({{"ID":"{}"}})", lease.id), true});
    if (reply || reply.error().message.find("lease not found") != std::string::npos) return {};
    return reply.error();
  }

  Result<void> remove(const std::string& key) override { return remove_range(key, key + '\0'); }

  Result<Names> find(const Names&, const std::function<bool()>&) override {
    Names names;
    for (bool has_more = true; has_more;) {
      const std::string range = range_of(prefix_, names.empty() ? "" : *names.rbegin() + '\0');
      const auto page =
          ask_object(route_(), {"/v3/kv/range", fmt::format(R"({{{},"keys_only":true}})", range)}, audit_limit);
      const auto entries = entries_of_range(page);
      if (!entries) return entries.error();
      const std::size_t before = names.size();
      for (const Json& entry : entries.value()) names.insert(bytes_field(entry, "key").value_or(""));
      has_more = bool_field(page.value().root(), "more").value_or(false);
      if (has_more && names.size() == before) return Error::environment("its pages of keys do not advance");
    }
    return names;
  }

  Result<void> remove_before(const std::string& key, const std::function<bool()>&) override {
    return remove_range(prefix_, key);
  }

 private:
  // Requests for a single key are frequent enough to keep their connection.
  Result<Reply> send(const Request& request) {
    const Gateway gateway = route_();
    if (!connection_ || !connection_->leads_to(gateway))
      connection_ = std::make_shared<Connection>(loop_.get_executor(), gateway, http::longest_single_reply);
    Exchange exchange;
    boost::asio::co_spawn(loop_, Connection::ask(connection_, request, std::chrono::steady_clock::now() + probe_limit),
                          [&](const std::exception_ptr&, Exchange done) {
                            exchange = std::move(done);
                            loop_.stop();
                          });
    loop_.restart();
    loop_.run();
    connection_->note_outcome(exchange);
    if (exchange.end != Exchange::End::replied) return Error::environment(exchange.error);
    if (denies_permission(exchange.reply)) return refusal(exchange.reply, prefix_).value();
    return std::move(exchange.reply);
  }

  Result<Document> ask(const Request& request) {
    const auto reply = send(request);
    if (!reply) return reply.error();
    auto object = reply.value().status == 200 ? parse_object(reply.value().body) : std::nullopt;
    if (!object || !parse_header(object->root())) return Error::environment(describe(reply.value()));
    return std::move(*object);
  }

  Result<void> start_or_renew(const Lease& lease) {
    const auto reply = send(keep_alive_request(lease.id));
    if (!reply) return reply.error();
    const auto time_left = parse_keep_alive(reply.value());
    if (!time_left) return time_left.error();
    if (time_left.value()) return {};
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(lease.ttl).count();
    const auto granted = ask({"/v3/lease/grant", fmt::format(R"({{"ID":"{}","TTL":"{}"}})", lease.id, seconds), true});
    return granted ? Result<void>() : granted.error();
  }

  Result<void> remove_range(const std::string& first, const std::string& end) {
    const std::string range = fmt::format(R"({{"key":"{}","range_end":"{}"}})", to_base64(first), to_base64(end));
    const auto reply = ask_object(route_(), {"/v3/kv/deleterange", range, true}, audit_limit);
    return reply ? Result<void>() : reply.error();
  }

  const std::function<Gateway()> route_;
  const std::shared_ptr<ClientGate> gate_;
  const std::string prefix_;
  boost::asio::io_context loop_{1};
  std::shared_ptr<Connection> connection_;
  std::int64_t revision_read_ = 0;  // at which the key of the last get() had changed; zero if it was missing
};

}  // namespace

std::unique_ptr<live::KeyClient> make_key_client(std::function<Gateway()> route, std::shared_ptr<ClientGate> gate,
                                                 std::string prefix) {
  return std::make_unique<EtcdKeyClient>(std::move(route), std::move(gate), std::move(prefix));
}

}  // namespace faultline::etcd
