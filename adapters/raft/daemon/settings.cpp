#include "settings.hpp"

#include <fmt/format.h>
#include <getopt.h>

#include <algorithm>
#include <charconv>

#include "history/base/fnv.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"

namespace faultline::raft::daemon {
namespace {

constexpr const char* version = "raftd 0.1.0";

Result<HostPort> parse_host_port(const std::string& text) {
  const auto bad = [&] {
    return Error::bad_input(fmt::format("'{}' is not HOST:PORT", text), "e.g. 127.0.0.1:2379, or [::1]:2379");
  };
  const std::size_t colon = text.rfind(':');
  if (colon == std::string::npos || colon == 0) return bad();
  HostPort address;
  const char* const end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data() + colon + 1, end, address.port);
  if (error != std::errc{} || stopped != end) return bad();
  address.host = text.substr(0, colon);
  if (address.host.front() == '[' && address.host.back() == ']') {
    address.host = address.host.substr(1, address.host.size() - 2);
  }
  return address;
}

struct Flag {
  const char* name;
  std::string_view value;  // a placeholder, or the choices between '|'; empty if it takes none
  std::string_view help;
  std::string_view preset = {};
};
constexpr Flag flags[] = {
    {"id", "N", "this node's number, as in --cluster"},
    {"cluster", "1=HOST:PORT,2=HOST:PORT,…",
     "where each node listens for its peers, and after a / for its clients; the same on every node"},
    {"token", "NAME", "the cluster's name: nodes of other clusters are refused", "raftd"},
    {"join", "", "start empty, to be added to a running cluster; --cluster names its members and this node"},
    {"listen", "HOST:PORT", "the address for clients"},
    {"peer-listen", "HOST:PORT", "the address for peers, if it differs from --cluster's"},
    {"data", "DIR", "the directory of log and snapshots"},
    {"events", "FILE", "file for the event log, as JSON lines (default: stdout)"},
    {"election-timeout", "DURATION", "time without a leader before an election", "1s"},
    {"heartbeat", "DURATION", "time between a leader's heartbeats", "100ms"},
    {"reads", "index|lease|local",
     "index: confirmed by a majority; lease: correct only if the clocks are; local: unconfirmed, and may be stale",
     "index"},
    {"max-clock-drift", "SHARE", "for lease reads: 0.01 says no clock is more than 1 % fast or slow"},
    {"fsync", "always|off", "off: survives kill -9, not power loss", "always"},
    {"prevote", "on|off", "ask for votes before starting an election", "on"},
    {"snapshot-entries", "N",
     "applied entries between two snapshots, or more until they are as large as the last snapshot; 0: never", "10000"},
    {"version", "", "print the version"},
    {"help", "", "print this help"},
};

std::string help_text() {
  std::string text =
      "raftd: a replicated key-value store that speaks etcd's v3 JSON gateway. For test networks only.\n\n"
      "usage: raftd --id N --cluster MEMBERS --data DIR [OPTIONS]\n"
      "       raftd dump FILE    print a .wal or .snap file, record by record\n\n";
  for (const Flag& flag : flags) {
    const std::string preset = flag.preset.empty() ? "" : fmt::format(" (default: {})", flag.preset);
    text += fmt::format("  --{} {}\n      {}{}\n", flag.name, flag.value, flag.help, preset);
  }
  return text;
}

// The text of every flag by its name, before it means something. It is "on" for a flag that takes no value.
using Given = std::map<std::string_view, std::string>;

Error bad_usage(std::string message) { return Error::bad_input(std::move(message), "see raftd --help"); }

Result<Given> read_flags(int argc, char** argv) {
  Given given;
  std::vector<option> options;
  for (const Flag& flag : flags) {
    given[flag.name] = flag.preset;
    options.push_back({flag.name, flag.value.empty() ? no_argument : required_argument, nullptr, 0});
  }
  options.emplace_back();
  while (optind < argc) {
    const std::string_view word = argv[optind], typed = word.substr(0, word.find('='));
    int index = 0;
    const int found = ::getopt_long(argc, argv, "+:h", options.data(), &index);
    if (found == 'h') return Given{{"help", "on"}};
    // getopt_long takes the next word for the value, even if that is a flag.
    const bool has_flag_as_value =
        found == 0 && typed == word && optarg != nullptr && std::string_view(optarg).starts_with("--");
    if (found == ':' || has_flag_as_value) return bad_usage(fmt::format("{} needs a value", word));
    const Flag& flag = flags[index];
    // getopt_long accepts abbreviations, which a new flag could make ambiguous.
    if (found != 0 || typed.substr(2) != flag.name) return bad_usage(fmt::format("unknown argument '{}'", word));
    const std::string value = flag.value.empty() ? "on" : optarg;
    if (flag.value.contains('|') && !std::ranges::contains(split(flag.value, '|'), value))
      return bad_usage(fmt::format("{} cannot be '{}', only {}", typed, value, flag.value));
    given[flag.name] = value;
  }
  return given;
}

Result<void> read_cluster(const std::string& text, Settings& settings) {
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::string part = text.substr(at, end - at);
    at = end + 1;
    std::uint64_t id = 0;
    const auto [stopped, error] = std::from_chars(part.data(), part.data() + part.size(), id);
    if (error != std::errc{} || id == 0 || stopped == part.data() + part.size() || *stopped != '=') {
      return Error::bad_input(fmt::format("--cluster: '{}' is not ID=HOST:PORT", part),
                              "e.g. --cluster 1=10.0.0.1:2380,2=10.0.0.2:2380,3=10.0.0.3:2380");
    }
    auto address = parse_member_address(stopped + 1);
    if (!address) return Error::bad_input("--cluster: " + address.error().message, address.error().remedy);
    if (!settings.cluster.emplace(id, address.value()).second) {
      return Error::bad_input(fmt::format("--cluster names node {} twice", id), "give each node one address");
    }
  }
  return {};
}

