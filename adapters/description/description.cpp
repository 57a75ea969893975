#include <faultline/systems/description.hpp>

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <sstream>

#include <faultline/formats.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>

#include "adapters/live/secrets/secret_search.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/toml_text.hpp"
#include "globs.hpp"
#include "history/base/phrases.hpp"
#include "parameters.hpp"
#include "pattern.hpp"
#include "run_tables.hpp"
#include "workloads/padding.hpp"
#include "workloads/proposed.hpp"

namespace faultline::systems {
namespace {

namespace fs = std::filesystem;

void read_clock_promise(Section& top, Description& system) {
  system.read_lease = top.text("read-lease");
  if (!system.read_lease.empty() && system.read_lease != "none" && system.read_lease != "wall-clock") {
    top.complain("read-lease",
                 R"(read-lease is "none" or "wall-clock"; for a lease on the monotonic clock, set max-clock-drift)");
  }
  const toml::node* drift = top.find("max-clock-drift");
  if (drift == nullptr) return;
  system.max_clock_drift = drift->value<double>();
  const double share = system.max_clock_drift.value_or(0);
  const bool is_share = share > 0 && share < 1;
  if (!is_share) top.complain("max-clock-drift", "max-clock-drift is a number between 0 and 1; 0.01 is 1 %");
  if (system.read_lease == "none")
    top.complain("max-clock-drift", R"(max-clock-drift bounds a lease; remove it, or remove read-lease = "none")");
}

class DescriptionReader {
 public:
  DescriptionReader(const fs::path& file, Reading& reading) : file_(file), reading_(reading) {
    system_.file = fs::absolute(file).lexically_normal();
  }

  Description read(const toml::table& table) {
    Section top(&table, reading_);
    system_.name = top.text("name", {}, system_.file.stem());
    system_.about = top.text("about");
    system_.is_durable = top.flag("durable", true);
    system_.takes_snapshots = top.flag("snapshots", true);
    read_clock_promise(top, system_);
    system_.is_keyed = top.flag("keyed", true);
    system_.model = noted(top.words("model"));
    system_.sizes = read_sizes(top);
    system_.needs = read_needs(top.section("needs"));
    for (const Need& need : system_.needs) {
      system_.paths[need.name] = need.programs.empty() ? need.files.front() : need.programs.front();
      of_needs_ = with(of_needs_, {need.name, need.name + ".directory"});
    }
    system_.version = noted(top.words("version", with(of_needs_, {"here"})));
    has_program_ = static_cast<bool>(table["client"]["run"]);
    read_node(top.section("node"), read_files(top));
    read_cluster(top.section("cluster"));
    read_membership(top.section("membership"));
    system_.messages = read_messages(top.section("messages"), system_.file.parent_path());
    noted(system_.messages.protos);
    noted(system_.messages.decoder);
    system_.actions = read_actions(top.section("actions"), scope(), knows_leader());
    for (const Action& action : system_.actions) {
      std::ranges::for_each(action.run, [this](const Probe& step) { noted(step.run); });
    }
    read_client(top.section("client"));
    read_workloads(top.section("workloads"));
    if (system_.workloads.empty())
      top.complain("client", "these requests are not enough for any workload; `register` needs read and write");
    Section defaults = top.section("defaults");
    std::ranges::move(read_defaults(defaults, "", file_), std::back_inserter(system_.defaults));
    read_hunt(top.section("hunt"));
    check_names(top);
    note_placeholders();
    return std::move(system_);
  }

 private:
  [[nodiscard]] ProbeScope scope() const { return {of_cluster_, system_.node.ports, has_program_}; }

  [[nodiscard]] bool knows_leader() const {
    return system_.node.leader || system_.node.shows_role() ||
           (system_.messages.is_read && !system_.node.is_leaderless);
  }

  // Parameters and needs are placeholders, so their names must be free.
  void check_names(Section& top) {
    Allowed taken = with(of_cluster_, {"before", "build", "worker", "workload", "timeout", "contact", "process", "key",
                                       "value", "from", "to", "revision"});
    // Released descriptions may have a parameter of this name.
    if (system_.client.numbers_requests) taken.emplace_back("sequence");
    for (const auto& parameter : reading_.parameters) taken.push_back(parameter.first);
    for (const char* table : {"parameters", "needs"}) {
      const toml::node* node = top.find(table);
      if (node != nullptr && !node->is_table()) top.section(table);
      if (node == nullptr || !node->is_table()) continue;
      for (const auto& entry : *node->as_table()) {
        const std::string name(entry.first.str());
        if (is_plain_name(name) && node_in(name).first == 0 && std::ranges::count(taken, name) == 1) continue;
        reading_.complain(entry.first.source(), fmt::format("{}: '{}' is already in use, or is not a lowercase word",
                                                            table, escape_controls(name)));
      }
    }
    top.find("when");  // is resolved already; an unknown key may be a misspelling of it
  }

