#include "exact_replay.hpp"

#include <fmt/format.h>

#include "adapters/features/guest/guest.hpp"
#include "adapters/features/guest/kernel.hpp"
#include "adapters/run/results/stored_run.hpp"

namespace faultline::cli {
namespace {

Value recorded_versions(const std::filesystem::path& recorded) {
  const Value versions = runner::StoredRun(recorded).verdict().get("versions");
  return versions.is_map() ? versions : Value::map({});
}

// Files are compared by content, wherever they are.
std::string cause_of_difference(const Value& before, const std::map<std::string, std::string>& now) {
  std::vector<std::string> changed;
  for (const auto& [name, version] : now) {
    const bool is_file = name.starts_with("file ");
    const bool is_same = is_file ? std::ranges::count(before.as_map(), Value(version), &Value::Entry::second) > 0
                                 : before.get(name) == Value(version);
    if (!is_same && name != "hash" && name != "system") changed.push_back(name);
  }
  if (changed.empty()) return "a file that it reads has changed, or a program takes random numbers from the processor";
  return "the difference is " + join(changed, ", ");
}

}  // namespace

Result<void> use_recorded_kernel(const std::filesystem::path& recorded, Console& console) {
  return deterministic::use_kernel_of(recorded, recorded_versions(recorded), console);
}

int replay_exactly(Request asked, const std::filesystem::path& recorded, Console& console) {
  const Value before = recorded_versions(recorded);
  if (auto found = deterministic::use_kernel_of(recorded, before, console); !found) return fail(found.error(), console);
  if (!asked.replace_after.is_given()) asked.replace_after.set("0s");  // it was recorded without the option
  // `recorded` may be the link `latest`, which the replay moves.
  std::error_code ignored;
  const auto original = std::filesystem::canonical(recorded, ignored);
  bool is_same = true;
  const auto compare = [&](const ReportInput& input) -> std::optional<std::string> {
    if (before.get("hash").is_null()) return "the recorded run has no hash to compare with";
    const std::string& hash = input.run->versions.at("hash");
    is_same = before.get("hash") == Value(hash);
    if (!is_same) return "this is not the recorded run: " + cause_of_difference(before, input.run->versions);
    const auto changed = deterministic::changed_files(input.run->directory, original);
    is_same = changed.empty();
    if (is_same) return "identical to the recorded run: hash " + hash;
    return fmt::format("the run repeats with its hash {}, but these files were cut, changed or removed in {}: {}", hash,
                       original.string(), join(changed, ", "));
  };
  const int code = run_and_print(std::move(asked), console, nullptr, compare);
  return is_same || code == interrupted_exit ? code : harness_exit;
}

}  // namespace faultline::cli
