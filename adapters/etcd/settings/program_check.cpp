#include "program_check.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/live/local/spawn.hpp"
#include "history/base/phrases.hpp"

namespace faultline::etcd {
namespace {

// With --version, etcd reads its flags and exits. Returns its complaint about them, if it has one.
std::string complaint_about(const std::string& program, std::vector<std::string> flags) {
  flags.insert(flags.begin(), program);
  flags.emplace_back("--version");
  const auto ran = live::run_command(flags, "", "");
  for (const std::string& line : split(ran ? ran.value().errors + "\n" + ran.value().output : "", '\n')) {
    if (line.starts_with("flag provided but not defined") || line.starts_with("invalid ")) return line;
  }
  return {};
}

std::vector<std::string> unknown_keys(const std::string& program, const UserSettings& settings) {
  const auto help = live::run_command({program, "--help"}, "", "");
  const std::string documented = help ? help.value().errors + help.value().output : "";
  std::vector<std::string> unknown;
  for (const auto& [name, setting] : settings.kept) {
    const bool is_only_in_files = name == "socket-options" || name.contains("catch");
    if (is_only_in_files || documented.contains("--" + name + " ")) continue;
    if (complaint_about(program, {"--" + name + "=0"}).starts_with("flag provided")) unknown.push_back(name);
  }
  return unknown;
}

}  // namespace

Result<void> check_programs(Releases& releases, const UserSettings& settings) {
  constexpr Release oldest_supported{.minor = 4};
  std::vector<std::string> flags;
  for (const auto& [name, setting] : settings.kept) {
    if (setting.place.empty()) flags.push_back("--" + name + "=" + setting.text);
  }
  for (std::size_t version = 0; version < releases.programs().size(); ++version) {
    const std::string& program = releases.programs()[version];
    const Release release = releases.of(version);
    if (!release.is_known()) continue;
    if (release < oldest_supported)
      return Error::bad_input(fmt::format("{} is etcd {}, and faultline starts only {} or later",
                                          escape_controls(program), release.text(), oldest_supported.series()),
                              "name a newer one with --binary");
    if (const std::string complaint = flags.empty() ? "" : complaint_about(program, flags); !complaint.empty())
      return Error::bad_input(fmt::format("etcd {} refuses a flag: {}", release.text(), escape_controls(complaint)),
                              version == 0
                                  ? "correct it; that program's --help lists its flags"
                                  : "give it in a configuration file, where a release ignores what it does not know");
  }
  return {};
}

std::string unknown_keys_text(Releases& releases, const UserSettings& settings) {
  std::vector<std::string> notes;
  for (std::size_t version = 0; version < releases.programs().size() && !settings.file.empty(); ++version) {
    const Release release = releases.of(version);
    if (!release.is_known()) continue;
    if (const auto unknown = unknown_keys(releases.programs()[version], settings); !unknown.empty())
      notes.push_back(fmt::format("etcd {} does not know {}", release.text(), join(unknown, ", ")));
  }
  return join(notes, "; ");
}

}  // namespace faultline::etcd