  // The proxy cuts only the connections to the addresses that it hands out.
  void note_placeholders() {
    bool names_peers = false;
    for (const std::string& name : reading_.placeholders) {
      const auto [number, own] = node_in(name);
      system_.least_nodes = std::max(system_.least_nodes, number);
      names_peers = names_peers || name == "peers" || name == "others" || name == "peer" ||
                    system_.node.lists.contains(name) || name.starts_with("advertise") ||
                    own.starts_with("advertise") || own.starts_with("peer");
    }
    system_.node.takes_proxy = system_.node.takes_proxy && names_peers;
  }

  // Remembers the files beside the description that a command on this machine names.
  Command noted(Command command) {
    for (const std::string& word : command) {
      const fs::path path = system_.file.parent_path() / (word.starts_with("{here}/") ? word.substr(7) : word);
      std::error_code ignored;
      if (!word.starts_with('/') && fs::is_regular_file(path, ignored))
        system_.own_files.insert(path.lexically_normal());
    }
    return command;
  }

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
    system_.own_files.insert(system_.node.uploads.begin(), system_.node.uploads.end());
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
    const Allowed lists{"peers", "others", "nodes", "nodes.count"};
    for (const std::string& name : names) {
      if (std::ranges::count(with(of_node_, lists), name) > 0 || placeholders_in("{" + name + "}") != Allowed{name})
        section.complain(
            "ports", fmt::format("ports: '{}' is already in use, or is not a lowercase word", escape_controls(name)));
      if (std::ranges::count(node.ports, name) == 0) node.ports.push_back(name);
    }
    for (const std::string& name : node.ports) of_node_ = with(of_node_, {name, name + ".port"});
    of_node_ = with(of_node_, of_needs_);
    of_cluster_ = with(of_node_, lists);
  }

  void read_lists(Section section) {
    for (const std::string& name : section.keys()) {
      if (!is_plain_name(name) || node_in(name).first > 0 || std::ranges::count(of_cluster_, name) > 0)
        section.complain(
            name, fmt::format("lists: '{}' is already in use, or is not a lowercase word", escape_controls(name)));
      system_.node.lists[name] = section.text(name, of_node_);
      of_cluster_.push_back(name);
    }
  }

  void read_probes(Section& section) {
    NodeDescription& node = system_.node;
    Section ready = section.section("ready");
    node.ready = read_probe(ready, scope());
    node.ready_limit = ready.duration("within", node.ready_limit);
    node.recovery_limit = section.duration("recovers-within", std::max(node.recovery_limit, node.ready_limit));
    if (section.find("fails-over-within") != nullptr)
      node.failover_limit = section.duration("fails-over-within", node.recovery_limit);
    node.stop_limit = section.duration("stops-within", node.stop_limit);
    node.promises_rollback = section.flag("rollback");
    node.is_leaderless = section.flag("leaderless");
    if (Section leader = section.section("leader")) {
      if (node.is_leaderless) section.complain("leaderless", "leaderless contradicts the probe `leader`");
      if (!node.leader.emplace(read_probe(leader, scope())).has_answer())
        leader.complain("run", "leader needs `http`, `run`, `send` or `client` to ask the node");
    }
    if (Section status = section.section("status")) node.status = read_status(status, scope());
  }

  void read_cluster(Section section) {
    system_.form = read_steps(section, "form", scope());
    for (const Probe& step : system_.form) noted(step.run);
    if (Section ready = section.section("ready")) system_.formed = read_probe(ready, scope());
    for (const Command& command : section.commands("check", of_cluster_)) system_.checks.push_back(noted(command));
  }

