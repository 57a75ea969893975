#include <faultline/systems/starter.hpp>

#include <fmt/ranges.h>

#include <algorithm>

#include <faultline/formats.hpp>

#include "starters/languages.hpp"

namespace faultline::systems {
namespace {

const std::string& starter_text(std::string_view file) {
  static const Texts all{
#include "starters.inc"
  };
  return all.at(std::string(file));
}

std::string node_table(const StarterOptions& options) {
  if (options.compose.empty()) {
    const std::string program = options.is_bare ? to_json("./" + options.name) : R"("python3", "server.py")";
    std::string text = starter_text("node.toml");
    constexpr std::string_view mark = "\"PROGRAM\"";
    return text.replace(text.find(mark), mark.size(), program);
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
      options.port == 0 ? "FILL IN: the Compose file names no port" : "inside the container", client_ports);
}

}  // namespace

Texts starter_files(const StarterOptions& options) {
  const auto language = std::ranges::find(starter_languages, options.client, &StarterLanguage::name);
  FL_ASSERT(language != std::end(starter_languages));
  Texts files;
  std::string client = starter_text("http.toml");
  if (!language->file.empty()) {
    files.emplace(language->file, starter_text(language->file));
    client = fmt::format("[client]\nrun = [{}, \"{{host}}\", \"{{client.port}}\"]\n", language->run);
    if (!language->build.empty()) client += fmt::format("build = [{}]\n", language->build);
    client += "reconnects = true   # it connects again for each operation, so it need not be restarted after `info`\n";
  }
  files["system.toml"] = fmt::format("name = {}\n\n{}\n{}\n[workloads]\nregister = {{}}\ncas-register = {{}}\n",
                                     to_json(options.name), node_table(options), client);
  if (!options.is_bare && options.compose.empty()) files["server.py"] = starter_text("server.py");
  return files;
}

ModelStarter model_starter(std::string_view language) {
  if (language == "go") return {.file = "model.go", .text = starter_text("model.go"), .command = "go run"};
  FL_ASSERT(language == "python");
  return {.file = "model.py", .text = starter_text("model.py"), .command = "python3"};
}

}  // namespace faultline::systems
