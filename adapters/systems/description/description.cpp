#include <faultline/systems/description.hpp>

#include <fmt/ranges.h>

#include <algorithm>
#include <fstream>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "pattern.hpp"
#include "section.hpp"

namespace faultline::systems {
namespace {

namespace fs = std::filesystem;

Allowed with(Allowed some, const Allowed& more) {
  some.insert(some.end(), more.begin(), more.end());
  return some;
}

// "GET /kv/{key}"
Mapping request_at(Section& section, std::string_view key, const Allowed& allowed) {
  const auto parts = split(section.text(key, allowed), ' ');
  if (parts.size() == 2 && !parts[0].empty() && parts[1].starts_with('/'))
    return {.method = parts[0], .path = parts[1]};
  section.complain(key, fmt::format(R"({0} is a method and a path: {0} = "GET /path")", key));
  return {};
}

// With those of `common` that it does not replace. Names are compared in any case.
Texts headers_at(Section& section, const Allowed& allowed, const Texts& common = {}) {
  Texts headers;
  const auto add = [&headers](const std::string& name, const std::string& text) {
    const auto lower = [](unsigned char c) { return std::tolower(c); };
    const auto is_same = [&](const auto& header) { return std::ranges::equal(header.first, name, {}, lower, lower); };
    if (std::ranges::none_of(headers, is_same)) headers.emplace(name, text);
  };
  for (const auto& [name, text] : section.texts("headers", allowed)) {
    if (name.empty() || name.find_first_of("\r\n: ") != std::string::npos ||
        text.find_first_of("\r\n") != std::string::npos)
      section.complain("headers",
                       fmt::format("headers: '{}' must be one word with one line of text; give each header a key",
                                   escape_controls(name)));
    add(name, text);
  }
  for (const auto& [name, text] : common) add(name, text);
  return headers;
}

class DescriptionReader {
 public:
  explicit DescriptionReader(const fs::path& file) { system_.file = fs::absolute(file).lexically_normal(); }

  Description read(Section top) {
    system_.name = top.text("name", {}, system_.file.stem());
    system_.is_durable = top.find("durable") == nullptr || top.flag("durable");
    read_node(top.section("node"));
    read_cluster(top.section("cluster"));
    read_membership(top.section("membership"));
    read_client(top.section("client"));
    read_workloads(top.section("workloads"));
    if (system_.workloads.empty())
      top.complain("client", "these requests are enough for no workload; `register` needs read and write");
    return std::move(system_);
  }

 private:
  // A daemon starts in its data directory, perhaps on another machine: words that name something beside the description become whole paths.
  Command located(Command command) {
    for (std::string& word : command) {
      const std::size_t begin = word.starts_with('-') ? word.find('=') + 1 : 0;
      const std::string name = word.substr(begin);
      const fs::path path = (system_.file.parent_path() / name).lexically_normal();
      std::error_code ignored;
      const bool is_program = &word == &command.front() && name.find('/') != name.npos && placeholders_in(name).empty();
      if (name.starts_with('/') || name.find_first_of("./") == name.npos ||
          !(is_program || fs::is_regular_file(path, ignored)))
        continue;
      word = word.substr(0, begin) + path.string();
      if (fs::exists(path, ignored) && std::ranges::count(system_.node.uploads, path.string()) == 0)
        system_.node.uploads.push_back(path);
    }
    return command;
  }

  void read_ports(Section& section) {
    NodeDescription& node = system_.node;
    std::vector<std::string> names;
    if (const toml::node* ports = section.find("ports"); ports != nullptr && ports->is_table()) {
      Section numbers = section.section("ports");
      names = numbers.keys();
      for (const std::string& name : names) {
        for (const unsigned number : numbers.numbers(name, 1, UINT16_MAX))
          node.port_numbers[name] = static_cast<std::uint16_t>(number);
      }
    } else {
      names = section.words("ports");
    }
    const Allowed lists{"peers", "others", "nodes"};
    for (const std::string& name : names) {
      if (std::ranges::count(with(of_node_, lists), name) > 0 || placeholders_in("{" + name + "}") != Allowed{name})
        section.complain("ports",
                         fmt::format("ports: '{}' is taken, or no word of small letters", escape_controls(name)));
      if (std::ranges::count(node.ports, name) == 0) node.ports.push_back(name);
    }
    for (const std::string& name : node.ports) of_node_ = with(of_node_, {name, name + ".port"});
    of_cluster_ = with(of_node_, lists);
  }

