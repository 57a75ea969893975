// resolve() decides a run once: its run.toml gives the same run again, and no option is ignored.
#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <ranges>

#include "adapters/configure/supplies.hpp"
#include "adapters/features/containers/feature.hpp"
#include "adapters/features/deployment/feature.hpp"
#include "adapters/features/guest/feature.hpp"
#include "adapters/features/maelstrom/feature.hpp"
#include "adapters/features/redis/feature.hpp"
#include "adapters/features/stores/feature.hpp"
#include "adapters/features/suite/feature.hpp"

namespace faultline::cli {
namespace {

class Resolve : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    for (const Feature& feature : {stores_feature(), containers_feature(), redis_feature(), maelstrom_feature(),
                                   guest_feature(), suite_feature(), deployment_feature()})
      add_feature(feature.name, feature.supplies);
  }
  void SetUp() override {
    std::string pattern = std::filesystem::temp_directory_path() / "faultline-resolve-XXXXXX";
    folder_ = ::mkdtemp(pattern.data());
    std::ofstream(folder_ / "system.toml") << R"toml(name = "store"
nodes = [3, 5]
[parameters]
batch = { default = 8, sample = [1, 64] }
[node]
start = ["/bin/true", "{client}", "{peer}", "{batch}"]
[client]
run = ["/bin/true"]
[workloads]
register = { keys = 4, rate = "40/s" }
set = {}
lease = { ttl = "4s" }
bank = { keys = 6 }
)toml";
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  // HERE stands for the test's directory.
  Result<runner::RunConfig> resolved(const std::string& line) {
    std::vector<std::string> words = split(line, ' ');
    for (std::string& word : words) {
      if (word.starts_with("HERE")) word.replace(0, 4, folder_.string());
    }
    std::erase(words, "");
    const auto asked = Request::parse(*find_verb("run"), words);
    return asked ? resolve(asked.value(), quiet_) : asked.error();
  }

  // Empty if the run is accepted.
  std::string refusal_of(const std::string& line) {
    const auto config = resolved(line);
    return config ? "" : config.error().message;
  }

  // As `faultline run DIRECTORY/run.toml` would.
  Result<runner::RunConfig> resolved_again(const runner::RunConfig& config) {
    std::ofstream(folder_ / "run.toml") << config.toml;
    if (const auto& schedule = config.faults.schedule)
      std::ofstream(folder_ / runner::given_schedule_file) << to_json(to_value(*schedule));
    return resolved("HERE/run.toml");
  }

  std::filesystem::path folder_;
  Console quiet_{Request::parse(*find_verb("run"), {"--quiet"}).value()};
};

// What decides the operations and the faults.
auto decisions_of(const runner::RunConfig& config) {
  const runner::SystemConfig& system = config.system;
  const runner::FaultConfig& faults = config.faults;
  return std::tuple(system.name, system.nodes, system.reads, system.log_entries, system.gomaxprocs,
                    system.failover_limit, system.recovery_limit, system.placement.name, config.workload.name,
                    config.seed, config.concurrency, config.keys, config.rate, config.ttl, config.time_limit,
                    config.operation_timeout, config.replace_after, config.silence, config.has_cold_keys,
                    config.check.consistency, config.check.is_online, faults.packages, faults.required,
                    faults.schedule ? to_json(to_value(*faults.schedule)) : "");
}

TEST_F(Resolve, AStoredConfigurationGivesThatConfigurationAgain) {
  const std::vector<std::vector<std::string>> choices{
      {"", "--target etcd", "--target redis", "--system HERE", "--target maelstrom --binary /bin/true",
       "--endpoints http://127.0.0.1:1", "--endpoints http://127.0.0.1:1 --command true --max-outage 4s"},
      {"", "", "--workload set", "--workload lease", "--workload mvcc", "--workload long-fork", "--workload lock",
       "--workload bank"},
      {"", "", "--preset hunt", "--nemesis none", "--nemesis pause,kill --set nemesis.pause.interval=2s",
       "--nemesis clock --clock-skew 5s", "--nemesis upgrade --upgrade-to /bin/true --rollback"},
      {"", "", "--nodes 5", "--rate 80/s", "--time-limit 1m", "--operation-timeout 8s", "--online"}};
  std::size_t accepted = 0;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Rng rng(seed);
    std::string line = "--seed " + std::to_string(seed);
    for (const std::vector<std::string>& words : choices) line += " " + rng.pick(words);
    const auto first = resolved(line);
    if (!first) continue;
    ++accepted;
    const auto second = resolved_again(first.value());
    ASSERT_TRUE(second.ok()) << line << "\n" << second.error().to_string();
    EXPECT_EQ(second.value().toml, first.value().toml) << line;
    EXPECT_EQ(decisions_of(second.value()), decisions_of(first.value())) << line;
  }
  EXPECT_GT(accepted, 60U);
}

