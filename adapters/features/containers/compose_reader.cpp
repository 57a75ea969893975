// Resolves Compose files where Docker Compose cannot be asked. See the Compose specification: interpolation, merge,
// include, extends and profiles.
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <map>

#include "compose_config.hpp"
#include "history/base/phrases.hpp"

namespace faultline::live::containers {
namespace {

namespace fs = std::filesystem;

constexpr int longest_chain = 16;  // of `include` or `extends`

[[noreturn]] void reject(const fs::path& file, const std::string& problem) {
  throw ComposeError{
      Error::bad_input(fmt::format("{}: error: {}", file.string(), problem), "correct the Compose file")};
}

// The environment, and behind it the project's .env file.
class Variables {
 public:
  explicit Variables(const fs::path& directory) {
    std::ifstream lines(directory / ".env");
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("export ")) line.erase(0, line.find(' ') + 1);
      const std::size_t equals = line.find('=');
      if (equals == line.npos || line.starts_with('#')) continue;
      std::string value = line.substr(equals + 1);
      const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
      value = is_quoted ? value.substr(1, value.find(value[0], 1) - 1) : value.substr(0, value.find(" #"));
      if (!is_quoted) value.erase(value.find_last_not_of(" \t\r") + 1);
      of_file_[line.substr(0, equals)] = value;
    }
  }

  [[nodiscard]] std::optional<std::string> find(const std::string& name) const {
    if (const char* value = std::getenv(name.c_str())) return value;
    return of_file_.contains(name) ? std::optional(of_file_.at(name)) : std::nullopt;
  }

  void interpolate(Json& value, const fs::path& file) const {
    if (value.is_string()) value = interpolated(value.get<std::string>(), file);
    if (!value.is_structured()) return;
    for (Json& item : value) interpolate(item, file);
  }

 private:
  static std::size_t end_of_name(const std::string& text, std::size_t at) {
    while (at < text.size() && (std::isalnum(static_cast<unsigned char>(text[at])) != 0 || text[at] == '_')) ++at;
    return at;
  }

  [[nodiscard]] std::string interpolated(const std::string& text, const fs::path& file) const {
    std::string result;
    for (std::size_t at = 0; at < text.size();) {
      if (text.compare(at, 2, "${") == 0) {
        std::size_t end = at + 2;
        for (int open = 1; end < text.size() && (open += (text[end] == '{') - (text[end] == '}')) > 0;) ++end;
        if (end == text.size()) reject(file, "a ${ is not closed");
        result += substitute(text.substr(at + 2, end - at - 2), file);
        at = end + 1;
      } else if (const std::size_t end = text[at] == '$' ? end_of_name(text, at + 1) : 0; end > at + 1) {
        result += substitute(text.substr(at + 1, end - at - 1), file);
        at = end;
      } else {
        const std::size_t length = text.compare(at, 2, "$$") == 0 ? 2 : 1;
        result += text.substr(at, length);
        at += length;
      }
    }
    return result;
  }

  // NAME, NAME-default, NAME+replacement or NAME?error. With a colon, an empty variable counts as unset.
  [[nodiscard]] std::string substitute(const std::string& expression, const fs::path& file) const {
    std::size_t at = end_of_name(expression, 0);
    const std::string name = expression.substr(0, at);
    const auto value = find(name);
    const bool has_colon = expression[at] == ':', is_set = value && !(has_colon && value->empty());
    at += has_colon ? 1 : 0;
    const char sign = expression[at];
    const std::string rest = expression.substr(std::min(at + 1, expression.size()));
    if (sign == '?' && !is_set) reject(file, fmt::format("the variable {} is required: {}", name, rest));
    if (sign == '+') return is_set ? interpolated(rest, file) : "";
    if (sign == '-' && !is_set) return interpolated(rest, file);
    std::string escaped;
    for (const char c : value.value_or("")) escaped.append(c == '$' ? 2 : 1, c);
    return escaped;
  }

  std::map<std::string, std::string> of_file_;
};

Json as_list(const Json& value) {
  return value.is_array() ? value : value.is_null() ? Json::array() : Json::array({value});
}