  Probe read_probe(Section& section) {
    Probe probe{.port = section.text("on", {}, section.text("tcp", {}, "client")),
                .run = section.words("run", of_cluster_),
                .says = section.text("says", of_cluster_)};
    if (section.find("http") != nullptr) probe.http = request_at(section, "http", of_cluster_);
    if (probe.http && !probe.run.empty()) section.complain("run", "either `http` or `run` asks the node, not both");
    if (std::ranges::count(system_.node.ports, probe.port) == 0)
      section.complain("on", fmt::format("there is no port '{}': add it to [node] ports", escape_controls(probe.port)));
    return probe;
  }

  void read_probes(Section& section) {
    Section ready = section.section("ready");
    system_.node.ready = read_probe(ready);
    const auto limit = parse_duration(ready.text("within", {}, "30s"));
    limit ? void(system_.node.ready_limit = limit.value())
          : ready.complain("within", R"(within: a duration needs a unit: "30s")");
    const auto recovery = parse_duration(section.text("recovers-within", {}, "0s"));
    if (!recovery || (section.find("recovers-within") != nullptr && recovery.value() <= Duration::zero()))
      section.complain("recovers-within", R"(recovers-within: a duration above zero needs a unit: "60s")");
    const bool is_given = recovery && recovery.value() > Duration::zero();
    system_.node.recovery_limit =
        is_given ? recovery.value() : std::max(system_.node.recovery_limit, system_.node.ready_limit);
    if (Section leader = section.section("leader")) {
      const Probe& probe = system_.node.leader.emplace(read_probe(leader));
      if (!probe.http && probe.run.empty()) leader.complain("run", "leader needs `http` or `run` to ask the node");
    }
    if (Section status = section.section("status")) system_.node.status = read_status(status);
  }

  StatusDescription read_status(Section& section) {
    StatusDescription status;
    if (const Value leader = section.value("leader", {}); !leader.is_null())
      status.leader = leader.is_string() ? std::string(leader.as_text()) : to_json(leader);
    if (section.find("log") != nullptr) {
      const std::vector<std::string> patterns = section.patterns("log");
      status.log = patterns.empty() ? "" : patterns.front();
      const auto names = [&](const char* group) { return status.log.find(group) != std::string::npos; };
      if (patterns.size() > 1 || (!patterns.empty() && !names("<role>") && !names("<term>") && !names("<commit>")))
        section.complain("log", R"(log is one pattern with named groups, as 'now (?<role>\w+) in term (?<term>\d+)')");
      return status;
    }
    const Probe& probe = status.probe.emplace(read_probe(section));
    if (!probe.http && probe.run.empty()) section.complain("run", "status needs `http`, `run` or `log`");
    bool has_field = false;
    for (const auto& [key, pointer] : {std::pair("role", &status.role),
                                       {"term", &status.term},
                                       {"commit", &status.commit},
                                       {"applied", &status.applied},
                                       {"digest", &status.digest}}) {
      if (section.find(key) == nullptr) continue;
      has_field = true;
      *pointer = section.text(key);
      if (!pointer->starts_with('/')) section.complain(key, fmt::format(R"({0} is a JSON pointer, as "/{0}")", key));
    }
    if (!has_field) section.complain("role", R"(status needs a field to read, as role = "/role" or term = "/term")");
    return status;
  }

  void read_cluster(Section section) {
    system_.form = section.commands("form", of_cluster_);
    system_.checks = section.commands("check", of_cluster_);
  }

