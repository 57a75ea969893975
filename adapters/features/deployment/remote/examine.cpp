// What is done on nodes without a run: trying what they can, and taking everything away.
#include <fmt/format.h>
#include <faultline/text.hpp>

#include "adapters/live/local/ports.hpp"
#include "client_ports.hpp"
#include "healing.hpp"
#include "history/base/phrases.hpp"

namespace faultline::live::remote {
namespace {

std::vector<std::string> lines_of(const NodeName& name, const std::vector<Swept>& swept) {
  std::vector<std::string> lines;
  for (const Swept& run : swept) {
    for (const std::string& line : run.done)
      lines.push_back(fmt::format("node {}: {} (run {})", name, escape_controls(line), run.run_id));
    for (const std::string& line : run.remaining)
      lines.push_back(fmt::format("node {}: remains: {} (run {})", name, escape_controls(line), run.run_id));
    if (run.live)
      lines.push_back(fmt::format("node {}: run {} is in progress, last seen {} ms ago", name, run.run_id, run.age_ms));
  }
  return lines;
}

class Examination {
 public:
  Examination(const RemoteOptions& options, RemoteNode& node)
      : options_(options), node_(node), entry_(node.link.node()) {}

  // Leaves its keeper listening on the node's ports.
  void by_itself(const Result<std::vector<Swept>>& swept) {
    if (swept) report.healed = lines_of(entry_.name, swept.value());
    // Nothing renews the keeper's lease during an upload, so that comes first.
    const Result<void> daemon = swept ? find_daemon() : Result<void>();
    if (!need("ssh", "node " + entry_.ssh.to_string(), swept ? node_.start_keeper() : swept.error())) return;
    const auto lacking = [&](const char* field) { return node_.hello.value(field, ""); };
    wish("filter", "--nemesis partition, directed", lacking("filter_error"));
    wish("clocks", entry_.settable_clock ? "--nemesis clock, by setting the machine's clock" : "--nemesis clock",
         lacking("clock_error"));
    wish("packets", "--nemesis packet, clog; triggers on frames", lacking("queue_error"));
    const bool is_found_later = target_of(options_).is_found_after_start();
    wish("disks", "--nemesis power, crash, disk: lost, torn, failing and slow writes; triggers on file system calls",
         is_found_later ? "the daemon is found by pid-file or pattern; let `start` stay in the foreground instead"
                        : lacking("disk_error"));
    if (!node_.hello.value("performs", true) && !is_found_later)
      report.abilities.back().remedy = "the order of calls is exact only from Linux 5.19 on";
    wish("pressure", "--nemesis pressure", lacking("pressure_error"));
    need("daemon", "--target " + options_.target, daemon);
    need("room", "free ports, and a place for data",
         node_.link.ask({{"do", "survey"}, {"service", service_of(options_, node_)}}));
    const auto listens = node_.link.ask(
        {{"do", "listen"}, {"address", node_.address}, {"ports", ports_of(entry_, options_.more_ports)}});
    if (target_of(options_).start.empty() && listens && !listens.value().value("is_local", false)) {
      need("address", node_.address,
           Result<void>(Error::environment("no interface of the node has it",
                                           "correct `address`; the address for ssh is `ssh-address`")));
    } else {
      wish("address", node_.address,
           node_.other_address.empty() || target_of(options_).start.empty()
               ? ""
               : "its name also resolves to " + node_.other_address +
                     ", which only partitions affect; give the address that its peers use");
    }
  }

  void among(const RemoteNodes& all) {
    constexpr Duration patience = std::chrono::seconds(2);
    if (node_.hello.is_null()) return;
    Json peers = Json::array();
    for (const auto& other : all) {
      if (!other->hello.is_null() && other.get() != &node_)
        peers.push_back(Json::array({other->address, other->link.node().peer_port}));
    }
    const auto probed =
        node_.link.ask({{"do", "probe"}, {"targets", peers}, {"limit_ns", patience.count()}, {"open", true}});
    const std::string silent =
        probed ? join(probed.value().value("silent", std::vector<std::string>()), ", ") : probed.error().message;
    const auto unless = [](bool is_open, const std::string& what) {
      return is_open ? Result<void>() : Error::environment(what, "open the port in the firewall");
    };
    need("peers", "connections to the other nodes", unless(silent.empty(), "it cannot reach " + silent));
    const Endpoint client{node_.address, entry_.client_port};
    need("clients", "connections from here",
         unless(knock(client, patience) == 0, "this machine cannot reach " + client.to_string()));
  }

  NodeReport report;

 private:
  bool need(const char* name, const std::string& enables, const auto& tried) {
    report.abilities.push_back(
        {entry_.name, name, tried ? "ok" : "missing", enables, tried ? "-" : tried.error().to_string()});
    return tried.ok();
  }
  void wish(const char* name, const std::string& enables, const std::string& lacking) {
    report.abilities.push_back(
        {entry_.name, name, lacking.empty() ? "ok" : "degraded", enables, lacking.empty() ? "-" : lacking});
  }