  // The keys that the section has replace those of `launch`; variables are added.
  Launch read_launch(Section& section, Launch launch) {
    const Allowed of_start = with(of_cluster_, {"before"});
    const auto has = [&section](const char* key) { return section.find(key) != nullptr; };
    if (has("start")) {
      launch.versions.resize(std::max<std::size_t>(launch.versions.size(), 1));
      launch.versions.front() = located(section.words("start", of_start));
    }
    if (has("upgrade")) launch.versions.resize(std::min<std::size_t>(launch.versions.size(), 1));
    for (const Command& command : section.commands("upgrade", of_start)) launch.versions.push_back(located(command));
    // An empty list lets one node do without the words that the others get.
    const auto more_words = [&section](const char* key, const Allowed& allowed) {
      const toml::array* list = section.find(key)->as_array();
      return list != nullptr && list->empty() ? Command() : section.words(key, allowed);
    };
    if (has("bootstrap")) launch.bootstrap = more_words("bootstrap", of_cluster_);
    if (has("restart")) launch.restart = more_words("restart", of_start);
    for (auto& [name, text] : section.texts("environment", of_start)) launch.environment[name] = std::move(text);
    if (has("first")) launch.first.clear();
    for (const Command& command : section.commands("first", of_cluster_)) launch.first.push_back(located(command));
    if (has("before")) launch.before = located(section.words("before", of_cluster_));
    return launch;
  }

  static bool is_role(const std::string& key) { return node_in(key).first > 0 && node_in(key).second.empty(); }

  void read_templates(Section& section, Launch& launch) {
    constexpr std::size_t most_bytes = 64 << 10;  // it is passed to the node as one argument
    for (const std::string& name : section.keys()) {
      if (is_role(name) && section.find(name)->is_table()) continue;
      const fs::path path = fs::path(name).lexically_normal();
      if (path.is_absolute() || !path.has_filename() || path == "." || *path.begin() == "..")
        section.complain(name, fmt::format("files: '{}' is not a file below {{data}}", escape_controls(name)));
      if (section.find(name)->is_table())
        section.complain(
            name, fmt::format(R"(files: put a name with a dot in quotes: "{}.conf" = "…")", escape_controls(name)));
      else if ((launch.templates[path] = section.text(name, of_cluster_)).size() > most_bytes)
        section.complain(name, "files: a template has 64 KiB at most; copy a larger file with [node] first");
    }
  }

  // [node.n1] and [files.n1].
  void read_roles(Section& section, Section& files) {
    NodeDescription& node = system_.node;
    for (const std::string& key : with(section.keys(), files.keys())) {
      const bool has_files = is_role(key) && files.find(key) != nullptr && files.find(key)->is_table();
      if (!is_role(key) || node.roles.contains(node_in(key).first) || !(has_files || section.find(key) != nullptr))
        continue;
      Section own = section.section(key);
      Launch& launch = node.roles[node_in(key).first] = read_launch(own, node);
      if (launch.versions.size() != node.versions.size())
        own.complain("start", "[node] itself needs `start`, and as many versions in `upgrade` as this node");
      if (Section ready = own.section("ready")) node.own_ready[node_in(key).first] = read_probe(ready, scope());
      if (!has_files) continue;
      Section own_files = files.section(key);
      read_templates(own_files, launch);
    }
  }

  void read_node(Section section, Section files) {
    NodeDescription& node = system_.node;
    read_ports(section);
    read_lists(section.section("lists"));
    for (const unsigned first : section.numbers("first-index", 0, 1)) node.first_index = first;
    const bool starts = section.find("start") != nullptr;
    static_cast<Launch&>(node) = read_launch(section, {});
    read_templates(files, node);
    read_roles(section, files);
    if (files && !starts) files.complain("start", "[files] requires [node] start");
    node.has_one_port = section.flag("one-port");
    node.takes_proxy = section.flag("proxy", true);
    node.peers = section.text("peers", of_node_, node.peers);
    node.separator = section.text("separator", {}, node.separator);
    read_probes(section);
    node.fatal = section.patterns("fatal");
    node.harmless = section.patterns("harmless");
    node.awaits_restart = section.patterns("awaits-restart");
    node.stacks = located(section.words("stacks", with(of_cluster_, {"pid"})));
    node.files = section.words("files");
    node.user = section.text("user");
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
    if (starts && client_ports)
      section.complain("client-ports", "client-ports applies only to containers, not to `start`");
    if (starts + !node.container.empty() + !node.compose.empty() > 1)
      section.complain("start", "give only one of `start`, `container` and `compose`");
    if (starts && !node.port_numbers.empty())
      section.complain(
          "ports",
          R"(the ports of a daemon are given to it, as {client.port}: name them alone, ports = ["client", "peer"])");
    for (const char* key : {"upgrade", "bootstrap", "restart", "environment", "user", "first", "before", "after"}) {
      if (!starts && section.find(key) != nullptr) section.complain(key, fmt::format("{} requires `start`", key));
    }
  }