  void read_node(Section section) {
    NodeDescription& node = system_.node;
    read_ports(section);
    const Allowed of_start = with(of_cluster_, {"before"});
    const bool starts = section.find("start") != nullptr;
    if (starts) node.versions.push_back(located(section.words("start", of_start)));
    for (const Command& command : section.commands("upgrade", of_start)) node.versions.push_back(located(command));
    node.peers = section.text("peers", of_node_, node.peers);
    node.separator = section.text("separator", {}, node.separator);
    node.environment = section.texts("environment", of_start);
    read_probes(section);
    node.fatal = section.patterns("fatal");
    node.harmless = section.patterns("harmless");
    node.files = section.words("files");
    node.user = section.text("user");
    for (const Command& command : section.commands("first", of_cluster_)) node.first.push_back(located(command));
    node.before = located(section.words("before", of_cluster_));
    node.after = section.text("after");
    node.container = section.text("container", {"index", "name"});
    if (const std::string file = section.text("compose"); !file.empty())
      node.compose = system_.file.parent_path() / file;
    node.services = section.words("services");
    node.runtime = section.text("runtime");
    Section client_ports = section.section("client-ports");
    for (const std::string& name : client_ports.keys()) {
      for (const unsigned port : client_ports.numbers(name, 1, UINT16_MAX))
        node.client_ports[name] = static_cast<std::uint16_t>(port);
    }
    if (starts && client_ports) section.complain("client-ports", "client-ports is for containers, not for `start`");
    if (starts + !node.container.empty() + !node.compose.empty() > 1)
      section.complain("start", "a node has one of `start`, `container` and `compose`");
    if (starts && !node.port_numbers.empty())
      section.complain(
          "ports",
          R"(the ports of a daemon are given to it, as {client.port}: name them alone, ports = ["client", "peer"])");
    for (const char* key : {"upgrade", "environment", "user", "first", "before", "after"}) {
      if (!starts && section.find(key) != nullptr)
        section.complain(key, fmt::format("{} is for a daemon: there is no `start`", key));
    }
  }

  void read_membership(Section section) {
    if (!section) return;
    const Allowed allowed = with(of_cluster_, {"contact", "contact.port"});
    system_.membership = {section.words("add", allowed), section.words("remove", allowed),
                          section.words("promote", allowed), section.words("join", of_cluster_)};
    if (section.find("remove") == nullptr)
      section.complain("remove", R"([membership] needs remove = ["./ctl", "remove", "{name}", "--at={contact}"])");
  }

  Mapping read_mapping(Section section, const std::string& f, const Texts& headers) {
    Allowed allowed = with(of_cluster_, {"process"});
    for (const std::string& name : f == "cas" ? Allowed{"key", "from", "to"} : Allowed{"key", "value"})
      allowed = with(allowed, {name, name + ".text", name + ".base64"});
    Mapping mapping = request_at(section, "request", allowed);
    mapping.headers = headers_at(section, allowed, headers);
    mapping.error = section.text("error");
    if (!mapping.error.empty() && !mapping.error.starts_with('/'))
      section.complain("error", R"(error is a JSON pointer, as "/status/message")");
    mapping.body = section.text("body", allowed);
    mapping.json = section.value("json", allowed);
    if (!mapping.json.is_null() && !mapping.body.empty())
      section.complain("json", "a request has `body` or `json`, not both");
    mapping.value = section.text("value", {"key"}, mapping.value);
    if (mapping.value != "text" && mapping.value != "json" && !mapping.value.starts_with('/'))
      section.complain("value", R"(value is "text", "json" or a JSON pointer, as "/node/value")");
    mapping.is_base64 = section.flag("base64");
    if (section.find("done") != nullptr) mapping.done = section.text("done");
    if (mapping.done && *mapping.done != "json" && !mapping.done->starts_with('/'))
      section.complain("done", R"(done is "json" or a JSON pointer, as "/succeeded")");
    const toml::node* absent = section.find("absent");
    mapping.may_be_missing = absent != nullptr && absent->value_or(std::string()) == "missing";
    if (!mapping.may_be_missing) mapping.absent = section.numbers("absent", 200, 599);
    mapping.refused = section.numbers("refused", 200, 599);
    return mapping;
  }

