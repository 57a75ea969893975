// The forms that a command line may have, and what a user is told who guesses a word.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/options/request.hpp"
#include "adapters/options/suggestions.hpp"
#include "adapters/options/synonyms.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

using Guesses = std::vector<std::pair<std::string, std::string>>;

Result<Request> typed_line(const std::string& line) {
  const std::vector<std::string> words = split(line, ' ');
  return Request::parse(*find_verb(words.front()), {words.begin() + 1, words.end()});
}

std::string error_of_line(const std::string& line) {
  const auto settings = typed_line(line);
  return settings ? "" : settings.error().to_string();
}

void expect_one_error(const std::string& line, const std::string& part) {
  const std::string error = error_of_line(line);
  EXPECT_NE(error.find(part), error.npos) << line << "\n" << error;
  EXPECT_EQ(error.find('\n'), error.npos) << line << "\n" << error;
}

void expect_suggestions(const Guesses& guesses) {
  for (const auto& [line, meant] : guesses) expect_one_error(line, "did you mean '" + meant + "'?");
}

TEST(CommandLine, RepeatedSettingsAddUp) {
  EXPECT_EQ(typed_line("run --mvcc leases=on --mvcc watches=1").value().mvcc.text(), "leases=on,watches=1");
  EXPECT_EQ(typed_line("run --server-flags --a --server-flags --b").value().server_flags(), "--a --b");
}

TEST(CommandLine, RepeatedTestsAddUp) {
  EXPECT_EQ(typed_line("suite --test restart --test figure-8").value().test(),
            (std::vector<std::string>{"restart", "figure-8"}));
}

TEST(CommandLine, AValueFollowsASpaceOrAnEqualsSignAndTheLastOneCounts) {
  const auto run = typed_line("run --nodes 4 --nodes=5 -wset --bin x --set keys=2 --set=rate=9/s -v --time-limit 2 m");
  ASSERT_TRUE(run.ok()) << run.error().to_string();
  EXPECT_EQ(run.value().nodes(), 5U);
  EXPECT_EQ(run.value().workload(), "set");
  EXPECT_EQ(run.value().binary(), "x");
  EXPECT_EQ(run.value().keys(), 2U);
  EXPECT_EQ(run.value().rate.text(), "9/s");
  EXPECT_EQ(run.value().time_limit.text(), "2m");
  EXPECT_TRUE(run.value().verbose());
}

TEST(CommandLine, AValueMayBeginWithADashAndSoMayAnArgumentAfterTwoDashes) {
  EXPECT_EQ(typed_line("run --server-flags --verbose").value().server_flags(), "--verbose");
  const auto check = typed_line("check - --initial -1 -- --json");
  ASSERT_TRUE(check.ok()) << check.error().to_string();
  EXPECT_EQ(check.value().initial.text(), "-1");
  EXPECT_EQ(check.value().arguments, (std::vector<std::string>{"-", "--json"}));
}

TEST(CommandLine, AFlagThatIsSetToFalseIsOff) {
  EXPECT_FALSE(typed_line("run --online=false").value().online());
  EXPECT_TRUE(typed_line("run --online=true").value().online());
}

TEST(Flags, EveryFlagTakesTheUsualWordsInAnyCaseAndRefusesTheRest) {
  for (const VerbSpec& verb : verbs()) {
    std::vector<OptionSpec> options = verb.options;
    options.insert(options.end(), common_options().begin(), common_options().end());
    std::string start(verb.name);
    for (std::size_t i = 0; i < verb.arguments_min; ++i) start += " x";
    for (const OptionSpec& option : options) {
      if (option.kind != OptionKind::flag) continue;
      const std::string line = start + " --" + std::string(option.name) + "=";
      for (const char* on : {"True", "YES", "oN", "1", "y", "T"})
        EXPECT_TRUE(typed_line(line + on).value()[option.name].is_asked_for()) << line << on;
      for (const char* off : {"False", "NO", "oFf", "0", "n", "F"})
        EXPECT_FALSE(typed_line(line + off).value()[option.name].is_asked_for()) << line << off;
      for (const char* other : {"", "nope", "2", "-1", "true,false"}) expect_one_error(line + other, "true or false");
    }
  }
}

TEST(Flags, ALaterValueDoesNotHideAWrongOne) { expect_one_error("run --yes=never --yes", "--yes cannot be 'never'"); }

TEST(Flags, KeysAndConfigurationsTakeTheSameWords) {
  EXPECT_TRUE(typed_line("run --set yes=On").value().yes());
  EXPECT_FALSE(typed_line("run --set yes=N").value().yes());
  expect_one_error("run --set yes=", "true or false");
}

