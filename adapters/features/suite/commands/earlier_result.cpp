#include "earlier_result.hpp"

#include <faultline/formats.hpp>

#include <functional>
#include <set>

#include "adapters/platform/read_file.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

fs::path folder_of_results(const Request& asked, const std::string& system) {
  return asked.out.is_given() ? fs::path(asked.out()) : fs::path("suites") / system;
}

// The newest first.
std::set<fs::path, std::greater<>> result_files(const Request& asked, const std::string& system) {
  if (asked.out.is_given()) return {folder_of_results(asked, system) / "suite.json"};
  std::set<fs::path, std::greater<>> files;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(folder_of_results(asked, system), ignored))
    files.insert(entry.path() / "suite.json");
  return files;
}

// Empty if the file has no result of this system.
std::optional<Value> read_suite_result(const std::filesystem::path& file, const std::string& system) {
  const Value result = parse_json(read_file(file).value_or("")).value_or({});
  return result.get("system") == Value(system) && result.get("tests").is_list() ? std::optional(result) : std::nullopt;
}

// Version 0.4 stored only the states of the tests and their variants.
campaign::TestMarks marks_in_result(const Value& result) {
  using namespace stored_fields;
  using enum campaign::TestMark::Kind;
  if (result.get("marks").is_map()) return campaign::marks_from_value(result.get("marks"));
  campaign::TestMarks marks;
  for (const Value& test : items_in(result.get("tests"))) {
    campaign::TestMark& mark = marks[as_string(test.get("name"))];
    for (const campaign::TestMark::Kind kind : {passed, known, failed}) {
      if (as_string(test.get("state")) == campaign::to_string(kind)) mark.kind = kind;
    }
    for (const Value& variant : items_in(test.get("variants"))) {
      if (variant.get("state") != test.get("state")) continue;
      if (mark.kind == passed) mark.passed.try_emplace(as_string(variant.get("name")));
      if (mark.kind >= known) mark.failing.insert(as_string(variant.get("name")));
    }
  }
  return marks;
}

}  // namespace

Result<campaign::FailedCases> cases_to_play_again(campaign::SuiteCases cases, const Request& asked,
                                                  const std::string& system) {
  if (asked.test.is_given()) return Error::bad_input("--failed and --test both choose the tests", "remove one of them");
  std::vector<Value> results;
  for (const fs::path& file : result_files(asked, system)) {
    const auto result = read_suite_result(file, system);
    if (!result) continue;
    results.push_back(*result);
    if (campaign::is_result_of_whole_suite(*result)) break;
  }
  if (results.empty())
    return Error::bad_input(
        "--failed: " + folder_of_results(asked, system).string() + " has no result of a suite of " + system,
        "run the suite once without --failed, or name its directory with --out");
  return campaign::choose_failed_cases(std::move(cases), results);
}

Result<void> add_baseline(campaign::Matrix& matrix, std::filesystem::path path, const fs::path& out) {
  using namespace stored_fields;
  const std::string& system = matrix.targets[matrix.hunt->target].name;
  if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) path /= "suite.json";
  if (std::error_code ignored; !out.empty() && fs::equivalent(path, out / "suite.json", ignored))
    return Error::bad_input("--baseline: this suite's result would replace its baseline " + path.string(),
                            "name another directory with --out");
  const auto result = read_suite_result(path, system);
  if (!result)
    return Error::bad_input("--baseline: " + path.string() + " is no result of a suite of " + system,
                            "run the suite on the main branch, and name its --out directory; after renaming the "
                            "system, leave out --baseline once");
  if (!as_string(result->get("shard")).empty())
    return Error::bad_input("--baseline: " + path.string() + " is only one shard",
                            "name the result of `faultline merge`");
  if (as_count(result->get("missing_shards")) > 0)
    return Error::bad_input("--baseline: " + path.string() + " lacks some shards", "merge all of them");
  if (result->get("verdict") == Value("broken") || result->get("verdict") == Value("interrupted"))
    return Error::bad_input("--baseline: the suite of " + path.string() + " did not finish", "run it again");
  matrix.baseline = {as_string(result->get("utc")), as_string(result->get("commit")), marks_in_result(*result)};
  for (const Value& fault : items_in(result->get("missing_faults"))) {
    if (fault.get("lost") == Value(true)) matrix.baseline.faults.insert(as_string(fault.get("name")));
  }
  for (const Value& finding : items_in(result->get("findings"))) {
    KnownFinding& table = matrix.known.emplace_back();
    table.scope.target = system;
    table.causes = strings_in<std::vector<std::string>>(finding.get("harms"));
    table.causes.push_back(as_string(finding.get("cause")));
    table.until = "9999-12-31";
    table.why = "the baseline has it too";
  }
  return {};
}

}  // namespace faultline::cli