  void read_membership(Section section) {
    if (!section) return;
    const Allowed allowed = with(of_cluster_, {"contact", "contact.port", "contact.data"});
    system_.membership = {section.words("add", allowed), section.words("remove", allowed),
                          section.words("promote", allowed), section.words("join", of_cluster_),
                          section.flag("starts-first")};
    if (section.find("remove") == nullptr)
      section.complain("remove", R"([membership] needs remove = ["./ctl", "remove", "{name}", "--at={contact}"])");
  }

  // `files` is a list for the bundle, or a table of templates. TOML cannot give one key both, so the list has a second name.
  Section read_files(Section& top) {
    const bool is_list = top.find("files") != nullptr && top.find("files")->is_array();
    const auto add = [&](const char* key) {
      for (const std::string& name : top.list(key)) {
        if (name.empty() || name.starts_with('/')) {
          top.complain(key, fmt::format(R"({}: '{}' is not a path relative to the description, such as "lib/")", key,
                                        escape_controls(name)));
          continue;
        }
        system_.files.push_back(name);
        if (const auto found = files_matching(system_.file.parent_path(), name)) {
          system_.own_files.insert(found.value().begin(), found.value().end());
        } else {
          top.complain(key, fmt::format("{}: '{}': {}", key, escape_controls(name), found.error().message));
        }
      }
    };
    if (is_list) add("files");
    add("bundle-files");
    return is_list ? Section(nullptr, reading_) : top.section("files");
  }

  void read_hunt(Section section) {
    system_.untolerated = section.list("avoid");
    std::ranges::replace(system_.untolerated, std::string("clock-skew"), std::string("clock"));
    for (const std::string& group : system_.untolerated) {
      if (const auto known = find_package(group); !known)
        section.complain("avoid", known.error().message + "; " + known.error().remedy);
    }
  }

  void read_running_cluster_keys(Section& section) {
    ClientDescription& client = system_.client;
    client.creates = section.text("creates", {"run"});
    client.has_settings = section.flag("settings");
    for (const std::string& option : section.list("accepts")) {
      client.accepts_tls = client.accepts_tls || option == "tls";
      client.accepts_user = client.accepts_user || option == "user";
      if (option != "tls" && option != "user") section.complain("accepts", R"(accepts lists "tls", "user" or both)");
    }
    for (const char* key : {"settings", "accepts"}) {
      if (!has_program_ && section.find(key) != nullptr)
        section.complain(key, fmt::format("{} needs a client program: [client] run", key));
    }
  }

  void read_client(Section section) {
    ClientDescription& client = system_.client;
    const Allowed allowed = with(of_cluster_, {"build", "worker", "workload", "timeout"});
    client.run = noted(section.words("run", allowed));
    for (const Command& command : section.commands("build", with(of_needs_, {"build", "here"})))
      client.build.push_back(noted(command));
    client.environment = section.texts("environment", allowed);
    client.reconnects = section.flag("reconnects");
    for (const unsigned bytes : section.numbers("largest-value", 32, largest_value_size)) client.largest_value = bytes;
    client.has_setup = section.flag("setup");
    if (client.has_setup && !has_program_) section.complain("setup", "setup needs a client program: [client] run");
    read_running_cluster_keys(section);
    for (const auto& [key, is_at_leader] :
         {std::pair("reads", &client.reads_at_leader), {"writes", &client.writes_at_leader}}) {
      const std::string where = section.text(key, {}, "any");
      *is_at_leader = where == "leader";
      if (where != "leader" && where != "any") section.complain(key, fmt::format(R"({} is "leader" or "any")", key));
    }
    read_requests(section, of_cluster_, !system_.model.empty(), client);
    const bool names_sequence = reading_.placeholders.contains("sequence");
    client.resends = section.flag("resend");
    client.numbers_requests = names_sequence || client.resends;
    if (client.resends && !has_program_ && !names_sequence)
      section.complain("resend", "resend needs {process} and {sequence} in the requests, so that the system can tell");
    if (client.numbers_requests && client.compares_revisions)
      section.complain("http",
                       "{sequence} and resend cannot be used with a `cas` by {revision}, which is two requests");
    const int kinds = (has_program_ ? 1 : 0) + (client.http.empty() ? 0 : 1) + (client.lines.empty() ? 0 : 1);
    if (kinds != 1)
      section.complain("run",
                       R"(a client is either a program, [client] run = ["./client", "{client}"], or requests under )"
                       "[client.http] or [client.lines]");
  }

