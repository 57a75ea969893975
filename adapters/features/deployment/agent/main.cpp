// faultline-agent: the harness's hands on a remote node. One static program, uploaded by the harness, run over ssh.
//
//   faultline-agent checksum FILE                  its SHA-256 in hexadecimal
//   faultline-agent sweep --state DIR --node NAME  undoes what dead runs left on this node; a JSON object a line
//   faultline-agent heal --folder DIR              undoes what that run left; its harness is known to be dead
//   faultline-agent rescue --folder DIR            the same, by the guard of a keeper that has ended
//   faultline-agent restore --folder DIR           puts back the data that this run has blocked; no node has a copy
//   faultline-agent relay --folder DIR --run ID --node NAME --time-to-live-ms N --start yes|no
//                         [--harness-boot ID] [--set-clock yes|no]
//                                                  requests from stdin, replies to stdout: see NodeService and Keeper
//   faultline-agent serve --folder DIR --run ID --node NAME --time-to-live-ms N
//                                                  the same in a sidecar, as one process that ends with its input
//
// Room: it lies beside ssh/ and remote/, since it is the far end of the same conversation; it shares the live room's parts (daemons,
// journal, packet filter, clocks), compiled for it alone, because nodes have none of our libraries.
#include <fmt/format.h>

#include <cstdio>
#include <map>
#include <string>
#include <string_view>

#include "history/base/parse_number.hpp"
#include "history/base/read_bytes.hpp"
#include "history/base/sha256.hpp"
#include "relay.hpp"
#include "sweep.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;
using Options = std::map<std::string, std::string>;

int fail(const Error& error) {
  fmt::print(stderr, "{}\n", error.to_string());
  return 3;
}

int checksum(const fs::path& file) {
  const auto bytes = read_bytes(file);
  if (!bytes) return fail(Error::environment("cannot read " + file.string()));
  fmt::print("{}\n", hexadecimal(sha256(*bytes)));
  return 0;
}

void print(const Json& found) {
  if (!found.is_null()) fmt::print("{}\n", found.dump(-1, ' ', false, Json::error_handler_t::replace));
}

std::string lapsed_text(const fs::path& folder) {
  std::ifstream in(folder / "lapsed");
  std::string all;
  for (std::string line; std::getline(in, line);) all += (all.empty() ? "" : "; ") + line;
  return all;
}

int run_relay(const Options& options, const fs::path& folder, bool is_sidecar) {
  const auto of = [&](const char* name) {
    const auto found = options.find(name);
    return found == options.end() ? std::string() : found->second;
  };
  if (is_sidecar || of("start") == "yes") {
    const long limit = leading_number<long>(of("time-to-live-ms")).value_or(0);
    if (limit <= 0) return fail(Error::bad_input("--time-to-live-ms needs a number"));
    const NodeService::Options node{.folder = folder,
                                    .run_id = of("run"),
                                    .node = of("node"),
                                    .harness_boot_id = of("harness-boot"),
                                    .set_clock = of("set-clock") == "yes"};
    const auto started = (is_sidecar ? serve_in_sidecar : start_keeper)(node, std::chrono::milliseconds(limit));
    if (!started) return fail(started.error());
    if (is_sidecar) return 0;
  }
  const auto keeper = connect_to_keeper(folder);
  if (!keeper) {
    const std::string lapsed = lapsed_text(folder);
    return fail(lapsed.empty() ? keeper.error() : Error::environment("the node has healed itself: " + lapsed));
  }
  relay(keeper.value().get());
  return 0;
}

int run(const std::string& verb, const std::vector<std::string>& words) {
  if (verb == "checksum" && words.size() == 1) return checksum(words[0]);
  Options options;
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
    if (words[i].starts_with("--")) options[words[i].substr(2)] = words[i + 1];
  }
  const fs::path folder = options.contains("folder") ? fs::absolute(options["folder"]) : fs::path();
  if (verb == "sweep" && options.contains("state")) {
    for (const Json& found : sweep(fs::absolute(options["state"]), options["node"])) print(found);
    return 0;
  }
  if (verb == "heal" && options.contains("folder")) {
    print(sweep_run(folder, true));
    return 0;
  }
  if (verb == "restore" && options.contains("folder")) return print(restore_run(folder)), 0;
  if (verb == "rescue" && options.contains("folder")) return rescue(folder), 0;
  if ((verb == "relay" || verb == "serve") && options.contains("folder"))
    return run_relay(options, folder, verb == "serve");
  return fail(Error::bad_input(
      "usage: faultline-agent checksum FILE | sweep | heal | relay; faultline runs this program itself"));
}

}  // namespace
}  // namespace faultline::live::agent

int main(int count, char** words) {
  try {
    return faultline::live::agent::run(count > 1 ? words[1] : "", {words + std::min(count, 2), words + count});
  } catch (const std::exception& e) {
    fmt::print(stderr, "{}\n", e.what());
    return 3;
  }
}