TEST(Flags, ACampaignPassesOnWhatItsWordsMean) {
  const auto plan = [](const std::string& keys) {
    return campaign::read_matrix("x", "name = 'x'\n[matrix]\ntarget = 'raft'\nseeds = [1]\n" + keys);
  };
  const auto child = [&](const std::string& keys) {
    const campaign::Matrix matrix = plan(keys).value();
    return typed_line(join(campaign::command_of(matrix, matrix.runs.front()), " ")).value();
  };
  EXPECT_TRUE(child("online = 'Yes'").online());
  EXPECT_TRUE(child("online = [1, 0]").online());
  EXPECT_FALSE(child("online = 'OFF'").online());
  EXPECT_EQ(child("online = 'no'\npreset = 'hunt'").online.text(), "false");
  EXPECT_EQ(child("parameters = {sync = 'no'}").parameters.at("sync"), "no");
  EXPECT_FALSE(plan("online = ''").ok());
  EXPECT_FALSE(plan("online = 'maybe'").ok());
}

TEST(CommandLine, HelpIsGivenWhateverElseIsWrong) {
  EXPECT_TRUE(typed_line("check --faults --nodes -h").value().help());
  EXPECT_TRUE(typed_line("run --time-limit --help-all").value().help_all());
  EXPECT_TRUE(typed_line("run --help --all").value().help_all());
}

TEST(Suggestions, AnOptionOfAnotherToolLeadsToOursWithItsValueCorrected) {
  expect_suggestions({{"run --faults kill,pause", "--nemesis kill,pause"},
                      {"run --duration 10s", "--time-limit 10s"},
                      {"run --duration=10", "--time-limit 10s"},
                      {"run --clients 5", "--concurrency 5"},
                      {"run --node-count 5", "--nodes 5"},
                      {"run --db etcd", "--target etcd"},
                      {"run --qps 100", "--rate 100/s"},
                      {"run --command-timeout 3s", "--operation-timeout 3s"},
                      {"run --consistency-models serializable", "--consistency serializable"},
                      {"run --serializable", "--reads serializable"},
                      {"run --partition", "--nemesis partition"},
                      {"hunt --duration 5min", "--budget 5m"},
                      {"suite -j 4", "--parallel 4"},
                      {"check h --timeout 1m", "--time-limit 1m"},
                      {"check h --workload kv", "--model kv"},
                      {"check h --output page.html", "--report"},
                      {"run --output json", "--json"},
                      {"init --lang golang", "--client go"},
                      {"maelstrom test --clients 4", "--concurrency"}});
}

TEST(Suggestions, AMisspeltOptionLeadsToTheRightOne) {
  expect_suggestions({{"run --time-limt 3s", "--time-limit 3s"},
                      {"run --time_limit 3s", "--time-limit 3s"},
                      {"run --timeLimit 3s", "--time-limit 3s"},
                      {"run -nodes 3", "--nodes 3"},
                      {"run -workload set", "--workload set"},
                      {"run --conc 3", "--concurrency 3"},
                      {"run --fualts kill", "--nemesis kill"},
                      {"check --modle register h", "--model register"}});
}

TEST(Suggestions, AValueOfAnotherToolLeadsToOurs) {
  expect_suggestions({{"run --nemesis partition-random-halves", "partition"},
                      {"run --nemesis member,kill,clock-bump", "membership,kill,clock"},
                      {"run --nemesis kill+hammer-time", "kill,pause"},
                      {"run --nemesis network-delay", "packet"},
                      {"run --nemesis :kill", "kill"},
                      {"run --workload cas", "cas-register"},
                      {"run --workload list-append", "append"},
                      {"maelstrom test -w register", "lin-kv"},
                      {"run --target postgresql", "postgres"},
                      {"run --target ZK", "zookeeper"},
                      {"check h --model queue", "fifo-queue"},
                      {"check h --model linearizable", "--consistency linearizable"},
                      {"check h --consistency linearizability", "linearizable"},
                      {"check h --model linearizability", "--consistency linearizable"},
                      {"check h --format edn", "jepsen-edn"},
                      {"run --time-limit 30", "30s"},
                      {"run --time-limit 2 hours", "2h"},
                      {"run --rate 100hz", "100/s"},
                      {"check h --memory-limit 4g", "4GiB"}});
}

