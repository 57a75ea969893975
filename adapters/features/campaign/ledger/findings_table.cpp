#include "findings_table.hpp"

#include <fmt/format.h>

#include "adapters/platform/spelling.hpp"
#include "run_options.hpp"

namespace faultline::campaign {
namespace {

// As a user would type it: the target first, and without what only a campaign needs.
std::string typed_command(const RunSpec& run, bool is_simulated) {
  std::string first = is_simulated ? "faultline sim" : "faultline run", rest;
  for (const auto& [name, text] : run.options) {
    const OptionSpec* option = find_option(*find_verb(is_simulated ? "sim" : "run"), name);
    std::string& part = name == "target" || name == "system" ? first : rest;
    if (option == nullptr) {
      const std::string bare = name.starts_with("parameters.") ? name.substr(name.find('.') + 1) : name;
      part += " --set " + shell_word((find_option(*find_verb("run"), bare) == nullptr ? bare : name) + "=" + text);
    } else if (option->kind != OptionKind::flag) {
      part += fmt::format(" --{} {}", name, shell_word(text));
    } else if (text == "true") {
      part += " --" + name;
    } else if (run.options.contains("preset")) {
      part += " --" + name + "=false";
    }
  }
  return first + rest +
         (is_simulated ? fmt::format(" --seeds {0}..{0}", run.seed) : fmt::format(" --seed {}", run.seed));
}

}  // namespace

void FindingsTable::add(const Record& record) {
  const RunSpec& run = matrix_.runs[record.index];
  if (const std::size_t controlled = matrix_.cells[run.cell].control_of; controlled != none) {
    ++rows_[controlled].controls;
    rows_[controlled].valid_controls += record.outcome == Outcome::valid ? 1 : 0;
  }
  if (run.canary == none) return;
  const Canary& finding = matrix_.canaries[run.canary];
  CampaignBehaviour& row = rows_[run.canary];
  const bool is_found = shows(record, finding);
  if (row.runs == 0 || (is_found && row.found == 0)) {
    row.system = record.version.empty() ? matrix_.targets[run.target].name : record.version;
    row.what = finding.what;
    row.status = finding.status;
    row.source = finding.source;
    row.command = typed_command(run, matrix_.simulated(run));
  }
  ++row.runs;
  row.found += is_found ? 1 : 0;
}

std::string FindingsTable::markdown() const {
  std::vector<CampaignBehaviour> rows = rows_;
  std::erase_if(rows, [](const CampaignBehaviour& row) { return row.what.empty(); });
  return rows.empty() ? "" : render_behaviours(rows);
}

}  // namespace faultline::campaign
