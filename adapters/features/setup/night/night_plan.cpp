#include "night_plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <fstream>

#include "adapters/options/units.hpp"
#include "adapters/platform/outputs.hpp"
#include "adapters/platform/spelling.hpp"
#include "package_source.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

// The last part may be a link, which the job's checkout has as well.
fs::path resolved(const fs::path& path) {
  std::error_code ignored;
  const fs::path whole = fs::absolute(path, ignored).lexically_normal();
  return fs::weakly_canonical(whole.parent_path(), ignored) / whole.filename();
}

std::optional<fs::path> repository_of(fs::path directory) {
  while (!is_present(directory / ".git")) {
    if (!directory.has_relative_path()) return std::nullopt;
    directory = directory.parent_path();
  }
  return directory;
}

// That of the origin, or else the current one.
std::string default_branch_of(const fs::path& root) {
  for (const auto& [file, start] :
       {std::pair{"refs/remotes/origin/HEAD", "ref: refs/remotes/origin/"}, {"HEAD", "ref: refs/heads/"}}) {
    std::string line;
    std::getline(std::ifstream(root / ".git" / file), line);
    if (line.starts_with(start)) return line.substr(std::strlen(start));
  }
  return {};
}

// Relative if the file is in the repository.
fs::path path_in(const fs::path& root, const fs::path& file) {
  const fs::path relative = file.lexically_relative(root);
  return *relative.begin() == ".." ? file : relative;
}

// Whether a checkout is unlikely to have the file: it is missing, a native program or a Java archive.
bool needs_build(const fs::path& file) {
  std::string magic(4, ' ');
  std::ifstream(file).read(magic.data(), std::ssize(magic));
  return !is_present(file) || magic == "\177ELF" || magic == "PK\3\4";
}

Result<void> check_options(const Request& asked) {
  for (const Option& option : OptionList{asked.client, asked.from, asked.bare, asked.proto, asked.model,
                                         asked.properties, asked.decoder, asked.nodes_of}) {
    if (option.is_given())
      return Error::bad_input(fmt::format("--{} cannot be used with --ci", option.name()),
                              "write the description first, without --ci");
  }
  if (asked.system.is_given() && (asked.target.is_given() || asked.binary.is_given()))
    return Error::bad_input("--system cannot be used with --target or --binary", "the description names its server");
  if (asked.binary.is_given() && asked.endpoints.is_given())
    return Error::bad_input("--binary cannot be used with --endpoints", "a running cluster has its own program");
  // The night would pass on whichever etcd the runner has.
  if (asked.target.is_given() && asked.build.is_given() && !asked.binary.is_given() && !asked.endpoints.is_given())
    return Error::bad_input("--build requires --binary for etcd", "name the program that it makes, such as bin/etcd");
  const fs::path binary = asked.binary();
  if (asked.binary.is_given() && !binary.has_parent_path() && !is_present(binary))
    return Error::bad_input("--binary must be a path, such as ./" + binary.string(),
                            "for the runner's own etcd, write --target etcd");
  if (asked.nemesis.is_given() && !asked.endpoints.is_given())
    return Error::bad_input("--nemesis requires --endpoints", "remove it; a hunt chooses its own faults");
  if (asked.with.is_given() && !asked.via.is_given()) return Error::bad_input("--with requires --via", "remove it");
  for (const std::string& fault : asked.via.is_given() ? asked.nemesis() : std::vector<std::string>()) {
    if (fault != "partition" && !fault.starts_with("clock"))
      return Error::bad_input("--via offers only partition and clock-skew, and not " + fault, "remove that fault");
  }
  if (asked.via.is_given() && !asked.nemesis.is_given())
    return Error::bad_input("--via requires --endpoints and --nemesis", "add --nemesis partition,clock-skew");
  for (const std::string& url : asked.endpoints()) {
    if (url.find('@') != std::string::npos)
      return Error::bad_input("--endpoints has a user name, which would be committed",
                              "remove it; the job takes the secrets ETCDCTL_USER and ETCDCTL_PASSWORD");
  }
  return {};
}

// `built` is a file of the system that the job has to build, if there is one.
Result<std::string> build_command(const Request& asked, const NightPlan& plan, const std::optional<fs::path>& built) {
  const bool is_github = asked.ci() == "github";
  if (!asked.build().empty()) return asked.build();
  if (built) {
    const fs::path path = path_in(plan.root, *built);
    if (path.is_relative() && is_present(plan.root / "Makefile"))
      return std::string(is_github ? "make" : "apt-get install -y --no-remove build-essential && make");
    return Error::bad_input("the job needs a command that builds or fetches " + path.string(),
                            "add --build COMMAND, or --build true if the runner has that file");
  }
  const bool needs_etcd = plan.night.description.empty() && plan.night.endpoints.empty();
  if (!needs_etcd) return std::string("true");
  return std::string(is_github ? "sudo apt-get update && sudo apt-get install -y --no-remove etcd-server"
                               : "apt-get install -y --no-remove etcd-server");
}