Result<void> read_times(const Given& given, Settings& settings) {
  const auto election = parse_duration(given.at("election-timeout"));
  if (!election) return Error::bad_input("--election-timeout: " + election.error().message, election.error().remedy);
  const auto heartbeat = parse_duration(given.at("heartbeat"));
  if (!heartbeat) return Error::bad_input("--heartbeat: " + heartbeat.error().message, heartbeat.error().remedy);
  settings.election_timeout = election.value();
  settings.heartbeat = heartbeat.value();
  if (heartbeat.value() <= Duration::zero() || election.value() <= heartbeat.value()) {
    return Error::bad_input(
        fmt::format("--election-timeout {} is not above --heartbeat {}: every heartbeat would come too late",
                    faultline::to_text(election.value()), faultline::to_text(heartbeat.value())),
        "use about ten heartbeats, and at least five to tolerate jitter");
  }
  if (election.value() < 5 * heartbeat.value()) {
    settings.warnings.push_back(
        fmt::format("election timeout {} is below five heartbeats of {}: late heartbeats will depose leaders",
                    faultline::to_text(election.value()), faultline::to_text(heartbeat.value())));
  }
  return {};
}

Result<void> read_modes(const Given& given, Settings& settings) {
  settings.reads = given.at("reads") == "index"   ? ReadMode::index
                   : given.at("reads") == "lease" ? ReadMode::lease
                                                  : ReadMode::local;
  settings.fsync = given.at("fsync") == "always";
  settings.pre_vote = given.at("prevote") == "on";
  if (const std::string& text = given.at("max-clock-drift"); !text.empty()) {
    settings.max_clock_drift = parse_number<double>(text);
    const double drift = settings.max_clock_drift.value_or(-1);
    if (!(drift >= 0 && drift <= 0.999)) return bad_usage("--max-clock-drift must be a number from 0 to 0.999");
  }
  if (settings.reads == ReadMode::lease && !settings.max_clock_drift) {
    return Error::bad_input("--reads=lease relies on the clocks: it needs --max-clock-drift",
                            "e.g. --max-clock-drift 0.01, if no clock is more than 1 % fast or slow");
  }
  if (settings.reads == ReadMode::local)
    settings.warnings.emplace_back(
        "reads are local and the quorum is not checked: a deposed leader answers stale values");
  if (!settings.fsync) settings.warnings.emplace_back("fsync is off: a power loss loses acknowledged writes");
  if (!settings.pre_vote) settings.warnings.emplace_back("pre-vote is off: a node that rejoins deposes the leader");
  return {};
}

