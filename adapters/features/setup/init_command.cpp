// faultline init: a folder with a description and a client, ready to run. It never writes over a file.
#include <faultline/live/containers.hpp>
#include <faultline/systems/starter.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "adapters/options/shipped.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "feature.hpp"
#include "new_files.hpp"
#include "suite_hint.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

using live::containers::NodeServices;

struct Example {
  std::string_view name, build;
};
constexpr Example examples[] = {{"etcd-raft", "go build -o server ."},
                                {"hashicorp-raft", "go build -o server ."},
                                {"openraft", "cargo build --release && cp target/release/kv server"},
                                {"ratis", "sh build"}};

const Example* example_named(const std::string& name) {
  const auto* const found = std::ranges::find(examples, name, &Example::name);
  return found == std::end(examples) ? nullptr : found;
}

// A Compose file of that name comes first.
bool copies_shipped_system(const Request& asked) {
  const std::string name = asked.from();
  std::error_code ignored;
  return (is_in_catalogue(name) || example_named(name) != nullptr) && !fs::is_regular_file(name, ignored);
}

Result<void> refuse_unused_options(const Request& asked) {
  for (const Option& option : OptionList{asked.system, asked.target, asked.binary, asked.endpoints, asked.nemesis,
                                         asked.via, asked.with, asked.build, asked.package}) {
    if (option.is_given())
      return Error::bad_input(fmt::format("--{} requires --ci", option.name()), "add --ci github or --ci gitlab");
  }
  if (asked.nodes_of.is_given() && (!asked.from.is_given() || copies_shipped_system(asked)))
    return Error::bad_input("--nodes-of requires a Compose file", "name one with --from, or remove --nodes-of");
  for (const Option& option : OptionList{asked.client, asked.bare, asked.proto}) {
    if (option.is_asked_for() && copies_shipped_system(asked))
      return Error::bad_input(
          fmt::format("--{} cannot be used with --from {}, which is copied with its own server and client",
                      option.name(), asked.from()),
          "remove one of them");
  }
  return {};
}

Result<systems::Texts> shipped_files(const std::string& name) {
  const fs::path directory = is_in_catalogue(name) ? catalogue_directory(name) : example_directory(name);
  systems::Texts files;
  std::error_code error;
  for (const auto& entry : fs::recursive_directory_iterator(directory, error)) {
    if (!entry.is_regular_file() || entry.path().extension() == ".pyc") continue;
    auto text = read_file(entry.path());
    if (!text) return text.error();
    files[entry.path().lexically_relative(directory)] = std::move(text).value();
  }
  if (!error) return files;
  return Error::environment(directory.string() + ": " + error.message(), "install the catalogue again");
}

Result<NodeServices> services_from(const Request& asked) {
  if (!asked.from.is_given() || copies_shipped_system(asked)) return NodeServices();
  std::error_code ignored;
  if (!fs::exists(asked.from(), ignored)) {
    std::vector<std::string> names = split(catalogue_names(), '|');
    for (const Example& example : examples) names.emplace_back(example.name);
    return Error::bad_input("--from " + asked.from() + ": there is no such file or example",
                            "name a Compose file, or one of " + join(names, ", "));
  }
  return live::containers::node_services(asked.from(), asked.nodes_of());
}

Result<systems::GrpcStarter> grpc_starter_from(const Request& asked, const fs::path& folder) {
  if ((asked.client() == "grpc") != asked.proto.is_given())
    return Error::bad_input("--client grpc and --proto need each other", "for example: --client grpc --proto kv.proto");
  if (!asked.proto.is_given()) return systems::GrpcStarter();
  const auto text = read_file(asked.proto());
  if (!text) return Error::bad_input(text.error().message, "name the .proto file of the service");
  auto starter = systems::grpc_starter(asked.proto(), text.value());
  if (!starter) return starter;
  starter.value().proto = fs::proximate(asked.proto(), fs::absolute(folder));
  return starter;
}

systems::StarterOptions starter_options(const Request& asked, const fs::path& folder, const NodeServices& services,
                                        const systems::GrpcStarter& grpc) {
  systems::StarterOptions options{.name = (fs::absolute(folder) / "").lexically_normal().parent_path().filename(),
                                  .client = asked.client(),
                                  .is_bare = asked.bare() || asked.proto.is_given(),
                                  .grpc = grpc};
  if (!asked.from.is_given()) return options;
  options.compose = fs::proximate(asked.from(), fs::absolute(folder));
  options.port = services.nodes.front().client_port;
  for (const auto& service : services.nodes) {
    options.services.push_back(service.name);
    if (service.client_port != options.port) options.client_ports[service.name] = service.client_port;
  }
  return options;
}

