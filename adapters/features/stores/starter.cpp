#include <faultline/systems/starter.hpp>

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include <faultline/formats.hpp>

#include "adapters/description/starter_languages.hpp"

namespace faultline::systems {
namespace {

const std::string& starter_text(std::string_view file) {
  static const Texts all{
#include "starters.inc"
  };
  return all.at(std::string(file));
}

std::string replaced(std::string text, std::string_view mark, const std::string& with) {
  return text.replace(text.find(mark), mark.size(), with);
}

// The example server has one fixed primary, so it cannot keep the promise.
std::string failover_line(bool has_example_server) {
  return has_example_server
             ? "# fails-over-within = \"10s\"   # FILL IN: turn this on for a server that elects a new leader\n"
             : "fails-over-within = \"10s\"   # a connected majority that serves no write for longer is a finding\n";
}

std::string grpc_tables(const GrpcStarter& grpc) {
  const std::filesystem::path proto = grpc.proto;
  const std::string directory = proto.has_parent_path() ? proto.parent_path().string() : ".";
  return fmt::format(R"(build = ["{{protoc}}", "--include_imports", "--descriptor_set_out={{build}}/service.pb", {}, {}]

[needs]
python = {{ package = "python3-grpcio python3-protobuf", modules = ["grpc", "google.protobuf"] }}
protoc = {{ package = "protobuf-compiler" }}
)",
                     to_json("--proto_path=" + directory), to_json(proto.filename().string()));
}

std::string node_table(const StarterOptions& options) {
  if (options.compose.empty()) {
    const std::string program = options.is_bare ? to_json("./" + options.name) : R"("python3", "server.py")";
    return replaced(starter_text("node.toml"), "\"PROGRAM\"", program) + failover_line(!options.is_bare);
  }
  std::vector<std::string> ports;
  for (const auto& [service, port] : options.client_ports)
    ports.push_back(fmt::format("{} = {}", to_json(service), port));
  const std::string client_ports =
      ports.empty()
          ? ""
          : fmt::format("client-ports = {{ {} }}   # of the nodes that have another\n", fmt::join(ports, ", "));
  return fmt::format(
      R"([node]
compose = {}
services = ["{}"]   # the nodes; other services are started, and left alone
ports = {{ client = {} }}   # {}
{}# status = {{ http = "GET /status", role = "/role", term = "/term" }}   # checks Raft's invariants; lets faults aim at the leader
)",
      to_json(options.compose), fmt::join(options.services, "\", \""), options.port == 0 ? 8080 : options.port,
      options.port == 0 ? "FILL IN: the Compose file names no port" : "inside the container",
      client_ports + failover_line(false));
}

ModelStarter starter_of(std::string command, std::vector<std::string> arguments) {
  Texts files;
  for (const std::string& file : arguments) files[file] = starter_text(file);
  return {.files = std::move(files), .command = std::move(command), .arguments = std::move(arguments)};
}

}  // namespace

Texts starter_files(const StarterOptions& options) {
  const auto language = std::ranges::find(starter_languages, options.client, &StarterLanguage::name);
  FL_ASSERT(language != std::end(starter_languages));
  Texts files;
  std::string client = starter_text(options.client == "lines" ? "lines.toml" : "http.toml");
  if (!language->file.empty()) {
    files.emplace(language->file, starter_text(language->file));
    client = fmt::format("[client]\nrun = [{}, \"{{host}}\", \"{{client.port}}\"]\n", language->run);
    if (!language->build.empty()) client += fmt::format("build = [{}]\n", language->build);
    client += "reconnects = true   # it connects again for each operation, so it need not be restarted after `info`\n";
  }
  if (options.client == "grpc") {
    files["grpc_client.py"] = replaced(files["grpc_client.py"], "    # CALLS\n", options.grpc.calls);
    client += grpc_tables(options.grpc);
  }
  // The workloads of a table of requests follow from the requests that it has.
  std::string workloads = "\n[workloads]\nregister = {}\n";
  const bool has_example_server = !options.is_bare && options.compose.empty();
  workloads += has_example_server
                   ? "cas-register = {}   # FILL IN: remove it unless your system has a compare-and-set\n"
                   : "# cas-register = {}   # if the system has a compare-and-set\n";
  if (language->file.empty()) workloads.clear();
  if (language->file.empty() && !has_example_server) client = replaced(client, "\ncas = ", "\n# cas = ");
  files["system.toml"] =
      fmt::format("name = {}\n\n{}\n{}{}", to_json(options.name), node_table(options), client, workloads);
  if (has_example_server) files["server.py"] = starter_text("server.py");
  return files;
}

Texts with_decoder(Texts files) {
  files["decoder.py"] = starter_text("decoder.py");
  const std::string header = "\n[messages]\n";
  std::string& description = files["system.toml"];
  if (description.find(header) == std::string::npos) description += header;
  description.insert(description.find(header) + header.size(), "decoder = [\"python3\", \"decoder.py\"]\n");
  return files;
}

ModelStarter model_starter(std::string_view language) {
  if (language == "go") {
    ModelStarter starter = starter_of("go run", {"model.go", "model_protocol.go"});
    starter.files["model_library.go"] = starter_text("model_library.go");
    return starter;
  }
  FL_ASSERT(language == "python");
  return starter_of("python3", {"model.py"});
}

ModelStarter properties_starter() { return starter_of("python3", {"properties.py"}); }

}  // namespace faultline::systems