// Those that the description looks up in PATH, and that not every runner has.
std::vector<std::string> programs_needed_by(const systems::Description& system, bool starts_nodes) {
  std::vector<systems::Command> commands = system.client.build;
  commands.push_back(system.client.run);
  if (starts_nodes && !system.node.versions.empty()) commands.push_back(system.node.versions.front());
  std::set<std::string> programs;
  for (const systems::Command& command : commands) {
    if (!command.empty() && command.front().find_first_of("/{") == std::string::npos) programs.insert(command.front());
  }
  for (const systems::Need& need : system.needs)
    programs.insert(need.programs.empty() ? need.name : need.programs.front());
  for (const char* common : {"python3", "sh", "bash"}) programs.erase(common);
  return {programs.begin(), programs.end()};
}

std::string warning_of_need(const std::string& programs) {
  return fmt::format("The job needs {}. Unless the runner has that, let BUILD install it.", harmless_line(programs));
}

// Returns a file of the system that the job has to build, if there is one.
Result<std::optional<fs::path>> add_description(const fs::path& file, NightPlan& plan) {
  const auto read = systems::read_description(file);
  if (!read) return read.error();
  const systems::NodeDescription& node = read.value().node;
  Night& night = plan.night;
  night.name = read.value().name;
  // A campaign's name has only these characters.
  std::ranges::replace_if(night.name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '_'; }, '-');
  night.description = path_in(plan.root, file);
  if (night.description.starts_with('/'))
    return Error::bad_input(file.string() + " is outside " + plan.root.string(), "move it into the repository");
  if (const auto programs = programs_needed_by(read.value(), night.endpoints.empty()); !programs.empty())
    plan.warnings.push_back(warning_of_need(join(programs, ", ")));
  if (!night.endpoints.empty()) {
    night.lists_members = night.lists_members && node.status && !node.status->addresses.empty();
    return std::optional<fs::path>();
  }
  night.has_suite = !node.versions.empty() && !node.is_leaderless && node.shows_role() && node.shows_term();
  if (!node.versions.empty()) {
    const fs::path program = node.versions.front().front();
    const bool is_own = program.is_absolute() && path_in(plan.root, resolved(program)).is_relative();
    if (is_own && needs_build(program)) return std::optional(resolved(program));
  }
  const auto built = std::ranges::find_if(read.value().own_files, needs_build);
  return built == read.value().own_files.end() ? std::nullopt : std::optional(resolved(*built));
}

std::optional<fs::path> description_named(const Request& asked, const fs::path& directory) {
  const bool names_etcd = asked.target.is_given() || asked.binary.is_given();
  const fs::path named = asked.system.is_given() ? fs::path(asked.system()) : directory;
  if (!names_etcd && is_present(named / "system.toml")) return resolved(named / "system.toml");
  if (asked.system.is_given()) return resolved(named);
  return std::nullopt;
}

}  // namespace

Result<NightPlan> plan_night(const Request& asked) {
  if (auto checked = check_options(asked); !checked) return checked.error();
  const bool names_directory = !asked.arguments.empty();
  const fs::path directory = resolved(fs::path(names_directory ? asked.arguments[0] : ".") / "file").parent_path();
  const auto description = description_named(asked, directory);
  if (!description && !asked.target.is_given() && !asked.binary.is_given() && !asked.endpoints.is_given())
    return Error::bad_input("--ci needs a system to test", "add --system DIRECTORY, --target etcd or --endpoints URL");
  const auto package = package_for(asked.package(), source_of_this_build(), asked.ci() == "github");
  if (!package) return package.error();

  const bool is_system_directory = description && description->parent_path() == directory;
  NightPlan plan{
      .root = names_directory && !is_system_directory ? directory : repository_of(directory).value_or(directory),
      .night = {.package = package.value(),
                .endpoints = asked.endpoints(),
                .faults = asked.nemesis(),
                .lists_members = asked.endpoints().size() == 1,
                .via = asked.via(),
                .with = join(asked.with(), ",")}};
  std::erase(plan.night.faults, "none");
  plan.night.branch = default_branch_of(plan.root);
  std::optional<fs::path> built;
  if (description) {
    auto added = add_description(*description, plan);
    if (!added) return added.error();
    built = added.value();
  } else if (asked.binary.is_given()) {
    built = resolved(asked.binary());
    plan.night.binary = path_in(plan.root, *built);
  }
  auto build = build_command(asked, plan, built);
  if (!build) return build.error();
  plan.night.build = build.value();

  if (!plan.night.via.empty()) plan.warnings.push_back(warning_of_need(plan.night.via));
  if (is_private_source(package.value()))
    plan.warnings.emplace_back(
        "A hosted runner cannot fetch Faultline from there. Before you push, set PACKAGE in the workflow to a public "
        "URL.");
  if (const auto top = repository_of(plan.root); top != plan.root)
    plan.warnings.push_back(fmt::format("{} is not the top of a git repository, where CI looks for these files.",
                                        path_from_here(plan.root)));
  return plan;
}

}  // namespace faultline::cli
