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
bool copies_shipped_system(const Settings& settings) {
  const std::string name = settings.text("from");
  std::error_code ignored;
  return (is_in_catalogue(name) || example_named(name) != nullptr) && !fs::is_regular_file(name, ignored);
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

Result<NodeServices> services_from(const Settings& settings) {
  if (!settings.given("from") || copies_shipped_system(settings)) return NodeServices();
  std::error_code ignored;
  if (!fs::exists(settings.text("from"), ignored)) {
    std::vector<std::string> names = split(catalogue_names(), '|');
    for (const Example& example : examples) names.emplace_back(example.name);
    return Error::bad_input("--from " + settings.text("from") + ": there is no such file or example",
                            "name a Compose file, or one of " + join(names, ", "));
  }
  return live::containers::node_services(settings.text("from"), settings.list("nodes-of"));
}

Result<systems::GrpcStarter> grpc_starter_from(const Settings& settings, const fs::path& folder) {
  if ((settings.text("client") == "grpc") != settings.given("proto"))
    return Error::bad_input("--client grpc and --proto need each other", "for example: --client grpc --proto kv.proto");
  if (!settings.given("proto")) return systems::GrpcStarter();
  const auto text = read_file(settings.text("proto"));
  if (!text) return Error::bad_input(text.error().message, "name the .proto file of the service");
  auto starter = systems::grpc_starter(settings.text("proto"), text.value());
  if (!starter) return starter;
  starter.value().proto = fs::proximate(settings.text("proto"), fs::absolute(folder));
  return starter;
}

systems::StarterOptions starter_options(const Settings& settings, const fs::path& folder, const NodeServices& services,
                                        const systems::GrpcStarter& grpc) {
  systems::StarterOptions options{.name = (fs::absolute(folder) / "").lexically_normal().parent_path().filename(),
                                  .client = settings.text("client"),
                                  .is_bare = settings.flag("bare") || settings.given("proto"),
                                  .grpc = grpc};
  if (!settings.given("from")) return options;
  options.compose = fs::proximate(settings.text("from"), fs::absolute(folder));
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

Result<systems::ModelStarter> program_starter(const Settings& settings) {
  if (!settings.given("model")) return systems::properties_starter();
  if (settings.flag("properties"))
    return Error::bad_input("--properties cannot be used with --model: a run has one model program",
                            "choose one; a model can be given properties later");
  if (settings.text("client") == "http" || settings.text("client") == "lines")
    return Error::bad_input("--model needs a client program", "choose another --client than http or lines");
  return systems::model_starter(settings.text("model"));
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

int init_command(const Settings& settings, Console& console) {
  if (settings.given("ci")) return init_night(settings, console);
  for (const char* name :
       option_names("system", "target", "binary", "endpoints", "nemesis", "via", "with", "build", "package")) {
    if (settings.given(name))
      return fail(Error::bad_input(fmt::format("--{} requires --ci", name), "add --ci github or --ci gitlab"), console);
  }
  const bool is_copy = copies_shipped_system(settings);
  const fs::path folder = !settings.arguments().empty() ? settings.arguments()[0]
                          : is_copy                     ? settings.text("from")
                                                        : "";
  if (folder.empty() && !settings.given("from"))
    return fail(
        Error::bad_input("faultline init: error: the directory has no name", "for example: faultline init mykv"),
        console);
  const auto services = services_from(settings);
  if (!services) return fail(services.error(), console);
  const fs::path place = folder.empty() ? "." : folder;
  const auto grpc = grpc_starter_from(settings, place);
  if (!grpc) return fail(grpc.error(), console);
  const auto made = is_copy ? shipped_files(settings.text("from"))
                            : systems::starter_files(starter_options(settings, place, services.value(), grpc.value()));
  if (!made) return fail(made.error(), console);
  systems::Texts files = settings.flag("decoder") ? systems::with_decoder(made.value()) : made.value();
  std::string model_option;
  if (settings.given("model") || settings.flag("properties")) {
    const auto chosen = program_starter(settings);
    if (!chosen) return fail(chosen.error(), console);
    const systems::ModelStarter& starter = chosen.value();
    files[starter.file] = starter.text;
    const std::string path = (folder / starter.file).string();
    model_option = " --model-program " + shell_word(starter.command + " " + shell_word(path));
  }
  const auto paths = write_new_files(folder, files);
  if (!paths) return fail(paths.error(), console);
  auto guesses = guesses_about(services.value(), settings.given("nodes-of"));
  if (!grpc.value().guess.empty()) guesses.push_back(grpc.value().guess);
  const Example* example = is_copy ? example_named(settings.text("from")) : nullptr;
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