// What the Compose file left open, what was chosen, and how to change it.
std::vector<std::string> guesses_about(const NodeServices& services, bool are_named) {
  if (services.nodes.empty()) return {};
  std::vector<std::string> guesses, names, chosen, other_ports;
  for (const auto& service : services.nodes) {
    names.push_back(service.name);
    chosen.push_back(fmt::format("{} for {}", service.client_port, service.name));
    for (const std::uint16_t port : service.ports) {
      if (port != service.client_port && std::ranges::count(other_ports, std::to_string(port)) == 0)
        other_ports.push_back(std::to_string(port));
    }
  }
  if (!are_named && !services.others.empty())
    guesses.push_back(
        fmt::format("Guessed the nodes by their image: {}; not {}. Change [node] services, or use --nodes-of.",
                    join(names, ", "), join(services.others, ", ")));
  if (!are_named && !services.jobs.empty())
    guesses.push_back(
        fmt::format("Guessed that these run only once, and are no nodes: {}.", join(services.jobs, ", ")));
  const bool is_one_port = std::ranges::all_of(
      services.nodes, [&](const auto& node) { return node.client_port == services.nodes.front().client_port; });
  if (services.nodes.front().client_port == 0)
    guesses.emplace_back("The nodes name no TCP port. Set the client port in [node] ports.");
  else if (!other_ports.empty() || !is_one_port)
    guesses.push_back(
        fmt::format("Guessed the client port: {}{}. Change [node] ports, or client-ports for single nodes.",
                    is_one_port ? std::to_string(services.nodes.front().client_port) : join(chosen, ", "),
                    other_ports.empty() ? "" : "; not " + join(other_ports, ", ")));
  return guesses;
}

Result<systems::ModelStarter> program_starter(const Request& asked) {
  if (!asked.model.is_given()) return systems::properties_starter();
  if (asked.properties())
    return Error::bad_input("--properties cannot be used with --model: a run has one model program",
                            "choose one; a model can be given properties later");
  if (asked.client() == "http" || asked.client() == "lines")
    return Error::bad_input("--model needs a client program", "choose another --client than http or lines");
  return systems::model_starter(asked.model());
}

// The commands that work on the files as they are. The suite is among them only if the status shows a Raft.
std::string commands_after_init(const fs::path& folder, const Example* example, const std::string& model_option) {
  const std::string option = "--system " + shell_word((folder / "system.toml").string());
  std::string text;
  if (example != nullptr) text = fmt::format("  (cd {} && {})\n", shell_word(folder.string()), example->build);
  text += fmt::format("  {0} doctor {1}\n  {0} run {1}{2}\n", called_as(), option, model_option);
  if (!model_option.empty()) return text;
  const auto system = systems::read_description(folder / "system.toml");
  if (system && system.value().node.shows_role() && system.value().node.shows_term())
    text += suite_hint(system.value(), option, false);
  return text;
}

}  // namespace

int init_command(const Request& asked, Console& console) {
  if (asked.ci.is_given()) return init_night(asked, console);
  if (auto used = refuse_unused_options(asked); !used) return fail(used.error(), console);
  const bool is_copy = copies_shipped_system(asked);
  const fs::path folder = !asked.arguments.empty() ? asked.arguments[0] : is_copy ? asked.from() : "";
  if (folder.empty() && !asked.from.is_given())
    return fail(
        Error::bad_input("faultline init: error: the directory has no name", "for example: faultline init mykv"),
        console);
  const auto services = services_from(asked);
  if (!services) return fail(services.error(), console);
  const fs::path place = folder.empty() ? "." : folder;
  const auto grpc = grpc_starter_from(asked, place);
  if (!grpc) return fail(grpc.error(), console);
  const auto made = is_copy ? shipped_files(asked.from())
                            : systems::starter_files(starter_options(asked, place, services.value(), grpc.value()));
  if (!made) return fail(made.error(), console);
  systems::Texts files = asked.decoder() ? systems::with_decoder(made.value()) : made.value();
  std::string model_option;
  if (asked.model.is_given() || asked.properties()) {
    const auto chosen = program_starter(asked);
    if (!chosen) return fail(chosen.error(), console);
    const systems::ModelStarter& starter = chosen.value();
    for (const auto& [name, text] : starter.files) files[name] = text;
    std::string command = starter.command;
    for (const std::string& file : starter.arguments) command += " " + shell_word((folder / file).string());
    model_option = " --model-program " + shell_word(command);
  }
  const auto paths = write_new_files(folder, files);
  if (!paths) return fail(paths.error(), console);
  auto guesses = guesses_about(services.value(), asked.nodes_of.is_given());
  if (!grpc.value().guess.empty()) guesses.push_back(grpc.value().guess);
  const Example* example = is_copy ? example_named(asked.from()) : nullptr;
  for (const std::string& guess : guesses) console.note(guess);
  console.result(console.json()
                     ? nlohmann::ordered_json{{"schema", 1}, {"files", paths.value()}, {"guesses", guesses}}.dump(2) +
                           "\n"
                     : fmt::format("Wrote {}.{}\n{}", join(paths.value(), ", "),
                                   is_copy ? "" : " The places to change are marked FILL IN.",
                                   commands_after_init(folder, example, model_option)));
  return 0;
}

}  // namespace faultline::cli
