#include "compose_config.hpp"

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include "adapters/live/local/spawn.hpp"

namespace faultline::live::containers {
namespace {

namespace fs = std::filesystem;

// Aliases can make a small file expand without bound.
class YamlConverter {
 public:
  explicit YamlConverter(bool allows_tags) : allows_tags_(allows_tags) {}

  Json convert(const YAML::Node& node, int depth = 0) {
    constexpr int deepest = 64, most_nodes = 1'000'000;
    if (depth > deepest || ++nodes_ > most_nodes)
      throw YAML::ParserException(node.Mark(), "its aliases expand to too much data");
    if (!allows_tags_ && (node.Tag() == "!reset" || node.Tag() == "!override"))
      throw YAML::ParserException(node.Mark(), "only Docker Compose can read " + node.Tag());
    if (node.IsScalar()) return scalar(node);
    Json result = node.IsMap() ? Json::object() : node.IsSequence() ? Json::array() : Json();
    for (const auto& entry : node) {
      if (node.IsSequence()) result.push_back(convert(entry, depth + 1));
      if (node.IsMap()) result[entry.first.as<std::string>()] = convert(entry.second, depth + 1);
    }
    if (!result.contains("<<")) return result;
    const Json merged = result["<<"].is_array() ? result["<<"] : Json::array({result["<<"]});
    result.erase("<<");
    for (const Json& defaults : merged) result.insert(defaults.begin(), defaults.end());
    return result;
  }

 private:
  // Reals stay text: 3.10 is a version.
  static Json scalar(const YAML::Node& node) {
    const Json plain = node.Tag() == "?" ? Json::parse(node.Scalar(), nullptr, false) : Json();
    return plain.is_boolean() || plain.is_number_integer() ? plain : Json(node.Scalar());
  }

  bool allows_tags_;
  int nodes_ = 0;
};

// Compose adds the override file only when it is given no file at all.
std::vector<fs::path> with_override_file(const fs::path& file) {
  if (file.stem() != "compose" && file.stem() != "docker-compose") return {file};
  for (const char* ending : {".override.yml", ".override.yaml"}) {
    const fs::path override_file = file.parent_path() / (file.stem().string() + ending);
    if (std::error_code unseen; fs::exists(override_file, unseen)) return {file, override_file};
  }
  return {file};
}

// Empty: it is not installed. Version 1 knows no `include`, and `docker` may be Podman under another name.
const std::vector<std::string>& docker_compose() {
  static const std::vector<std::string> found = [] {
    for (std::vector<std::string> command : {std::vector<std::string>{"docker", "compose"}, {"docker-compose"}}) {
      command.emplace_back("version");
      const auto version = run_checked(command, "", "");
      command.pop_back();
      if (version && version.value().starts_with("Docker Compose")) return command;
    }
    return std::vector<std::string>();
  }();
  return found;
}

Result<Json> ask_docker_compose(const std::vector<fs::path>& files, const std::string& project) {
  std::vector<std::string> command = docker_compose();
  for (const fs::path& file : files) command.insert(command.end(), {"-f", file});
  command.insert(command.end(), {"-p", project, "config"});
  const auto text = output_of(
      run_command(within(files.front().parent_path(), {}, command), "", "", std::chrono::minutes(1)), "compose config");
  if (!text)
    return Error::bad_input(files.front().string() + ": error: " + text.error().message, "correct the Compose file");
  return YamlConverter(true).convert(YAML::Load(text.value()));
}

Json convert_yaml(const fs::path& file, bool allows_tags) {
  try {
    return YamlConverter(allows_tags).convert(YAML::LoadFile(file));
  } catch (const YAML::ParserException& error) {
    throw ComposeError{Error::bad_input(
        fmt::format("{}:{}:{}: error: {}", file.string(), error.mark.line + 1, error.mark.column + 1, error.msg))};
  } catch (const std::exception&) {
    throw ComposeError{Error::bad_input(file.string() + ": error: it cannot be read as YAML", "check its path")};
  }
}

}  // namespace

const Json& field(const Json& map, std::string_view name) {
  static const Json none;
  return map.contains(name) ? map[name] : none;
}

std::string scalar_text(const Json& value) {
  return value.is_string() ? value.get<std::string>() : value.is_number() ? value.dump() : "";
}

Json load_yaml(const fs::path& file) { return convert_yaml(file, /*allows_tags=*/false); }

Result<Json> compose_config(const fs::path& file, const std::string& project, bool ask_docker) {
  try {
    (void)convert_yaml(file, /*allows_tags=*/true);  // for syntax errors with line and column
    const std::vector<fs::path> files = with_override_file(fs::absolute(file).lexically_normal());
    auto config = ask_docker && !docker_compose().empty() ? ask_docker_compose(files, project) : read_project(files);
    if (!config) return config;
    const Json& services = field(config.value(), "services");
    const auto is_map = [](const Json& service) { return service.is_object(); };
    if (services.is_object() && std::all_of(services.begin(), services.end(), is_map)) return config;
  } catch (const ComposeError& thrown) {
    return thrown.error;
  } catch (const std::exception&) {  // a value has the wrong type
  }
  return Error::bad_input(file.string() + ": error: it cannot be read as a Compose file",
                          "check that `services` is a map of maps; `docker compose config` reports more");
}

}  // namespace faultline::live::containers
