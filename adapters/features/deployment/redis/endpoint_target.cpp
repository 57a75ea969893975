
#include <fmt/format.h>

#include <set>
#include <utility>

#include <faultline/text.hpp>

#include "adapters/features/deployment/members/run_mark.hpp"
#include "adapters/features/deployment/members/running_target.hpp"
#include "adapters/features/deployment/running_targets.hpp"
#include "adapters/features/redis/client.hpp"
#include "adapters/features/redis/connection.hpp"
#include "adapters/live/http/urls.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"

namespace faultline::redis {
namespace {

using Words = std::vector<std::string>;

Error bad_url(std::string_view why) {
  return Error::bad_input(fmt::format("--endpoints with --target redis: {}", why),
                          "write the host and port of one server, e.g. --endpoints 10.0.0.1:6379");
}

class EndpointTarget final : public live::RunningTarget {
 public:
  EndpointTarget(live::EndpointsOptions options, live::Endpoint given)
      : RunningTarget(std::move(options)), given_(std::move(given)) {
    if (options_.password.empty()) return;
    Words words{"AUTH", options_.password};
    if (!options_.user.empty()) words.insert(words.begin() + 1, options_.user);
    greeting_ = encode_command(words);
  }

  Result<void> set_up() override {
    if (const auto found = http::resolve(given_); !found) return found.error();
    const auto info = ask({"INFO", "server"});
    if (!info) return info.error();
    const std::string& text = info.value().text;
    const std::size_t at = text.find("redis_version:");
    if (at == std::string::npos) return Error::environment(given_.to_string() + " does not name a version of Redis");
    version_ = escape_controls(text.substr(at + 14, text.find('\r', at) - at - 14));
    is_up_ = true;
    return {};
  }
  std::vector<NodeName> nodes() const override { return {given_.to_string()}; }
  std::vector<NodeName> primaries() override { return nodes(); }
  std::unique_ptr<live::Client> open_client(boost::asio::any_io_executor executor, Process,
                                            const NodeName& node) override {
    return make_client(std::move(executor),
                       {.node = node,
                        .endpoint = given_,
                        .greeting = greeting_,
                        .codec = {.sets = options_.objects == Objects::sets, .key_prefix = key_prefix_},
                        .operation_timeout = options_.operation_timeout,
                        .is_refused = is_refused_});
  }
  // Each request logs in anew, and a password that has changed must not be tried again and again. So
  // the mark is watched only where the time of a deletion matters.
  void mark_data(bool has_commands) override {
    mark_.start(has_commands ? std::optional(std::chrono::seconds(1)) : std::nullopt, has_commands);
  }
  std::optional<Duration> time_since_deletion() override {
    return *is_refused_ ? std::nullopt : mark_.time_since_deletion();
  }
  std::optional<Error> lost() const override { return *is_refused_ ? wrong_password() : mark_.deletion(); }
  live::Endpoint client_endpoint(const NodeName&) const override { return given_; }
  std::map<std::string, std::string> describe() const override {
    return {{"redis", version_},
            {"node " + given_.to_string(), "redis " + version_},
            {"network", "a server that was already running; no faults"},
            {"key prefix", folder_}};
  }
  Result<void> tear_down() override {
    if (!std::exchange(is_up_, false)) return {};
    const auto removed = remove_folder(folder_);
    if (removed) return {};
    return Error::environment(fmt::format("keys of this run, which begin with {}, may remain in the server: {}",
                                          folder_, removed.error().message));
  }

 private:
  [[nodiscard]] Error wrong_password() const {
    return Error::environment(given_.to_string() + ": the user name or password is wrong",
                              "check --user and the source of its password");
  }

  // In steps, so that a big server is never held up.
  Result<std::set<std::string>> keys_under(const std::string& prefix) {
    std::set<std::string> keys;
    std::string cursor = "0";
    do {
      const auto found = ask({"SCAN", cursor, "MATCH", prefix + "*", "COUNT", "1000"});
      if (!found) return found.error();
      if (found.value().items.size() != 2) return Error::environment("SCAN is not understood");
      cursor = found.value().items[0].text;
      for (const Reply& key : found.value().items[1].items) keys.insert(key.text);
    } while (cursor != "0");
    return keys;
  }

  // Redis has no revisions: the number is a hash of names and contents.
  Result<std::map<std::string, std::int64_t>> folders(const std::string& prefix) override {
    if (auto reached = set_up(); !reached) return reached.error();
    const auto keys = keys_under(prefix);
    if (!keys) return keys.error();
    std::map<std::string, std::int64_t> hashes;
    for (const std::string& key : keys.value()) {
      const std::size_t end = key.find('/', prefix.size());
      if (end == std::string::npos) continue;
      const auto content = ask({"DUMP", key});
      if (!content) return content.error();
      hashes[key.substr(0, end + 1)] ^= static_cast<std::int64_t>(Value::list({key, content.value().text}).hash());
    }
    return hashes;
  }