TEST_F(Resolve, AStoredRunWithAnIdleRollbackStillOpens) {
  std::ofstream(folder_ / "run.toml") << "seed = 1\nrollback = true\n[nemesis.kill]\n";
  EXPECT_FALSE(resolved("HERE/run.toml").ok());
  std::ofstream(folder_ / "history.jsonl").close();
  EXPECT_TRUE(resolved("HERE/run.toml").ok());
}

TEST_F(Resolve, ACopyOfARunTomlTakesOtherFaultsAndAnotherWorkloadAlthoughItHasEveryDefault) {
  std::ofstream(folder_ / "run.toml")
      << resolved("--seed 1 --nemesis clock --workload lease --set nemesis.clock.interval=2s").value().toml;
  const auto changed = resolved("HERE/run.toml --nemesis none --workload set");
  EXPECT_TRUE(changed.ok()) << changed.error().to_string();
}

TEST_F(Resolve, AnUnusedOptionInAFileIsRefusedUnlessItsRunHasTakenPlace) {
  const std::pair<const char*, const char*> cases[] = {
      {"gomaxprocs = 2", "--gomaxprocs applies only"},
      {"max-clock-drift = 0.2", "--max-clock-drift applies only"},
      {"workload = 'lock'\nreads = 'lease'", "--reads has no effect"},
      {"workload = 'bank'\nkeys = 3", "--keys has no effect"},
      {"nemesis = ['none']\nrequire-faults = 'each'", "--require-faults has no effect"},
      {"preset = 'hunt'\nnemesis.kill.interval = '1s'", "nemesis.kill.interval has no effect"}};
  for (const auto& [text, message] : cases) {
    std::filesystem::remove(folder_ / "history.jsonl");
    for (const char* name : {"run.toml", "own.toml"}) std::ofstream(folder_ / name) << "seed = 1\n" << text;
    EXPECT_TRUE(refusal_of("HERE/run.toml").starts_with(message)) << text;
    std::ofstream(folder_ / "history.jsonl").close();
    EXPECT_EQ(refusal_of("HERE/run.toml"), "") << text;
    EXPECT_TRUE(refusal_of("HERE/own.toml").starts_with(message)) << text;
  }
}

TEST_F(Resolve, AnUnusedValueIsRefusedInAnEditedCopyOfARunToml) {
  std::string text = resolved("--seed 1").value().toml;
  std::ofstream(folder_ / "run.toml") << text.replace(text.find("0.01"), 4, "0.2");
  EXPECT_TRUE(refusal_of("HERE/run.toml").starts_with("--max-clock-drift applies only"));
  EXPECT_EQ(refusal_of("HERE/run.toml --reads lease"), "");
}

TEST_F(Resolve, GomaxprocsIsRefusedIfTheDescriptionSetsItForAllNodes) {
  const auto describe =
      [this](const char* table) {
        std::ofstream(folder_ / "own.toml")
            << "name = 'own'\n[client]\nrun = ['/bin/true']\n[node]\nstart = ['/bin/true', '{client}', '{peer}']\n"
            << table << "\nenvironment = { GOMAXPROCS = '1' }\n";
      };
  describe("");
  EXPECT_TRUE(refusal_of("--seed 1 --system HERE/own.toml --gomaxprocs 2").starts_with("--gomaxprocs applies only"));
  describe("[node.n1]");
  EXPECT_EQ(refusal_of("--seed 1 --system HERE/own.toml --gomaxprocs 2"), "");
}

TEST_F(Resolve, AnMvccSettingIsRefusedOnlyByARunThatDoesNotUseIt) {
  const std::string running = "--endpoints http://127.0.0.1:1";
  // A pin, a run that does not use it, and one that does.
  const std::array<std::string, 3> cases[] = {
      {"snapshot-count=10", running, ""},           {"election-timeout=500ms", running, "--nemesis none"},
      {"batch-limit=2", "", "--target etcd"},       {"fault-interval=1s", "--nemesis none", "--nemesis kill"},
      {"fault-interval=1s", "--preset hunt", ""},   {"physical=on", "--set mvcc.compaction=off", ""},
      {"leases=on", "--set mvcc.kubernetes=on", ""}};
  for (const auto& [pin, idle, busy] : cases) {
    for (int seed = 0; seed < 12; ++seed) {
      const std::string line = "--workload mvcc --seed " + std::to_string(seed) + " --mvcc " + pin + " ";
      EXPECT_TRUE(refusal_of(line + idle).starts_with("mvcc setting " + split(pin, '=').front())) << line << idle;
      EXPECT_EQ(refusal_of(line + busy), "") << line << busy;
    }
  }
  EXPECT_EQ(refusal_of("--seed 1 --workload mvcc --mvcc kubernetes=on,leases=off,progress-interval=off"), "");
}