TEST(Suggestions, OneMistakeGivesOneErrorThatSaysWhatToType) {
  const Guesses mistakes{{"run --nemesis kill pause clock", "separate the values of --nemesis by commas"},
                         {"run --nemesis partition clock-skew", "separate the values of --nemesis by commas"},
                         {"run --nemesis clockskew", "did you mean 'clock'?"},
                         {"run --nemesis kill, pause", "has an empty item"},
                         {"run --nemesis all", "--preset hunt"},
                         {"run --nemesis-interval 5", "--set nemesis.FAULT.interval="},
                         {"run --node n1 --node n2", "'--nodes'"},
                         {"run --nodes n1,n2,n3", "--inventory"},
                         {"run --concurrency 2n", "the number of all clients"},
                         {"run --online true", "--online takes no value"},
                         {"run --target --nodes 3", "--target needs a value"},
                         {"run --time-limit", "--time-limit needs a value"},
                         {"run --target postgre --set sync=off", "'postgres'"},
                         {"run --sytem mykv --set batch=2", "'--system'"},
                         {"run missing.toml other.toml --set batch=2", "missing.toml: error: no such configuration"},
                         {"run test --workload set", "needs no `test`"},
                         {"suite etcd", "'--target etcd'"},
                         {"sim --target etcd", "only `faultline run`"},
                         {"suite --rate 5/s", "an option of `run`"},
                         {"hunt --clients 4", "--concurrency does that, but it is an option of `run`"},
                         {"run --target tikv", "`faultline init`"},
                         {"check --zzz h", "`faultline check --help-all`"},
                         {"shrink a b", "unexpected argument 'b'"}};
  for (const auto& [line, part] : mistakes) expect_one_error(line, part);
}

TEST(Suggestions, TwoMistakesAreBothReported) {
  EXPECT_EQ(split(error_of_line("run --faults kill --nodes 0"), '\n').size(), 2U);
}

TEST(Suggestions, AWordThatResemblesNothingGetsNone) {
  for (const char* line :
       {"run --zebra", "run --total 9", "run --nemesis flood", "run --target cockroach", "run --time-limit soon"})
    EXPECT_EQ(error_of_line(line).find("did you mean"), std::string::npos) << error_of_line(line);
  EXPECT_EQ(advice_for_subcommand("zebra"), "");
}

TEST(Suggestions, TheValueOfAnUnknownOptionIsNotRepeatedIfItMayBeASecret) {
  for (const char* line : {"run --password hunter2", "run --password=hunter2", "run --username root:hunter2"}) {
    expect_one_error(line, "did you mean");
    EXPECT_EQ(error_of_line(line).find("hunter2"), std::string::npos) << line;
  }
}

TEST(Suggestions, ASubcommandOfAnotherToolLeadsToOurs) {
  const Guesses guesses{{"test", "run"}, {"analyze", "check"},          {"test-all", "campaign"},
                        {"rnu", "run"},  {"etcd", "run --target etcd"}, {"cleanup", "doctor --heal"}};
  for (const auto& [word, meant] : guesses) EXPECT_EQ(advice_for_subcommand(word), "did you mean '" + meant + "'?");
}

TEST(Suggestions, TheKeysOfFilesGetThemToo) {
  expect_one_error("run --set duration=5s", "did you mean 'time-limit'?");
  const auto matrix = campaign::read_matrix("x", "name = 'x'\n[matrix]\ntarget = 'raft'\nseeds = [1]\nfaults = 'kill'");
  EXPECT_EQ(matrix.error().message, "x:5:1: error: unknown key 'faults'; did you mean 'nemesis'?");
}

TEST(Suggestions, EverySynonymStandsForAnOptionOrAValueThatExists) {
  std::set<std::string> names, values;
  for (const VerbSpec& verb : verbs()) {
    std::vector<OptionSpec> options = verb.options;
    options.insert(options.end(), common_options().begin(), common_options().end());
    for (const OptionSpec& option : options) {
      names.emplace(option.name);
      for (const std::string& value : split(option.choices, '|')) values.insert(value);
    }
  }
  // Only the program itself knows the simulated protocols.
  values.insert({"viewstamped", "two-phase-commit", "three-phase-commit"});
  for (const Synonyms& row : option_synonyms) EXPECT_TRUE(names.contains(std::string(row.meant))) << row.meant;
  for (const ForeignOption& row : foreign_options) EXPECT_TRUE(names.contains(std::string(row.needs))) << row.needs;
  for (const Synonyms& row : value_synonyms) EXPECT_TRUE(values.contains(std::string(row.meant))) << row.meant;
}

}  // namespace
}  // namespace faultline::cli
