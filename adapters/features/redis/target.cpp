#include <utility>

#include <faultline/live/cluster_target.hpp>
#include <faultline/text.hpp>

#include "adapters/options/catalogue.hpp"
#include "client.hpp"
#include "connection.hpp"
#include "target.hpp"

namespace faultline::redis {
namespace {

live::NodeSpec node_spec(const live::TargetOptions& options, const live::NodePlace& self,
                         std::span<const live::NodePlace>) {
  // Only its append-only file is to count; `save ""` leaves out the snapshots.
  return {.command = {"--port", std::to_string(self.addresses.client.port), "--bind", self.addresses.client.host,
                      "--protected-mode", "no", "--daemonize", "no", "--dir", self.data_directory.string(), "--save",
                      "", "--appendonly", "yes", "--appendfsync", options.fsync},
          .environment = {}};
}

// The version, once the server has read its file.
Result<std::string> ask_version(const live::Endpoint& endpoint, Duration limit) {
  const auto pong = call(endpoint, encode_command(std::vector<std::string>{"PING"}), limit);
  if (!pong) return pong.error();
  if (pong.value().kind != Reply::Kind::status)
    return Error::environment("PING was answered: " + escape_controls(clip(pong.value().text, 100)));
  const auto info = call(endpoint, encode_command(std::vector<std::string>{"INFO", "server"}), limit);
  if (!info) return info.error();
  constexpr std::string_view name = "redis_version:";
  const std::string& text = info.value().text;
  const std::size_t at = text.find(name);
  if (at == std::string::npos) return Error::environment("INFO does not name a version of Redis");
  const std::size_t begin = at + name.size();
  return text.substr(begin, text.find('\r', begin) - begin);
}

bool answers(const live::Endpoint& endpoint, Duration limit) { return ask_version(endpoint, limit).ok(); }

std::map<std::string, std::string> describe_server(const live::TargetOptions& options, const live::Daemons& daemons) {
  return {{"redis", daemons.version}, {"fsync", options.fsync}};
}

}  // namespace

std::unique_ptr<live::Target> make_target(live::TargetOptions options) {
  const auto client = [sets = options.objects == Objects::sets, timeout = options.operation_timeout](
                          boost::asio::any_io_executor executor, const NodeName& node, const live::ClientRoute& route) {
    return make_client(std::move(executor),
                       {.node = node, .endpoint = route.to, .codec = {.sets = sets}, .operation_timeout = timeout});
  };
  options.needs = {};  // its client does not leave from an address of its own, and there are no links between nodes
  return live::make_cluster_target(
      cli::redis_row.facts, std::move(options),
      {.node_spec = node_spec, .ready = ask_version, .leads = answers, .client = client, .describe = describe_server});
}

}  // namespace faultline::redis