TEST_F(Resolve, ACopyOfARunTomlHasEveryMvccSettingButAFlagBesideItIsRefused) {
  std::ofstream(folder_ / "run.toml") << resolved("--seed 1 --workload mvcc").value().toml;
  EXPECT_EQ(refusal_of("HERE/run.toml --seed 2 --nemesis none"), "");
  EXPECT_TRUE(refusal_of("HERE/run.toml --mvcc batch-limit=2").starts_with("mvcc setting batch-limit"));
  std::ofstream(folder_ / "own.toml") << "seed = 1\nworkload = 'mvcc'\nmvcc = ['batch-limit=2', 'fault-interval=1s']";
  EXPECT_TRUE(refusal_of("HERE/own.toml").starts_with("mvcc setting batch-limit"));
}

TEST_F(Resolve, AnUnusedOptionThatIsIgnoredIsNamedOnceAndChangesNothing) {
  const std::string line = "--seed 1 --nemesis kill --workload bank";
  const auto plain = resolved(line).value();
  const auto config = resolved(line + " --ttl 3s --keys 3 --gomaxprocs 2 --ignore-unused").value();
  EXPECT_EQ(config.toml, plain.toml);
  EXPECT_EQ(decisions_of(config), decisions_of(plain));
  const std::multiset<std::string> unused(std::from_range, std::views::keys(config.unused_options));
  EXPECT_EQ(unused, (std::multiset<std::string>{"gomaxprocs", "keys", "ttl"}));
}

TEST_F(Resolve, AnUnusedFaultKeyThatIsIgnoredIsNamedAndChangesNothing) {
  std::ofstream(folder_ / "kill.json") << R"({"version":1,"seed":1,"decisions":[]})";
  for (const std::string faults : {"--nemesis pause", "--nemesis none", "--schedule HERE/kill.json",
                                   "--preset hunt --nemesis pause", "--preset hunt --without kill"}) {
    for (const std::string key : {"nemesis.kill.target=all", "nemesis.kill.interval=1s"}) {
      for (int seed = 0; seed < 2; ++seed) {
        const std::string line = faults + " --ignore-unused --seed " + std::to_string(seed);
        const auto plain = resolved(line).value(), keyed = resolved(line + " --set " + key).value();
        EXPECT_EQ(keyed.toml, plain.toml) << line;
        EXPECT_EQ(decisions_of(keyed), decisions_of(plain)) << line;
        ASSERT_EQ(keyed.unused_options.size(), 1U) << line;
        EXPECT_EQ(keyed.unused_options.front().first, split(key, '=').front());
      }
    }
  }
}

TEST_F(Resolve, AFileMayNameAVersionAboveTheLastOnlyIfItsRunHasTakenPlace) {
  std::ofstream(folder_ / "run.toml") << "seed = 1\nupgrade-to = ['/bin/true']\n[nemesis.upgrade]\nto = '3'\n";
  EXPECT_FALSE(resolved("HERE/run.toml").ok());
  std::ofstream(folder_ / "history.jsonl").close();
  EXPECT_TRUE(resolved("HERE/run.toml").ok());
}

TEST_F(Resolve, TheUserBeatsAPresetBeatsTheDescriptionBeatsTheDefault) {
  EXPECT_EQ(resolved("--seed 1").value().rate, 500);
  EXPECT_EQ(resolved("--seed 1 --system HERE --nemesis kill").value().rate, 40);
  std::set<double> sampled;
  for (int seed = 0; seed < 20; ++seed) {
    const std::string line = "--system HERE --preset hunt --nemesis kill --seed " + std::to_string(seed);
    sampled.insert(resolved(line).value().rate);
  }
  EXPECT_EQ(resolved("--seed 1 --system HERE --preset hunt --rate 7/s").value().rate, 7);
  EXPECT_EQ(sampled, (std::set<double>{10, 40, 80}));
}

// A value that differs from the option's default.
std::string other_value(const OptionSpec& row) {
  if (row.name == "reads") return "serializable";  // Each target has another default.
  if (!row.choices.empty()) return split(row.choices, '|').back();
  using enum OptionKind;
  const std::map<OptionKind, const char*> values{{flag, "true"}, {number, "5"},  {duration, "7s"},
                                                 {size, "1KiB"}, {rate, "70/s"}, {share, "0.5"}};
  return values.contains(row.kind) ? values.at(row.kind) : "/bin/true";
}