// Brings what has two spellings into the one that can be merged, and makes relative paths absolute.
void normalise_service(Json& service, const fs::path& directory) {
  const auto locate = [&](Json& path) {
    const std::string text = scalar_text(path);
    if (!text.starts_with('~') && text.find("://") == text.npos) path = (directory / text).lexically_normal().string();
  };
  for (const char* key : {"environment", "labels", "networks", "depends_on"}) {
    if (!field(service, key).is_array()) continue;
    for (const Json& entry : std::exchange(service[key], Json::object())) {
      const std::string text = scalar_text(entry);
      const std::size_t equals = text.find('=');
      service[key][text.substr(0, equals)] = equals != text.npos                ? Json(text.substr(equals + 1))
                                             : key == std::string("depends_on") ? Json{{"condition", "service_started"}}
                                                                                : Json();
    }
  }
  if (field(service, "build").is_string()) service["build"] = Json{{"context", service["build"]}};
  if (field(service, "build").contains("context")) locate(service["build"]["context"]);
  if (service.contains("env_file")) {
    for (Json& entry : service["env_file"] = as_list(service["env_file"]))
      locate(entry.is_object() ? entry["path"] : entry);
  }
  if (!service.contains("volumes")) return;
  for (Json& mount : service["volumes"]) {
    if (field(mount, "type") == "bind") locate(mount["source"]);
    const std::string text = scalar_text(mount);
    const std::size_t colon = text.find(':');
    if (text.starts_with('.') && colon != text.npos)
      mount = (directory / text.substr(0, colon)).lexically_normal().string() + text.substr(colon);
  }
}

std::string target_of_mount(const Json& mount) {
  const auto parts = split(scalar_text(mount), ':');
  return parts.empty() ? scalar_text(field(mount, "target")) : parts[parts.size() > 1 ? 1 : 0];
}

void merge(Json& base, const Json& over, const std::string& key = {}) {
  if (base.is_object() && over.is_object()) {
    for (const auto& [name, value] : over.items()) merge(base[name], value, name);
  } else if (base.is_array() && over.is_array() && key != "command" && key != "entrypoint" && key != "test") {
    for (const Json& item : over) {
      std::erase_if(base.get_ref<Json::array_t&>(), [&](const Json& earlier) {
        return earlier == item || (key == "volumes" && target_of_mount(earlier) == target_of_mount(item));
      });
      base.push_back(item);
    }
  } else if (!over.is_null() || !base.is_structured()) {
    base = over;
  }
}

Json read_file(const fs::path& file, const Variables& variables) {
  Json config = load_yaml(file);
  variables.interpolate(config, file);
  for (Json& service : config["services"]) normalise_service(service, file.parent_path());
  for (const char* kind : {"secrets", "configs"}) {
    if (!config.contains(kind)) continue;
    for (Json& entry : config[kind]) {
      if (entry.contains("file")) entry["file"] = (file.parent_path() / scalar_text(entry["file"])).string();
    }
  }
  return config;
}

Json extended(const Json& config, const std::string& name, const fs::path& file, const Variables& variables,
              int depth) {
  Json service = field(field(config, "services"), name);
  if (!service.is_object()) reject(file, fmt::format("there is no service '{}'", name));
  if (!service.contains("extends")) return service;
  if (depth > longest_chain) reject(file, fmt::format("the service '{}' extends itself", name));
  const Json parent = service["extends"];
  service.erase("extends");
  const fs::path other = parent.contains("file") ? file.parent_path() / scalar_text(parent["file"]) : file;
  Json base =
      extended(other == file ? config : read_file(other, variables),
               scalar_text(parent.is_object() ? field(parent, "service") : parent), other, variables, depth + 1);
  merge(base, service);
  return base;
}

Json read_files(const std::vector<fs::path>& files, const Variables& variables, int depth) {
  Json project = Json::object();
  for (const fs::path& file : files) {
    if (depth > longest_chain) reject(file, "it includes itself");
    const Json written = read_file(file, variables);
    Json config = written;
    for (const auto& entry : written["services"].items())
      config["services"][entry.key()] = extended(written, entry.key(), file, variables, 0);
    for (const Json& entry : as_list(field(written, "include"))) {
      std::vector<fs::path> included;
      for (const Json& path : as_list(entry.is_object() ? field(entry, "path") : entry))
        included.push_back(file.parent_path() / scalar_text(path));
      merge(project, read_files(included, variables, depth + 1));
    }
    config.erase("include");
    merge(project, config);
  }
  for (Json& service : project["services"]) {
    if (service.contains("build") && !service["build"].contains("context"))
      service["build"]["context"] = files.at(0).parent_path().string();
  }
  return project;
}

}  // namespace

Json read_project(const std::vector<fs::path>& files) {
  const Variables variables(files.front().parent_path());
  Json project = read_files(files, variables, 0);
  const auto active = split(variables.find("COMPOSE_PROFILES").value_or(""), ',');
  std::erase_if(project["services"].get_ref<Json::object_t&>(), [&](const auto& service) {
    const Json& profiles = field(service.second, "profiles");
    return !profiles.empty() && std::ranges::none_of(active, [&](const std::string& name) {
      return name == "*" || std::count(profiles.begin(), profiles.end(), name) > 0;
    });
  });
  return project;
}

}  // namespace faultline::live::containers
