#include "known_option.hpp"

#include <faultline/formats.hpp>

#include <unistd.h>

#include <filesystem>

#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/toml_text.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

bool is_campaign_file(const std::string& text) try {
  const toml::table file = parse_toml(text);
  return file.contains("hunt") || file.contains("matrix") || file.contains("canary") || file.contains("finding");
} catch (const toml::parse_error&) {
  return false;  // The reader of the tables reports it.
}

fs::path file_of_description(const fs::path& given) {
  std::error_code ignored;
  return fs::weakly_canonical(fs::is_directory(given, ignored) ? given / "system.toml" : given, ignored);
}

bool is_same_system(const campaign::Options& of_campaign, const Request& asked) {
  if (!asked.system.is_given()) return of_campaign.contains("target") && of_campaign.at("target") == asked.target();
  return of_campaign.contains("system") &&
         file_of_description(fs::path(asked.known()).parent_path() / of_campaign.at("system")) ==
             file_of_description(asked.system());
}

// Strings and their lists are the same in JSON and in TOML.
std::string known_table_text(const KnownFinding& table) {
  using stored_fields::list_of_strings;
  const std::map<std::string, Value> fields{{"target", table.scope.target},
                                            {"workload", table.scope.workload},
                                            {"nemesis", table.scope.nemesis},
                                            {"cause", list_of_strings(table.causes)},
                                            {"class", list_of_strings(table.classes)},
                                            {"tests", list_of_strings(table.tests)},
                                            {"signature", table.signature},
                                            {"says", table.says},
                                            {"why", table.why}};
  std::string text = fmt::format("[[known]]\nuntil = {}\n", table.until);
  for (const auto& [key, value] : fields) {
    if (value != Value("") && value != Value::list({})) text += fmt::format("{} = {}\n", key, to_json(value));
  }
  return text;
}

// A campaign may have several targets, and calls them as it likes.
Result<std::vector<KnownFinding>> tables_of_campaign(const std::string& toml, const Request& asked,
                                                     const std::string& target) {
  const auto matrix = campaign::read_matrix(asked.known(), toml);
  if (!matrix) return matrix.error();
  std::set<std::string> names;
  for (const campaign::Subject& one : matrix.value().targets) {
    if (!one.simulated && (one.name == target || is_same_system(one.options, asked))) names.insert(one.name);
  }
  if (names.empty())
    return Error::bad_input(asked.known() + ": none of its targets is this system",
                            "give one of them this description, or the name " + target);
  std::vector<KnownFinding> tables;
  for (const KnownFinding& table : matrix.value().known) {
    if (names.contains(table.scope.target)) tables.emplace_back(table).scope.target = target;
  }
  return tables;
}

Result<std::string> text_of_known_file(const Request& asked) {
  if (!asked.known.is_given()) return std::string();
  const std::string given = asked.known();
  std::error_code ignored;
  const bool is_own_list = fs::is_regular_file(given, ignored) && ::access(given.c_str(), X_OK) != 0;
  if (given == "etcd" && !is_own_list) return std::string(R"(known = "etcd")");
  auto text = read_file(given);
  if (!text) return Error::bad_input(text.error().message, "give --known a file with [[known]] tables");
  return text;
}

}  // namespace

Result<std::vector<KnownFinding>> known_findings(const Request& asked, const campaign::Subject& target) {
  const auto text = text_of_known_file(asked);
  if (!text) return text.error();
  if (is_campaign_file(text.value())) return tables_of_campaign(text.value(), asked, target.name);
  return campaign::read_known_findings(asked.known(), text.value(), target);
}

Result<std::string> known_tables(const Request& asked, const std::string& target) {
  auto file = text_of_known_file(asked);
  if (!file || !is_campaign_file(file.value())) return file;
  const auto tables = tables_of_campaign(file.value(), asked, target);
  if (!tables) return tables.error();
  std::string text;
  for (const KnownFinding& table : tables.value()) text += known_table_text(table);
  return text;
}

}  // namespace faultline::cli
