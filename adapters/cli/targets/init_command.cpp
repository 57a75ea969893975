// faultline init: a folder with a description and a client, ready to run. It never writes over a file.
#include <faultline/live/containers.hpp>
#include <faultline/systems/starter.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "adapters/platform/spelling.hpp"
#include "commands.hpp"
#include "options/units.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

Result<systems::StarterOptions> starter_options(const Settings& settings, const fs::path& folder) {
  systems::StarterOptions options{.name = (fs::absolute(folder) / "").lexically_normal().parent_path().filename(),
                                  .client = settings.text("client"),
                                  .is_bare = settings.flag("bare")};
  if (!settings.given("from")) return options;
  const auto services = live::containers::node_services(settings.text("from"), settings.list("nodes-of"));
  if (!services) return services.error();
  options.compose = fs::proximate(settings.text("from"), fs::absolute(folder));
  for (const auto& service : services.value()) {
    options.services.push_back(service.name);
    if (options.port == 0 && !service.ports.empty()) options.port = service.ports.front();
  }
  return options;
}

}  // namespace

int init_command(const Settings& settings, Console& console) {
  const fs::path folder = settings.arguments().empty() ? "" : settings.arguments()[0];
  if (folder.empty() && !settings.given("from"))
    return fail(Error::bad_input("faultline init: error: the folder has no name", "for example: faultline init mykv"),
                console);
  const auto options = starter_options(settings, folder.empty() ? "." : folder);
  if (!options) return fail(options.error(), console);
  const systems::Texts files = systems::starter_files(options.value());
  std::error_code ignored;  // writing tells
  std::vector<std::string> paths;
  for (const auto& file : files) {
    paths.push_back(folder / file.first);
    if (fs::exists(fs::symlink_status(paths.back(), ignored)))
      return fail(
          Error::bad_input(paths.back() + " exists; nothing was written", "choose another name, or move it away"),
          console);
  }
  fs::create_directories(folder, ignored);
  for (const auto& [name, text] : files) {
    if (auto written = write_file(folder / name, text); !written) return fail(written.error(), console);
  }
  console.result(
      console.json()
          ? nlohmann::ordered_json{{"schema", 1}, {"files", paths}}.dump(2) + "\n"
          : fmt::format(
                "Wrote {0}. What to change is marked FILL IN.\n  {1} doctor --system {2}\n  {1} run --system {2}\n",
                join(paths, ", "), called_as(), shell_word((folder / "system.toml").string())));
  return 0;
}

}  // namespace faultline::cli
