// faultline reference: the reference pages of the manual, as Markdown, from the program's own tables.
#include <faultline/formats.hpp>
#include <faultline/mvcc_settings.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>
#include <faultline/workload.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

#include "adapters/description/keys.hpp"
#include "adapters/features/campaign/ledger/keys.hpp"
#include "adapters/features/setup/feature.hpp"
#include "environment.hpp"
#include "history/finding_classes.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "history/notes/raft/raft_situations.hpp"
#include "markdown.hpp"
#include "nemesis/suite/scripts/catalogue.hpp"
#include "nemesis/suite/walks/vocabulary.hpp"
#include "schedules_page.hpp"
#include "workloads/maelstrom/workloads.hpp"

namespace faultline::cli {
namespace {

// A row that an earlier subcommand has word for word is only named. `first_owners` has the subcommand of each row so far.
std::string option_table(std::span<const OptionSpec> options, std::string_view verb,
                         std::map<std::string, std::string_view>& first_owners) {
  std::string rows;
  std::string_view explained;  // the last option with a text, which also covers those without one
  std::map<std::string_view, std::vector<std::string>> shared;
  for (const OptionSpec& option : options) {
    if (!option.help.empty()) explained = option.name;
    const std::string meaning = option.help.empty() ? fmt::format("see `--{}`", explained) : std::string(option.help);
    const std::string name =
        fmt::format("`--{}{}{}`", option.name, option.placeholder.empty() ? "" : " ", option.placeholder);
    std::string values = option.choices.empty() ? "" : "; values: " + as_code(split(option.choices, '|'));
    if (option.placeholder == "FAULTS" && option.name != "nemesis") values.clear();
    const std::string row =
        table_row({name, meaning + values, option.fallback.empty() ? "" : fmt::format("`{}`", option.fallback)});
    if (const auto [owner, is_new] = first_owners.emplace(row, verb); is_new) {
      rows += row;
    } else {
      shared[owner->second].push_back(fmt::format("--{}", option.name));
    }
  }
  std::string text = rows.empty() ? "" : table_head({"option", "meaning", "default"}) + rows;
  for (const auto& [owner, names] : shared) text += fmt::format("\nAs for [{0}](#{0}): {1}.\n", owner, as_code(names));
  return text;
}

template <class Rows>
std::string described_choices(const std::string& column, const Rows& rows) {
  std::string table = table_head({column, "meaning"});
  for (const auto& row : rows) {
    if (row.name != sequences_package)
      table += table_row({fmt::format("`{}`", row.name), std::string(row.description)});
  }
  return table;
}

std::string options_page() {
  std::map<std::string, std::string_view> first_owners;
  std::string page =
      "`faultline run --help` shows the usual options of `run`, and `faultline run --help-all` lists all of them, as "
      "this page\ndoes. Results go to stdout, and progress to stderr. Every option of `run` is also a key of its "
      "configuration file.\n[Keys of --set](settings.md) lists the other keys.\n\n## Options of all subcommands\n" +
      option_table(common_options(), "", first_owners);
  for (const VerbSpec& verb : verbs()) {
    page += fmt::format("\n## {0}\n\n`faultline {0}{1}{2}`: {3}.\n{4}", verb.name, verb.arguments.empty() ? "" : " ",
                        verb.arguments, verb.summary, option_table(options_with_set(verb), verb.name, first_owners));
  }
  return page + "\n## Workloads\n" + described_choices("workload", workloads()) +
         described_choices("with `--target maelstrom`", maelstrom_workloads()) + "\n## Fault groups\n" +
         described_choices("group", packages());
}

constexpr std::pair<std::string_view, std::string_view> fault_key_meanings[] = {
    {"target", "The nodes that are hit; `primaries` is the leader. Corruption always hits one node"},
    {"shape", "The shape of the partition"},
    {"of", "The shape that `one_way` cuts in one direction"},
    {"clients", "Whether clients are cut off too"},
    {"size", "The strength of the fault"},
    {"kind", "The kind of fault within the group"},
    {"links", "The links that are hit"},
    {"delay", "Whether traffic is delayed"},
    {"loss", "Whether traffic is lost"},
    {"duplicate", "Whether traffic is duplicated"},
    {"reorder", "Whether traffic is reordered"},
    {"corrupt", "Whether traffic is corrupted"},
    {"rate", "Whether the bandwidth is limited"},
    {"disk", "What happens to unsynced writes"},
    {"call", "The file system call at which the daemon is killed"},
    {"edge", "Whether it is killed before or after that call"},
    {"clock", "The clock that is changed"},
    {"change", "How the clock is changed"},
    {"interrupt", "Whether the node is killed during the action"},
    {"to", "The number of the version that the nodes change to"},
    {"pattern", "How the load of the clients is changed"},
    {"mechanism", "How the fault is injected"}};

std::string fault_settings() {
  // Keys with the same meaning and values share a row.
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> keys;
  const auto add = [&](const Package& group, std::string_view key, const std::vector<std::string>& values) {
    const auto* meaning = std::ranges::find_if(fault_key_meanings, [&](const auto& one) { return one.first == key; });
    FL_ASSERT(meaning != std::end(fault_key_meanings));
    keys[{std::string(meaning->second), as_code(values)}].push_back(fmt::format("nemesis.{}.{}", group.name, key));
  };
  for (const Package& group : packages()) {
    if (group.name == sequences_package) continue;
    for (const Question& question : group.questions) {
      std::vector<std::string> values;
      for (const Choice& choice : question.choices) values.emplace_back(choice.word);
      add(group, question.name, values);
    }
    if (const auto mechanisms = mechanisms_of(group.name); !mechanisms.empty()) add(group, "mechanism", mechanisms);
  }
  std::string table = table_head({"key", "meaning", "values"});
  for (const auto& [row, names] : keys) table += table_row({as_code(names), row.first, row.second});
  return table;
}

std::string settings_page() {
  std::string page =
      "A flag takes `true`, `yes`, `on`, `1`, `t` or `y`, and `false`, `no`, `off`, `0`, `f` or `n`, in any letter "
      "case: as\n"
      "`--online=no`, with `--set`, or in a file. Any other value, or an empty one, exits with 64.\n\n"
      "`--set KEY=VALUE` sets any [option](options.md) by its name, or one of these keys.\n" +
      table_head({"key", "meaning"}) +
      table_row(
          {"`parameters.NAME`", "A parameter of the description. `NAME` alone will do if no option has that name"}) +
      table_row({"`etcd.FLAG`", "Passes `--FLAG=VALUE` to the daemons"}) +
      table_row({"`nemesis.GROUP.interval`", "The mean duration of the group's faults. Default: `5s`"}) +
      "\n## Faults\n\nWithout one of these keys, the value is random for each fault.\n" + fault_settings() +
      "\n## The workload mvcc\n\nWithout one of these keys, the value is random per seed.\n" +
      table_head({"key", "meaning", "sampled from"});
  for (const MvccSettingInfo& setting : mvcc_setting_infos()) {
    std::vector<std::string> values = split(setting.sampled, ' ');
    values.erase(std::unique(values.begin(), values.end()), values.end());
    page += table_row({fmt::format("`mvcc.{}`", setting.name), std::string(setting.meaning), as_code(values)});
  }
  page += "\n## Settings that --avoid pins\n" + table_head({"class", "pins"});
  for (const AvoidableFinding& finding : avoidable_findings())
    page += table_row({fmt::format("`{}`", finding.name), as_code(split(finding.pins, ' '))});
  return page;
}

std::string exit_codes_page() {
  std::string page =
      "Of several results, the first in the order 130, 1, 3, 2, 0 counts. A single run that has a finding exits with "
      "1, even if it was interrupted.\n" +
      table_head({"code", "in short", "meaning"});
  for (const ExitCode& code : exit_codes)
    page += table_row({std::to_string(code.code), std::string(code.name), std::string(code.meaning)});
  return page;
}

std::string suite_page() {
  std::string page = "[The Raft suite](../your-store/suite.md) explains how to run them.\n";
  for (const suite::Topic& topic : suite::topics()) {
    page += fmt::format("\n## {}\n{}", topic.title,
                        table_head({"test", "rule", "title of a failure", "situation",
                                    "decisive facts of its first variant", "variants"}));
    for (const suite::Test& test : topic.tests)
      page += table_row({fmt::format("`{}`", test.name), fmt::format("{} ({})", test.title, test.source),
                         std::string(test.failure.title), std::string(test.story),
                         fmt::format("{}", fmt::join(suite::needs_of(test, test.variants.front()).value().facts, "; ")),
                         as_code(test.variants)});
  }
  page += "\n## Rules of messages\n" + table_head({"id", "rule", "title of a failure", "broken if", "needs"});
  for (const RaftRuleInfo& rule : raft_rules()) {
    const char* members = rule.rule == RaftRule::append_matches ? ", fixed members" : ", known members";
    const std::string needs =
        fmt::format("{}{}", rule.needs_all_messages ? "all messages" : "", rule.needs_fixed_members ? members : "");
    page += table_row({fmt::format("`{}`", rule.id), fmt::format("{} ({})", rule.title, rule.source),
                       std::string(rule.failure), std::string(rule.broken_if), needs});
  }
  page += "\n## Situations of messages\n\n[Raft's messages](../your-store/messages.md#situations) explains them.\n" +
          table_head({"id", "situation"});
  for (const RaftSituation& situation : raft_situations)
    page += table_row({fmt::format("`{}`", situation.id), std::string(situation.sentence)});
  return page;
}

std::string walks_page() {
  std::string page =
      "[Walks](../finding-bugs/hunting.md#walks) explains them. NODE is `leader`, `partner`, `other` or `spare`.\n" +
      fmt::format("N is from 1 to {}. No step can follow `progress-without`.\n", suite::WalkStep::largest_number) +
      table_head({"step", "what happens", "fault groups beside `partition`"});
  for (const suite::StepKind& kind : suite::step_kinds()) {
    std::set<std::string> groups = suite::needs_of(kind).groups;
    groups.erase("partition");
    page += table_row(
        {fmt::format("`{}`", kind.form()), std::string(kind.text), as_code(std::vector(groups.begin(), groups.end()))});
  }
  return page;
}

struct Topic {
  std::string_view name, title;
  std::string (*body)();
};

constexpr Topic topics[] = {
    {"options", "Subcommands and options", options_page},
    {"settings", "Keys of --set", settings_page},
    {"environment", "Environment variables",
     [] {
       return "A description may name more variables, for its secrets.\n" +
              grouped_tables(environment_variables, "variable");
     }},
    {"descriptions", "Keys of a description",
     [] {
       return "[Descriptions](../your-store/descriptions.md) explains how the keys work together, and lists the "
              "placeholders.\n" +
              grouped_tables(systems::description_keys, "key");
     }},
    {"campaigns", "Keys of a campaign file",
     [] {
       return "[Campaigns and CI](../finding-bugs/campaigns.md) has examples.\n" +
              grouped_tables(campaign::campaign_keys, "key");
     }},
    {"schedules", "Faults and triggers of a schedule", schedules_page},
    {"suite", "Tests of the Raft suite", suite_page},
    {"walks", "Steps of a walk", walks_page},
    {"findings", "Finding classes",
     [] {
       std::vector<ReferenceRow> rows;
       for (const FindingClass& row : class_rows::all)
         rows.push_back({finding_class_parts.at(std::to_underlying(row.part)), row.name,
                         row.meaning.empty() ? row.title : row.meaning});
       return "Reports, `[[known]]`, `expect` and `--finding` use these names. Any finding makes a run invalid.\n" +
              grouped_tables(rows, "class");
     }},
    {"exit-codes", "Exit codes", exit_codes_page}};

}  // namespace

int reference_command(const Request& request, Console& console) {
  std::string text;
  std::vector<std::string> names;
  for (const Topic& topic : topics) {
    names.emplace_back(topic.name);
    if (request.arguments.empty()) {
      text += fmt::format("{:<14}{}\n", topic.name, topic.title);
    } else if (request.arguments.front() == topic.name) {
      text = fmt::format("# {}\n\n`faultline reference {}` prints this page.\n\n{}", topic.title, topic.name,
                         topic.body());
    }
  }
  if (text.empty()) {
    const std::string asked = escape_controls(request.arguments.front());
    return fail(Error::bad_input(fmt::format("faultline reference: error: unknown topic '{}'", asked),
                                 "the topics are " + join(names, ", ")),
                console);
  }
  console.result(console.json() ? to_json(Value::map({{"schema", 1}, {"text", text}})) + "\n" : text);
  return 0;
}

}  // namespace faultline::cli