Result<void> interpret(const Given& given, Settings& settings) {
  for (const char* name : {"id", "cluster", "data"}) {
    if (given.at(name).empty()) return bad_usage(fmt::format("--{} is missing", name));
  }
  const std::uint64_t id = parse_number<std::uint64_t>(given.at("id")).value_or(0);
  if (id == 0) return bad_usage("--id must be a positive number");
  const auto snapshot_entries = parse_number<std::uint64_t>(given.at("snapshot-entries"));
  if (!snapshot_entries) return bad_usage("--snapshot-entries must be a number");
  settings.id = {id};
  settings.snapshot_entries = *snapshot_entries;
  settings.token = given.at("token");
  settings.join = given.at("join") == "on";
  settings.data = given.at("data");
  settings.events = given.at("events");
  if (auto read = read_cluster(given.at("cluster"), settings); !read) return read;
  const auto self = settings.cluster.find(id);
  if (self == settings.cluster.end()) {
    return Error::bad_input(fmt::format("--cluster does not name node {} itself", id), "give every node the same list");
  }
  settings.peer_listen = self->second.peer;
  const std::pair<const std::string*, HostPort*> listeners[] = {{&given.at("listen"), &settings.listen},
                                                                {&given.at("peer-listen"), &settings.peer_listen}};
  for (const auto& [text, address] : listeners) {
    if (text->empty()) continue;
    auto parsed = parse_host_port(*text);
    if (!parsed) return parsed.error();
    *address = parsed.value();
  }
  if (given.at("listen").empty()) {
    if (!self->second.client) {
      return Error::bad_input("no address for clients is given", "give --listen HOST:PORT");
    }
    settings.listen = *self->second.client;
  }
  if (settings.join && settings.cluster.size() == 1) {
    return Error::bad_input("--join: --cluster must name at least one other node",
                            "name the members of the running cluster, and this node");
  }
  if (auto read = read_times(given, settings); !read) return read;
  return read_modes(given, settings);
}

}  // namespace

std::string HostPort::to_string() const {
  return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port) : fmt::format("[{}]:{}", host, port);
}

std::string to_text(const MemberAddress& address) {
  return address.client ? address.peer.to_string() + "/" + address.client->to_string() : address.peer.to_string();
}

Result<MemberAddress> parse_member_address(const std::string& text) {
  MemberAddress address;
  const std::size_t slash = text.find('/');
  auto peer = parse_host_port(text.substr(0, slash));
  if (!peer) return peer.error();
  address.peer = peer.value();
  if (slash != std::string::npos) {
    auto client = parse_host_port(text.substr(slash + 1));
    if (!client) return client.error();
    address.client = client.value();
  }
  return address;
}

std::variant<Settings, Ending> read_settings(int argc, char** argv) {
  Settings settings;
  const auto refusal = [](const Error& error) { return Ending{64, "raftd: " + error.to_string() + "\n"}; };
  if (argc > 1 && std::string_view(argv[1]) == "dump") {
    if (argc != 3 || argv[2][0] == '-') return refusal(bad_usage("dump takes one .wal or .snap file"));
    settings.dump = argv[2];
    return settings;
  }
  const auto given = read_flags(argc, argv);
  if (!given) return refusal(given.error());
  if (given.value().at("help") == "on") return Ending{0, help_text()};
  if (given.value().at("version") == "on") return Ending{0, std::string(version) + "\n"};
  if (auto read = interpret(given.value(), settings); !read) return refusal(read.error());
  return settings;
}

// FNV-1a, so that every node computes the same.
std::uint64_t cluster_id(const Settings& settings) {
  const std::uint64_t hash = fnv1a(settings.token);
  return hash == 0 ? 1 : hash;
}

}  // namespace faultline::raft::daemon