  void read_client(Section section) {
    ClientDescription& client = system_.client;
    const Allowed allowed = with(of_cluster_, {"build", "worker"});
    client.run = section.words("run", allowed);
    client.build = section.commands("build", {"build", "here"});
    client.environment = section.texts("environment", allowed);
    client.reconnects = section.flag("reconnects");
    Section http = section.section("http");
    client.certainly_not = http.numbers("certainly-not", 300, 599);
    const Texts headers = headers_at(http, of_cluster_);
    std::set<std::string> functions{"delete"};
    for (const WorkloadInfo& workload : workloads()) {
      for (const std::string& f : split(workload.functions, '|')) functions.insert(f);
    }
    for (const std::string& f : functions) {
      if (http.find(f) != nullptr) client.http[f] = read_mapping(http.section(f), f, headers);
    }
    if ((section.find("run") != nullptr) != client.http.empty())
      section.complain(
          "run",
          R"(a client is either a program, [client] run = ["./client", "{client}"], or requests under [client.http])");
  }

  void read_workloads(Section section) {
    const auto& http = system_.client.http;
    for (const WorkloadInfo& workload : workloads()) {
      const bool is_named = static_cast<bool>(section.section(workload.name));
      std::vector<std::string> lacking = split(workload.functions, '|');
      std::erase_if(lacking, [&](const std::string& f) { return http.empty() || http.contains(f); });
      if (is_named && !lacking.empty())
        section.complain(workload.name, fmt::format("{} needs requests under [client.http] for: {}", workload.name,
                                                    fmt::join(lacking, ", ")));
      if (is_named || (section.keys().empty() && lacking.empty())) system_.workloads.push_back(workload);
    }
    // An unknown name is a problem of its own.
    if (system_.workloads.empty() && !section.keys().empty()) system_.workloads.push_back(workloads().front());
  }

  Description system_;
  Allowed of_node_{"name", "index", "host", "data", "run", "here", "advertise", "advertise.port"};
  Allowed of_cluster_;  // and the lists of nodes
};

}  // namespace

Result<Description> parse_description(const std::string& text, const fs::path& file) {
  Problems problems;
  Description system;
  try {
    const toml::table table = toml::parse(utf8_text(text));
    system = DescriptionReader(file).read({&table, problems});
  } catch (const toml::parse_error& error) {
    problems.emplace(std::pair(error.source().begin.line, error.source().begin.column),
                     without_escapes(error.description()));
  }
  if (problems.empty()) return system;
  std::vector<std::string> lines;
  for (const auto& [at, problem] : problems)
    lines.push_back(fmt::format("{}:{}:{}: error: {}", file.string(), at.first, at.second, problem));
  return Error::bad_input(join(lines, "\n"));
}

Result<Description> read_description(const fs::path& given) {
  constexpr std::uintmax_t most_bytes = 1 << 20;
  std::error_code error;
  const fs::path file = fs::is_directory(given, error) ? given / "system.toml" : given;
  const std::uintmax_t bytes = fs::file_size(file, error);
  std::ifstream in;
  if (!error && bytes <= most_bytes) in.open(file, std::ios::binary);
  if (in.is_open()) return parse_description({std::istreambuf_iterator<char>(in), {}}, file);
  return Error::bad_input(
      fmt::format("{}: error: {}", file.string(), error ? error.message() : "it is not readable, or larger than 1 MiB"),
      "name the description of a system; `faultline init NAME` writes one");
}

std::optional<std::string> lines_for(const Description& system, std::string_view kind) {
  if (system.node.versions.empty()) return std::nullopt;
  if (kind == "upgrade" && system.node.versions.size() < 2) return R"([node] upgrade = [["./next-version", …]])";
  if ((kind == "membership" || kind == "wipe") && !system.membership) return "[membership] remove = […], add = […]";
  return std::nullopt;
}

std::string container_of(const Description& system, std::size_t number) {
  return filled(system.node.container, {{"index", std::to_string(number)}, {"name", fmt::format("n{}", number)}});
}

}  // namespace faultline::systems