  void read_workloads(Section section) {
    const auto& http = system_.client.requests();
    for (const WorkloadInfo& workload : workloads()) {
      Section own = section.section(workload.name);
      const bool is_named = static_cast<bool>(own);
      std::ranges::move(read_defaults(own, workload.name, file_), std::back_inserter(system_.defaults));
      std::vector<std::string> lacking = split(workload.functions, '|');
      std::erase_if(lacking, [&](const std::string& f) { return http.empty() || http.contains(f); });
      if (is_named && !lacking.empty())
        section.complain(workload.name,
                         fmt::format("{} needs requests under [client.{}] for: {}", workload.name,
                                     system_.client.lines.empty() ? "http" : "lines", fmt::join(lacking, ", ")));
      if (is_named || (section.keys().empty() && lacking.empty())) system_.workloads.push_back(workload);
    }
    system_.knows_its_workloads = !section.keys().empty() || !http.empty();
    if (system_.workloads.empty() && !system_.model.empty()) system_.workloads.push_back(program_workload);
    // An unknown name is a problem of its own.
    if (system_.workloads.empty() && !section.keys().empty()) system_.workloads.push_back(workloads().front());
  }

  const std::string file_;  // as the user names it
  Reading& reading_;
  Description system_;
  bool has_program_ = false;
  Allowed of_needs_;
  Allowed of_node_{"name", "index", "host", "data", "run", "here", "advertise", "advertise.port", "member.id"};
  Allowed of_cluster_;  // and the lists of nodes
};

// Throws toml::parse_error. A copy of a table loses its places, so each reading parses the text.
Result<Description> read_with_variants(const std::string& text, const fs::path& file, const Texts& chosen,
                                       Reading& reading) {
  toml::table table = parse_toml(text);
  const auto parameters = read_parameters(table, chosen, reading);
  if (!parameters) return parameters.error();
  std::vector<Variant> applied;
  for (const Variant& variant : read_variants(table, parameters.value(), reading)) {
    if (reading.parameters.at(variant.parameter) == variant.value) {
      applied.push_back(variant);
      continue;
    }
    // A mistake in a variant shows now, and not in the night that first uses it.
    toml::table other = parse_toml(text);
    resolve(other, {variant}, {});
    DescriptionReader(file, reading).read(other);
  }
  reading.placeholders.clear();
  resolve(table, applied, parameters.value());
  Description system = DescriptionReader(file, reading).read(table);
  system.parameters = parameters.value();
  system.resolved = toml_text(table);
  return system;
}

}  // namespace

Result<Description> parse_description(const std::string& text, const fs::path& file, const Texts& chosen) {
  Reading reading;
  return reading.collect(file.string(), [&] { return read_with_variants(text, file, chosen, reading); });
}

Result<Description> read_description(const fs::path& given, const Texts& chosen) {
  constexpr std::uintmax_t most_bytes = 1 << 20;
  std::error_code error;
  const fs::path file = fs::is_directory(given, error) ? given / "system.toml" : given;
  const std::uintmax_t bytes = fs::file_size(file, error);
  if (!error && bytes <= most_bytes) {
    const auto text = read_file(file);
    if (!text) return Error::bad_input(text.error().message, text.error().remedy);
    return parse_description(text.value(), file, chosen);
  }
  return Error::bad_input(
      fmt::format("{}: error: {}", file.string(), error ? error.message() : "it is larger than 1 MiB"),
      "name the description of a system; `faultline init NAME` writes one");
}

void declare_secrets(const Description& system) {
  for (const Parameter& parameter : system.parameters) {
    if (const char* secret = parameter.variable.empty() ? nullptr : std::getenv(parameter.variable.c_str()))
      live::declare_secret(secret);
    if (live::is_secret(parameter.name, parameter.usual, live::TextKind::configuration))
      live::declare_secret(parameter.usual);
  }
  live::declare_secrets_in(system.resolved, live::TextKind::configuration, system.file.parent_path());
  std::ranges::for_each(system.own_files, live::declare_secrets_of_file);
}

std::string container_of(const Description& system, std::size_t number) {
  return filled(system.node.container, {{"index", std::to_string(number)}, {"name", fmt::format("n{}", number)}});
}

}  // namespace faultline::systems
