#include "runtime.hpp"

#include <algorithm>
#include <sstream>

#include <faultline/formats.hpp>
#include <faultline/live/programs.hpp>

#include "adapters/live/local/spawn.hpp"

namespace faultline::live::containers {
namespace {

constexpr auto runtime_limit = std::chrono::minutes(1);
constexpr auto compose_limit = std::chrono::minutes(15);  // it may pull and build images

std::string text_of(const Value& value) { return value.is_string() ? std::string(value.as_text()) : ""; }
std::int64_t number_of(const Value& value) { return value.is_integer() ? value.as_integer() : 0; }

// {"2379/tcp": [{"HostIp": "0.0.0.0", "HostPort": "23791"}]}
std::vector<std::pair<Endpoint, std::uint16_t>> published_ports(const Value& ports) {
  const auto port_in = [](const Value& text) { return static_cast<std::uint16_t>(std::atoi(text_of(text).c_str())); };
  std::vector<std::pair<Endpoint, std::uint16_t>> published;
  if (!ports.is_map()) return published;
  for (const auto& [inside, bindings] : ports.as_map()) {
    if (!text_of(inside).ends_with("/tcp") || !bindings.is_list()) continue;
    for (const Value& outside : bindings.as_list())
      published.emplace_back(Endpoint{text_of(outside.get("HostIp")), port_in(outside.get("HostPort"))},
                             port_in(inside));
  }
  return published;
}

bool names_seccomp_profile(const Value& option) {
  const std::string text = text_of(option);
  return text.starts_with("seccomp") && !text.ends_with("unconfined") && !text.ends_with("=builtin");
}

Inspected inspected(const Value& said) {
  const Value& labels = said.get("Config").get("Labels");
  Inspected container{.id = text_of(said.get("Id")),
                      .name = text_of(said.get("Name")),
                      .project = text_of(labels.get(project_label)),
                      .service = text_of(labels.get("com.docker.compose.service")),
                      .folder = text_of(labels.get("com.docker.compose.project.working_dir")),
                      .files = text_of(labels.get("com.docker.compose.project.config_files")),
                      .pid = static_cast<pid_t>(number_of(said.get("State").get("Pid"))),
                      .exit_code = number_of(said.get("State").get("ExitCode")),
                      .vanishes = said.get("HostConfig").get("AutoRemove") == Value(true),
                      .image = text_of(said.get("Image")),
                      .published = published_ports(said.get("NetworkSettings").get("Ports")),
                      .is_out_of_memory = said.get("State").get("OOMKilled") == Value(true)};
  if (const Value& options = said.get("HostConfig").get("SecurityOpt"); options.is_list())
    container.has_own_seccomp_profile = std::ranges::any_of(options.as_list(), names_seccomp_profile);
  if (container.name.starts_with('/')) container.name.erase(0, 1);
  if (const Value& networks = said.get("NetworkSettings").get("Networks"); networks.is_map()) {
    for (const auto& [name, network] : networks.as_map()) {
      container.addresses.push_back(text_of(network.get("IPAddress")));
      container.ipv6_addresses.push_back(text_of(network.get("GlobalIPv6Address")));
      auto& aliases = container.aliases[text_of(name)];
      if (!network.get("Aliases").is_list()) continue;
      for (const Value& alias : network.get("Aliases").as_list()) aliases.push_back(text_of(alias));
    }
  }
  std::erase(container.addresses, "");
  std::erase(container.ipv6_addresses, "");
  if (const Value& mounts = said.get("Mounts"); mounts.is_list()) {
    for (const Value& mount : mounts.as_list()) {
      if (mount.get("Type") == Value("volume"))
        container.volumes[text_of(mount.get("Name"))] = text_of(mount.get("Source"));
    }
  }
  return container;
}

}  // namespace

Result<Runtime> Runtime::find(const std::string& wanted) {
  std::string reasons;
  for (const std::string& name : wanted.empty() ? std::vector<std::string>{"docker", "podman"} : std::vector{wanted}) {
    const Runtime runtime(name);
    const auto answer = runtime.call({"ps", "-q"});
    if (answer) return runtime;
    reasons += "\n" + answer.error().message;
  }
  return Error::environment("no container runtime answers:" + reasons,
                            "start Docker, or: apt install podman podman-compose");
}

Result<std::string> Runtime::call(std::vector<std::string> words) const {
  const std::string name = program_ + " " + words.front();
  words.insert(words.begin(), program_);
  return output_of(run_command(words, "", "", runtime_limit), name);
}

Result<Inspected> Runtime::inspect(const std::string& container) const {
  const auto text = call({"container", "inspect", container});
  if (!text) return text.error();
  const auto said = parse_json(text.value());
  if (said && said.value().is_list() && said.value().as_list().size() == 1) return inspected(said.value().as_list()[0]);
  return Error::environment("what " + program_ + " reports for the container " + container +
                            " is not a list of one JSON object");
}

Result<std::vector<Inspected>> Runtime::labelled(const std::string& label) const {
  return listed_by({"ps", "-aq", "--filter", "label=" + label});
}

Result<std::vector<Inspected>> Runtime::running() const { return listed_by({"ps", "-q"}); }

Result<std::vector<Inspected>> Runtime::listed_by(std::vector<std::string> listing) const {
  const auto ids = call(std::move(listing));
  if (!ids) return ids.error();
  std::vector<Inspected> all;
  std::istringstream words(ids.value());
  for (std::string id; words >> id;) {
    if (auto container = inspect(id)) all.push_back(std::move(container).value());  // else it is gone by now
  }
  std::ranges::sort(all, {}, &Inspected::name);
  return all;
}

void Runtime::save_log(const std::string& container, std::int64_t since, const std::filesystem::path& file) const {
  // If there is none, the file says why.
  (void)run_command({"/bin/sh", "-c", R"(exec "$0" logs --since "$1" "$2" >"$3" 2>&1)", program_, std::to_string(since),
                     container, file},
                    "", "", runtime_limit)
      .ok();
}

Result<std::string> Runtime::why_not_private(const std::string& volume) const {
  const auto text = call({"volume", "inspect", volume});
  const auto said = text ? parse_json(text.value()) : text.error();
  if (!said) return said.error();
  if (!said.value().is_list() || said.value().as_list().size() != 1) return std::string("it cannot be inspected");
  const Value& about = said.value().as_list()[0];
  if (about.get("Driver") != Value("local")) return std::string("its driver is not `local`");
  if (about.get("Options").is_map() && !about.get("Options").as_map().empty())
    return std::string("it has driver options");
  const auto users = call({"ps", "-aq", "--filter", "volume=" + volume});
  if (!users) return users;
  return std::string(std::ranges::count(users.value(), '\n') == 1 ? "" : "another container uses it, too");
}

Result<void> Runtime::add_alias(const Inspected& container, const std::string& alias) const {
  for (const auto& [network, aliases] : container.aliases) {
    if (std::ranges::count(aliases, alias) > 0) continue;
    auto done = call({"network", "disconnect", network, container.id});
    if (done)
      done = call({"network", "connect", "--alias", container.service, "--alias", alias, network, container.id});
    if (!done) return done.error();
  }
  return {};
}

bool Runtime::uses_podman_compose() const { return program_ == "podman" && program_in("podman-compose"); }

Result<std::string> Runtime::compose_up(const std::filesystem::path& file, const std::string& project,
                                        const std::string& option, const std::function<bool()>& is_stopping) const {
  std::vector<std::string> command{program_, "compose"};
  const bool has_own_program = program_in(program_ + "-compose").has_value();
  if (has_own_program && (program_ == "podman" || !call({"compose", "version"}))) command = {program_ + "-compose"};
  command.insert(command.end(), {"-f", file, "-p", project, "up", option});
  const auto ran = run_command(within(file.parent_path(), {}, command), "", "", compose_limit, is_stopping);
  if (auto output = output_of(ran, program_ + " compose"); !output) return output;
  return ran.value().errors;
}

// Not `compose down -v`: that also removes volumes with a `name` of their own, which the user's project shares.
// Two runs that built the same image may each remove only their name, so an image without a name is removed too.
std::vector<std::string> Runtime::removal(const std::string& project) const {
  constexpr const char* script = R"sh(set -e
ids=$("$0" ps -aq --filter "label=$2=$1")
for id in $ids; do "$0" stop -t 0 "$id"; done
for id in $ids; do "$0" rm -f -v "$id" || true; done
for id in $("$0" ps -aq --filter "label=$2=$1"); do "$0" rm -f -v "$id"; done
for kind in pod volume network; do
  for name in $("$0" $kind ls --format '{{.Name}}' | grep -E "^(pod_$1|$1_.*)$"); do "$0" $kind rm "$name"; done
done
for image in $("$0" images --format '{{.Repository}}' | grep -E "^(localhost/)?$1_[0-9]+$"); do
  id=$("$0" image inspect --format '{{.Id}}' "$image")
  "$0" rmi "$image"
  if [ "$("$0" image inspect --format '{{len .RepoTags}}' "$id" 2>/dev/null)" = 0 ]; then "$0" rmi "$id" || true; fi
done)sh";
  return {"/bin/sh", "-c", script, program_, project, project_label};
}

}  // namespace faultline::live::containers