  Result<bool> is_marked(const std::string& folder) override {
    const auto mark = ask({"MGET", live::mark_key(folder)});  // GET would fail on a key of another type.
    if (!mark) return mark.error();
    return std::ranges::contains(mark.value().items, live::mark_value(folder), &Reply::text);
  }

  // These ids change when the server restarts, or takes the data of another one.
  Result<std::string> origin_of_data() {
    const auto info = ask({"INFO"});
    if (!info) return info.error();
    std::vector<std::string> lines = split(info.value().text, '\n');
    std::erase_if(lines, [](const std::string& line) {
      return !line.starts_with("run_id:") && !line.starts_with("master_replid:");
    });
    return join(lines, "");
  }

  Result<void> write_mark() {
    const auto origin = origin_of_data();
    const auto written = origin ? ask({"SET", live::mark_key(folder_), live::mark_value(folder_)}) : origin.error();
    if (!written) return written.error();
    origin_of_mark_ = origin.value();
    return {};
  }

  Result<live::RunMark::State> read_mark() {
    using State = live::RunMark::State;
    const auto marked = is_marked(folder_);
    if (marked && marked.value()) return State::present;
    const auto origin = marked ? origin_of_data() : marked.error();
    if (!origin) return origin.error();
    return origin.value() == origin_of_mark_ ? State::deleted : State::lost;
  }

  Result<std::int64_t> remove_folder(const std::string& folder) override {
    constexpr std::size_t at_once = 1000;
    const auto keys = keys_under(folder);
    if (!keys) return keys.error();
    for (auto key = keys.value().begin(); key != keys.value().end();) {
      Words unlink{"UNLINK"};
      while (key != keys.value().end() && unlink.size() <= at_once) unlink.push_back(*key++);
      if (const auto gone = ask(unlink); !gone) return gone.error();
    }
    return static_cast<std::int64_t>(keys.value().size());
  }

  // An error of the server is one of ours, with what helps.
  Result<Reply> ask(const Words& words) {
    auto reply = call(given_, encode_command(words), options_.ready_limit, greeting_);
    const std::string text = !reply                                     ? reply.error().message
                             : reply.value().kind == Reply::Kind::error ? reply.value().text
                                                                        : "";
    if (text.empty()) return reply;
    if (text.find("NOAUTH") != std::string::npos)
      return Error::environment(given_.to_string() + ": authentication is enabled",
                                "give --user NAME:PASSWORD, or the password alone in REDISCLI_AUTH");
    if (text.find("WRONGPASS") != std::string::npos) return wrong_password();
    return Error::environment(
        fmt::format("{}: {}", given_.to_string(), escape_controls(clip(live::mask_secrets(text), 300))));
  }

  live::Endpoint given_;
  std::string greeting_, version_, origin_of_mark_;
  bool is_up_ = false;
  const std::shared_ptr<std::atomic<bool>> is_refused_ = std::make_shared<std::atomic<bool>>(false);
  live::RunMark mark_{folder_, {.write = [this] { return write_mark(); }, .read = [this] { return read_mark(); }}};
};

}  // namespace

Result<std::unique_ptr<live::RunningTarget>> make_endpoint_target(live::EndpointsOptions options) {
  if (options.urls.size() != 1) return bad_url("only one server can be tested");
  std::string_view rest = options.urls.front();
  if (rest.starts_with("rediss://") || options.certificates.are_named())
    return bad_url("Redis behind TLS is not supported");
  if (rest.starts_with("redis://")) rest.remove_prefix(8);
  if (rest.ends_with('/')) rest.remove_suffix(1);
  if (rest.find('@') != rest.npos) return bad_url("give the user name with --user, not in the URL");
  const std::size_t colon = rest.rfind(':');
  live::Endpoint given{std::string(rest.substr(0, colon)), 6379};
  if (colon != rest.npos) {
    const std::string_view port = rest.substr(colon + 1);
    given.port = parse_number<std::uint16_t>(port).value_or(0);
    if (given.port == 0) return bad_url(fmt::format("'{}' is not a port", escape_controls(port)));
  }
  if (given.host.empty() || given.host.find_first_of("/, ") != std::string::npos)
    return bad_url(fmt::format("'{}' is not a host", escape_controls(clip(given.host, 100))));
  return std::unique_ptr<live::RunningTarget>(std::make_unique<EndpointTarget>(std::move(options), std::move(given)));
}

}  // namespace faultline::redis