  // With its libraries. Of a start command only a plain first word can be looked for.
  Result<void> find_daemon() {
    const InventoryTarget target = target_of(options_);
    const std::string first = target.start.substr(0, target.start.find_first_of(" ;\n"));
    if (!target.start.empty() && (first.empty() || first.find_first_of("$=\"'(#~") != std::string::npos)) return {};
    const auto program = !target.upload.empty()
                             ? node_.link.upload(target.upload)
                             : Result<std::string>(!first.empty()          ? first
                                                   : target.binary.empty() ? options_.program
                                                                           : fill_in(target.binary, entry_));
    if (!program) return program.error();
    const auto lacks = node_.link.shell(fmt::format(
        R"(PATH=$PATH:/usr/sbin:/sbin; p=$(command -v {0}) || echo {0}; ldd "$p" 2>&1 | grep 'so.*not found'; :)",
        shell_word(program.value())));
    if (!lacks) return lacks.error();
    if (lacks.value().empty()) return {};
    const std::string& said = lacks.value();
    return Error::environment(
        "the node lacks " + escape_controls(split(said.substr(said.starts_with('\t') ? 1 : 0), '\n')[0]),
        "install it there, or name a static program as `upload` in [targets." + options_.target + "]");
  }

  const RemoteOptions& options_;
  RemoteNode& node_;
  const InventoryNode& entry_;
};

}  // namespace

NodeReport examine(const RemoteOptions& options) {
  const auto nodes = nodes_of(options, {}, fresh_run_id(), 2);
  if (!nodes) return {{{"", "nodes", "missing", "remote nodes", nodes.error().to_string()}}};
  constexpr std::size_t usual_concurrency = 10;
  const auto ports = ports_of_workers(usual_concurrency);
  NodeReport report{
      {{"", "ports", ports ? "ok" : "degraded", "--nemesis directed: clients are identified by their source ports",
        ports ? "-" : ports.error().to_string()}}};
  std::map<const RemoteNode*, Examination> each;
  for (const auto& node : nodes.value()) each.try_emplace(node.get(), options, *node);
  const Sweeps sweeps = connect_and_sweep(nodes.value());
  (void)on_each(nodes.value(), [&](RemoteNode& node) {
    return each.at(&node).by_itself(sweeps.at(node.link.node().name)), Result<void>();
  }).ok();
  (void)on_each(nodes.value(), [&](RemoteNode& node) {
    return each.at(&node).among(nodes.value()), Result<void>();
  }).ok();
  for (const auto& node : nodes.value()) {
    if (!node->hello.is_null()) (void)node->link.ask({{"do", "end"}}).ok();  // else its lease ends it
    std::ranges::move(each.at(node.get()).report.abilities, std::back_inserter(report.abilities));
    std::ranges::move(each.at(node.get()).report.healed, std::back_inserter(report.healed));
  }
  return report;
}

Result<std::vector<std::string>> uninstall(const RemoteOptions& options) {
  const auto nodes = nodes_of(options, {}, fresh_run_id(), 2);
  if (!nodes) return nodes.error();
  std::string checksum;
  for (int digit = 0; digit < 16; ++digit) checksum += "[0-9a-f]";
  std::vector<std::string> done;
  std::mutex mutex;
  const auto removed = on_each(nodes.value(), [&](RemoteNode& node) -> Result<void> {
    const std::lock_guard lock(mutex);  // hosts may share a home
    const NodeName& name = node.link.node().name;
    const auto swept = node.link.connect();
    if (!swept) return swept.error();
    const auto lines = lines_of(name, swept.value());
    if (std::ranges::any_of(swept.value(),
                            [](const Swept& run) { return !run.live && run.data != agent::DataState::original; }))
      return Error::environment("node " + name + ": its original data is not back",
                                "run `faultline doctor --inventory FILE`");
    if (std::ranges::any_of(swept.value(), [](const Swept& run) { return run.live || !run.remaining.empty(); }))
      return Error::environment(join(lines, "\n"));
    if (auto alone = node.start_keeper(); !alone) return alone;
    if (auto ended = node.link.ask({{"do", "end"}}); !ended) return ended.error();
    const std::string state = node.link.path(options.inventory.state);
    const auto left = node.link.shell(fmt::format(
        "cd {0}/bin && rm -f ./*-{1} ./*-{1}.*.part {2}.lock && cd / && {{ rmdir {0}/bin {0} || echo stays; }}",
        shell_word(state), checksum, name));
    if (!left) return left.error();
    done.insert(done.end(), lines.begin(), lines.end());
    done.push_back(
        fmt::format("node {}: removed {}", name,
                    left.value().empty() ? state : "agents and uploads; " + state + " holds other files, and stays"));
    return {};
  });
  if (!removed) return removed.error();
  return done;
}

}  // namespace faultline::live::remote