TEST_F(Resolve, EachOptionChangesTheRunOrIsRefused) {
  for (const std::string base : {"--seed 1 --nemesis kill", "--seed 1 --endpoints http://127.0.0.1:1"}) {
    const std::string usual = resolved(base).value().toml;
    for (const OptionSpec& row : find_verb("run")->options) {
      if (row.name == "yes" || row.name == "ignore-unused" || base.contains(row.name))
        continue;  // They are never stored.
      const auto config = resolved(base + " --" + std::string(row.name) + "=" + other_value(row));
      EXPECT_TRUE(!config || config.value().toml != usual) << base << " --" << row.name;
    }
  }
}

TEST_F(Resolve, AnOptionIsAcceptedByARunThatUsesIt) {
  for (const std::string line :
       {"--reads lease --max-clock-drift 0.2", "--target etcd --gomaxprocs 2", "--system HERE --gomaxprocs 2",
        "--nemesis upgrade --upgrade-to /bin/true --set nemesis.upgrade.to=2",
        "--nemesis upgrade --upgrade-to /bin/true --set nemesis.upgrade.to=any"})
    EXPECT_TRUE(resolved("--seed 1 " + line).ok()) << line;
}

TEST_F(Resolve, AnOptionThatNoStageUsesIsRefusedByItsName) {
  std::ofstream(folder_ / "kill.json")
      << R"({"version":1,"seed":1,"decisions":[{"id":1,"at":"1s","fault":{"kind":"kill","nodes":["n1"]}}]})";
  const std::pair<const char*, const char*> cases[] = {
      {"--ttl 3s", "--ttl requires the workload lock"},
      {"--preset hunt --episode load=burst --episodes 0", "--episode requires --preset and a run that plays episodes"},
      {"--endpoints http://127.0.0.1:1 --gomaxprocs 2", "--gomaxprocs applies only"},
      {"--nemesis kill --upgrade-to /bin/true", "--upgrade-to has no effect"},
      {"--preset kill --upgrade-to /bin/true", "--upgrade-to has no effect"},
      {"--preset hunt --nemesis kill --upgrade-to /bin/true", "--upgrade-to has no effect"},
      {"--preset hunt --without upgrade --upgrade-to /bin/true", "--upgrade-to has no effect"},
      {"--preset hunt --nemesis kill --episode disruption=pause", "--episode: disruption=pause is not possible"},
      {"--nemesis none --upgrade-to /bin/true", "--upgrade-to has no effect"},
      {"--schedule HERE/kill.json --upgrade-to /bin/true", "--upgrade-to has no effect"},
      {"--ttl 10s", "--ttl requires"},
      {"--set ttl=10s", "--ttl requires"},
      {"--endpoints http://127.0.0.1:1 --network auto", "--network has no effect"},
      {"--nemesis kill --clock-skew auto", "--clock-skew has no effect"},
      {"--nemesis none --require-faults each", "--require-faults has no effect"},
      {"--workload lock --reads local", "--reads has no effect"},
      {"--workload bank --keys 3", "--keys has no effect"},
      {"--endpoints http://127.0.0.1:1 --fsync always", "--fsync has no effect"},
      {"--preset hunt --without kill --set nemesis.kill.target=all", "--set nemesis.kill.target has no effect"},
      {"--yes", "--yes applies only"},
      {"--target redis --fails-over-within 1s", "--fails-over-within has no effect"},
      {"--nodes 1 --fails-over-within 1s", "--fails-over-within has no effect"},
      {"--nemesis clock --clock-skew 5s --set nemesis.clock.change=rate", "--clock-skew has no effect"},
      {"--nemesis kill --rollback", "--rollback has no effect"},
      {"--system HERE --rollback", "--rollback has no effect"},
      {"--system HERE --max-clock-drift 0.2", "--max-clock-drift applies only"},
      {"--reads index --max-clock-drift 0.2", "--max-clock-drift applies only"},
      {"--gomaxprocs 2", "--gomaxprocs applies only"},
      {"--preset hunt --upgrade-to /bin/true --set nemesis.upgrade.to=3", "nemesis.upgrade.to: the last"},
      {"--target redis --gomaxprocs 2", "--gomaxprocs applies only"},
      {"--nemesis upgrade --upgrade-to /bin/true --set nemesis.upgrade.to=3", "nemesis.upgrade.to: the last"},
      {"--target redis --skip-hashkv", "--skip-hashkv applies only to etcd"},
      {"--nemesis kill --clock-skew 5s", "--clock-skew has no effect"}};
  for (const auto& [line, message] : cases) {
    const auto config = resolved(std::string("--seed 1 ") + line);
    ASSERT_FALSE(config.ok()) << line;
    EXPECT_EQ(config.error().exit_code(), 64) << line;
    EXPECT_TRUE(config.error().message.starts_with(message)) << config.error().message;
  }
}

}  // namespace
}  // namespace faultline::cli
