#include "regressions.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/features/campaign/triage/finding_file.hpp"
#include "adapters/features/suite/hunt/hunt_directory.hpp"
#include "adapters/options/inheritance.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

// --system may name the directory of a description.
fs::path description_file(const fs::path& named) {
  std::error_code ignored;
  return fs::is_directory(named, ignored) ? named / "system.toml" : named;
}

// The options of a regression test, on the system that is hunted.
campaign::Options regression_options(const triage::Reproducer& saved, const campaign::Options& hunted) {
  const Request asked = saved.request();
  campaign::Options options{{"workload", asked.workload()}};
  for (const OptionSpec& option : find_verb("run")->options) {
    if (asked[option.name].is_given() && option.name != "seed")
      options[std::string(option.name)] = asked[option.name].concealed_text();
  }
  for (const auto& [name, text] : asked.parameters) options["parameters." + name] = text;
  for (const auto& [name, text] : asked.fault_keys) {
    if (name.ends_with(".mechanism")) options["nemesis." + name] = text;
  }
  const auto is_of_hunted_system = [&](const std::string& name) {
    return inherits(ChildRun::regression, asked.workload(), name);
  };
  // A recorded parameter holds unless the hunt sets it.
  std::erase_if(options, [&](const auto& option) {
    return is_of_hunted_system(option.first) && !option.first.starts_with("parameters.");
  });
  for (const auto& [name, text] : hunted) {
    if (is_of_hunted_system(name)) options[name] = text;
  }
  return options;
}

}  // namespace

Result<SavedFindings> read_regressions(const campaign::Matrix& matrix, Console& console) {
  const campaign::Options& hunted = matrix.targets[matrix.hunt->target].options;
  fs::path directory = matrix.hunt->regressions;
  std::error_code ignored;
  if (!directory.empty() && !fs::is_directory(directory, ignored))
    return Error::bad_input(directory.string() + ": there is no such directory of regression tests",
                            "`faultline replay BUNDLE --save DIR` creates one");
  fs::path description;  // set if the directory is the default, which several descriptions may share
  if (directory.empty() && hunted.contains("system")) {
    description = hunted.at("system");
    directory = description_file(description).parent_path() / "regressions";
  }
  SavedFindings saved;
  for (const fs::path& file : triage::finding_files_in(directory)) {
    auto read = triage::read_finding_file(file);
    // The default directory may be the user's own, with other files.
    if (!read && !description.empty() && !triage::has_finding_table(file)) continue;
    if (!read) return read.error();
    const fs::path own = description_file(read.value().run.system());
    if (description.empty() || fs::equivalent(own, description_file(description), ignored)) {
      saved.emplace(file.lexically_relative(directory).replace_extension(), std::move(read).value());
    } else if (!own.empty() && !fs::exists(own, ignored)) {
      return Error::bad_input(
          fmt::format("{}: this regression test is of the description {}, which does not exist",
                      escape_controls(file.string()), escape_controls(own.lexically_normal().string())),
          "correct `system` in that file, or play all tests of its directory on this system with --regressions");
    } else {
      console.note(escape_controls(file.string()) + " is a regression test of another system, so it is not played");
    }
  }
  return saved;
}

// Each test runs as often as one recurrence takes on average, and once more.
Result<void> offer_regressions(const SavedFindings& saved, const campaign::Matrix& matrix, const fs::path& out,
                               campaign::HuntOffer& offer) {
  constexpr std::size_t most_runs = 4;
  for (const auto& [name, reproducer] : saved) {
    const auto schedule = campaign::write_schedule(out, name, reproducer.schedule());
    if (!schedule) return schedule.error();
    campaign::Options options = regression_options(reproducer, matrix.targets[matrix.hunt->target].options);
    options["schedule"] = schedule.value();
    const std::size_t runs = (reproducer.rate.replays + 2) / (reproducer.rate.recurred + 1) + 1;
    offer.regressions.insert(offer.regressions.end(), std::min(runs, most_runs), {name, options});
  }
  return {};
}

}  // namespace faultline::cli
