#include "tested_system.hpp"

#include <faultline/systems/record.hpp>

#include <fmt/format.h>

#include "adapters/configure/stages.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "strikes.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

bool note_changed_files(const Request& run, const fs::path& source, Console& console) {
  const fs::path record_path = source / systems::record_file;
  const auto record = read_file(record_path);
  if (!record) return false;
  const auto system = systems::read_description(run.description_path(), run.parameters);
  if (!system) return true;  // the run says why
  const std::vector<std::string> changed = systems::changed_since(record.value(), system.value());
  if (!changed.empty())
    console.note(fmt::format("changed since the recorded run: {}; {} has the description that it tested",
                             join(changed, ", "), record_path.string()));
  return !changed.empty();
}

// A bundle leaves compiled programs out. Returns whether the recorded system is still there to stand in for its copy.
bool needs_original(const Request& run, const fs::path& bundle, Console& console) {
  const auto record = read_file(bundle / systems::record_file);
  if (!record) return false;
  const std::string missing = harmless_line(join(systems::files_missing_in(record.value(), bundle / "system"), ", "));
  if (missing.empty()) return false;
  const auto original = systems::read_description(triage::original_description(bundle), run.parameters);
  if (original && systems::changed_since(record.value(), original.value()).empty()) {
    console.note("the bundle lacks " + missing + ", so the recorded system runs, which has not changed");
    return true;
  }
  // The nodes may not need these files. If they do, this explains their failure, so --quiet must not hide it.
  console.error(fmt::format(
      "warning: the bundle lacks {}, and the recorded system has changed or is not here; name your description with "
      "--system, or add what is missing to {}",
      missing, harmless_line((bundle / "system").string())));
  return false;
}

}  // namespace

Result<bool> choose_tested_system(Request& run, const fs::path& source, const Request& asked, Console& console) {
  const bool wants_current = asked.confirm() || asked.bisect() || asked.save.is_given();
  if (wants_current && strikes_deployment(run))
    return Error::bad_input(source.string() + ": this run struck a running cluster, so it is not repeated unattended",
                            "repeat it once with `faultline run` and its run.toml");
  const bool has_copy = triage::is_bundle(source) && run.system.is_given() && !asked.system.is_given();
  const bool runs_copy = has_copy && !wants_current && !needs_original(run, source, console);
  if (has_copy && !runs_copy) {
    const std::string original = triage::original_description(source);
    if (std::error_code ignored; !fs::exists(original, ignored))
      return Error::bad_input(fmt::format("{} has only the old copy of the system, and {} does not exist here",
                                          source.string(), harmless_line(original)),
                              "name your current description with --system");
    run.system.set(original);
  }
  const bool has_other_binary = asked.binary.is_given() && asked.binary() != run.binary();
  if (asked.system.is_given()) run.target.unset();
  const bool was_deterministic = run.deterministic();
  for (const Option& option :
       OptionList{asked.system, asked.binary, asked.out, asked.check_time_limit, asked.deterministic}) {
    if (option.is_given()) run[option.name()].set(option.text());
  }
  const Request before_set = run;  // What --set changes is no change of a file.
  const auto with_keys = run.including_keys(asked.deferred_keys);
  if (!with_keys) return with_keys.error();
  run = with_keys.value();
  for (const std::string& key : run.keys_of_set) {
    if (key.starts_with("nemesis") && !key.ends_with(".mechanism"))
      return Error::bad_input("--set " + key + " has no effect on a replay, which injects the recorded faults",
                              "give it to `faultline run`");
  }
  if (auto known = asked.save.is_given() ? Result<void>() : run.require_secrets(); !known) return known.error();

  const bool has_other_timing = asked.deterministic.is_given() && (asked.deterministic() || was_deterministic);
  bool has_changed = has_other_binary || !asked.deferred_keys.empty() || has_other_timing;
  if (runs_copy) {
    console.note("system: the bundle's copy, as it was when the finding was made; --system names your current one");
    if (const auto copy = read_file(run.description_path()); copy && copy.value().contains("****"))
      console.note("the secrets in " + harmless_line(run.description_path()) +
                   " are asterisks; if the nodes need the real ones, put them back");
  } else if (run.is_described()) {
    console.note("system: " + harmless_line(path_from_here(run.description_path())));
    has_changed = note_changed_files(before_set, source, console) || has_changed;
  } else if (!run.endpoints.is_given()) {
    console.note("system: " + harmless_line(run.binary.is_given() ? run.binary() : "the installed " + run.target()));
  }
  return has_changed;
}

std::size_t trials_at_once(const Request& run, const Request& asked, Console& console) {
  if (run.inventory.is_given() || run.endpoints.is_given()) return 1;
  const auto system = resolve_system(run);
  const auto placed = system ? place_nodes(run, system.value(), nullptr, console) : system.error();
  if (placed && placed.value().placement.exists_once) return 1;
  if (asked.parallel.is_given()) return std::max<std::size_t>(1, asked.parallel());
  // A live run mostly waits, while a deterministic one keeps a core busy.
  return std::min<std::size_t>(8, core_count() * (run.deterministic() ? 1 : 2));
}

}  // namespace faultline::cli
