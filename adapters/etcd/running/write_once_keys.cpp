#include "write_once_keys.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <condition_variable>

#include "adapters/etcd/connection.hpp"
#include "ask_object.hpp"
#include "key_range.hpp"

namespace faultline::etcd {
namespace {

constexpr Duration audit_limit = std::chrono::seconds(5);

// Creates keys over a connection that it keeps. It blocks.
class KeyWriter {
 public:
  // Returns the revision, if the write was acknowledged.
  std::optional<std::int64_t> put(const Gateway& gateway, const std::string& key) {
    if (!connection_ || connection_->server().endpoint != gateway.endpoint || connection_->server().tls != gateway.tls)
      connection_ = std::make_shared<Connection>(loop_.get_executor(), gateway, http::longest_single_reply);
    const Request request{"/v3/kv/put", put_of(key), true};
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
    Exchange exchange;
    boost::asio::co_spawn(loop_, Connection::ask(connection_, request, deadline),
                          [&](const std::exception_ptr&, Exchange done) {
                            exchange = std::move(done);
                            loop_.stop();
                          });
    loop_.restart();
    loop_.run();
    if (exchange.end != Exchange::End::replied || exchange.reply.status != 200) return std::nullopt;
    const auto object = parse_object(exchange.reply.body);
    const auto header = object ? parse_header(object->root()) : std::nullopt;
    return header ? header->revision : std::nullopt;
  }

 private:
  boost::asio::io_context loop_{1};
  std::shared_ptr<Connection> connection_;
};

Result<std::set<std::string>> ask_key_names(const Gateway& gateway, const std::string& prefix) {
  std::set<std::string> names;
  for (bool has_more = true; has_more;) {
    const std::string range = range_of(prefix, names.empty() ? "" : *names.rbegin() + '\0');
    const auto page =
        ask_object(gateway, {"/v3/kv/range", fmt::format(R"({{{},"keys_only":true}})", range)}, audit_limit);
    if (!page) return page.error();
    const auto listed = list_field(page.value().root(), "kvs");
    if (!listed || !std::ranges::all_of(*listed, [](const Json& entry) { return entry.is_object(); }))
      return Error::environment("its list of keys is malformed");
    const std::size_t before = names.size();
    for (const Json& entry : *listed) names.insert(bytes_field(entry, "key").value_or(""));
    has_more = bool_field(page.value().root(), "more").value_or(false);
    if (has_more && names.size() == before) return Error::environment("its pages of keys do not advance");
  }
  return names;
}

}  // namespace

WriteOnceKeys::WriteOnceKeys(std::string prefix, std::vector<Route> routes, std::shared_ptr<ClientGate> gate,
                             double rate)
    : prefix_(std::move(prefix)), routes_(std::move(routes)), gate_(std::move(gate)) {
  const auto between_keys = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(1 / rate));
  for (const Route& route : routes_) {
    writers_.emplace_back([this, &route, between_keys, turn = std::ssize(writers_)](const std::stop_token& stop) {
      write_through(route, between_keys * turn, between_keys * std::ssize(routes_), stop);
    });
  }
}

void WriteOnceKeys::stop() {
  for (std::jthread& writer : writers_) writer.request_stop();
  writers_.clear();
}

void WriteOnceKeys::write_through(const Route& route, Duration delay, Duration pause, const std::stop_token& stop) {
  KeyWriter writer;
  std::mutex sleeping;
  std::unique_lock asleep(sleeping);
  std::condition_variable_any wakeup;
  auto next = std::chrono::steady_clock::now() + delay;
  while (!wakeup.wait_until(asleep, stop, next, [&] { return stop.stop_requested(); })) {
    // The writers keep their turns after an outage, so that the keys stay evenly spaced.
    while (next <= std::chrono::steady_clock::now()) next += pause;
    const Gateway gateway = route();
    if (!gate_->ticket() || !make_room(gateway)) continue;
    const std::string key = fmt::format("{}{:010}", prefix_, ++sent_);
    const auto revision = writer.put(gateway, key);
    const std::scoped_lock lock(mutex_);
    if (revision) kept_[key] = {std::chrono::steady_clock::now(), *revision};
  }
}

WriteOnceKeys::Keys WriteOnceKeys::kept() const {
  const std::scoped_lock lock(mutex_);
  return kept_;
}

// REQUIRES: the caller holds `auditing_`, and all of `expected` were acknowledged before the call.
Result<void> WriteOnceKeys::read_back(const Gateway& gateway, const Keys& expected) {
  constexpr Duration shortest_restart = std::chrono::milliseconds(300);
  const auto found = ask_key_names(gateway, prefix_);
  if (!found) return found.error();
  audit_.acknowledged = deleted_ + expected.size();
  for (auto key = expected.begin(); key != expected.end(); ++key) {
    if (found.value().contains(key->first) || !lost_.insert(*key).second) continue;
    if (key == expected.begin() && deleted_ > 0) audit_.is_lower_bound = true;
    const auto next = std::next(key);
    if (next == expected.end() || !found.value().contains(next->first)) continue;
    if (next->second.time - key->second.time > shortest_restart) audit_.is_rollback = true;
  }
  return {};
}

// Returns whether another key may be written.
bool WriteOnceKeys::make_room(const Gateway& gateway) {
  constexpr std::size_t usual_most = 5000, most = 6000;
  std::unique_lock lock(mutex_);
  if (kept_.size() < usual_most) return true;
  const bool has_room = kept_.size() < most;
  const std::unique_lock auditing(auditing_, std::try_to_lock);
  if (!auditing) return has_room;
  const Keys expected = kept_;
  lock.unlock();
  if (!read_back(gateway, expected)) return has_room;

  // The keys are given up first, since a deletion that fails may still take effect. The next one covers them again.
  const std::string& first_kept = std::next(expected.begin(), usual_most / 2)->first;
  lock.lock();
  deleted_ += std::erase_if(kept_, [&](const auto& entry) { return entry.first < first_kept; });
  lock.unlock();
  const std::string older =
      fmt::format(R"({{"key":"{}","range_end":"{}"}})", to_base64(prefix_), to_base64(first_kept));
  return ask_object(gateway, {"/v3/kv/deleterange", older, true}, audit_limit).ok();
}

live::WriteAudit WriteOnceKeys::audit() {
  constexpr std::size_t most_examples = 5;
  const std::scoped_lock auditing(auditing_);
  Result<void> read;
  for (const Route& route : routes_) {
    read = read_back(route(), kept());
    if (read) break;
  }
  live::WriteAudit audit = audit_;
  if (!read) audit.why_unread = read.error().message;
  audit.lost = lost_.size();
  for (const auto& [key, acknowledged] : lost_) {
    audit.first_lost = audit.examples.empty() ? acknowledged.time : std::min(audit.first_lost, acknowledged.time);
    audit.last_lost = std::max(audit.last_lost, acknowledged.time);
    if (audit.examples.size() < most_examples)
      audit.examples.push_back(fmt::format("{}, acknowledged with revision {}", key, acknowledged.revision));
  }
  return audit;
}

}  // namespace faultline::etcd
