// findings.md: each [[finding]] with the version that showed it, a command, and how its runs and its control ended.
#include <fmt/format.h>

#include <ranges>

#include "history/base/phrases.hpp"
#include "reports/text/escapes.hpp"
#include "reports/words.hpp"
#include "result.hpp"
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

std::string findings_table(const Matrix& plan, const CampaignResult& result) {
  std::string rows;
  for (std::size_t index = 0; index < plan.canaries.size(); ++index) {
    const Canary& finding = plan.canaries[index];
    auto own =
        result.runs | std::views::filter([&](const Record& one) { return plan.runs[one.index].canary == index; });
    if (finding.what.empty() || own.empty()) continue;
    const Record& example = *std::ranges::max_element(own, {}, std::bind_back(shows, std::cref(finding)));
    const RunSpec& run = plan.runs[example.index];
    std::size_t controls = 0, valid_controls = 0;
    for (const auto& [planned, cell] : std::views::zip(plan.cells, result.report.cells)) {
      controls += planned.control_of == index ? cell.runs - cell.not_run : 0;
      valid_controls += planned.control_of == index ? cell.valid : 0;
    }
    const auto prose = [](const std::string& text) { return reports::prose(reports::spoken(text)); };
    rows += fmt::format("| {} | {} | {} | {} of {} | {} of {} | {} |\n",
                        prose(example.version.empty() ? plan.targets[run.target].name : example.version),
                        prose(finding.what), prose(join_non_empty({finding.status, finding.source}, ": ")),
                        result.report.canaries[index].found, result.report.canaries[index].done, valid_controls,
                        controls, reports::code(reports::harmless(typed_command(run, plan.simulated(run)))));
  }
  if (rows.empty()) return {};
  return "| system | what happens | status | found | control valid | command |\n|---|---|---|---|---|---|\n" + rows;
}

}  // namespace faultline::campaign
