// The disks of real etcd: a Go binary that maps its database, preallocates its log and panics when a sync fails. Every fault of disks
// bites (the counts say so), every node comes back, and what clients saw stays linearizable.
#include "real_etcd.hpp"

#include <algorithm>
#include <atomic>
#include <fstream>
#include <map>

#include <faultline/checker.hpp>
#include <faultline/live/live_world.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/workload.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "workloads/run.hpp"

namespace faultline::etcd {
namespace {

using namespace std::chrono_literals;

Result<void> images_work() {
  const Folder for_its_journal;
  return live::disk_images_work();
}

Fault on(std::vector<NodeName> nodes, const char* kind, std::vector<Value::Entry> parameters) {
  return {.kind = kind, .nodes = std::move(nodes), .grudge = {}, .parameters = Value::map(std::move(parameters))};
}

// When a fault has done what it is there for, and may be healed.
enum class Bites : std::uint8_t {
  at_once,
  when_a_daemon_ends,   // etcd ends when its disk fails
  within_twenty_writes  // through the first of its nodes, which syncs its log for nearly each
};

struct Trial {
  Fault fault;
  Bites bites = Bites::at_once;
};

// What a fault did from beginning to end: the counts of both its answers, added up, and how many were killed and came back.
struct Effect {
  std::map<std::string, std::int64_t> counts;
  std::string told;  // whatever was said, for messages

  void add(const Result<Value>& finished) {
    EXPECT_TRUE(finished.ok()) << told << finished.error().to_string();
    if (!finished) return;
    told += finished.value().to_string() + "\n";
    for (const auto& [name, value] : finished.value().as_map()) {
      const std::string key(name.as_text());
      if (value.is_integer()) counts[key] += value.as_integer();
      if (value.is_map()) counts[key] += static_cast<std::int64_t>(value.as_map().size());
    }
  }
  [[nodiscard]] std::int64_t count(const std::string& name) const {
    const auto found = counts.find(name);
    return found == counts.end() ? 0 : found->second;
  }
};

// The etcds this test has started and whose end the harness does not know yet.
std::size_t running_daemons() {
  const auto processes = live::all_processes();
  return static_cast<std::size_t>(std::count_if(processes.begin(), processes.end(), [](pid_t pid) {
    const auto stat = live::read_stat(pid);
    return stat && stat->parent == ::getpid() && live::read_proc("/proc/" + std::to_string(pid) + "/comm") == "etcd\n";
  }));
}

void perform_until_ok(live::Target& target, const NodeName& node, const std::string& f, const Value& value = {}) {
  Event last;
  EXPECT_TRUE(eventually([&] {
    last = Session(target, node).perform(f, value, "between faults");
    return last.type == EventType::ok;
  })) << node
      << ": " << last.extra.to_string();
}

// Begins when every node serves, and lasts until it has bitten, however slow the machine is.
Effect endure(live::Target& target, const Trial& trial) {
  as_client_of(target, [&] {
    for (const NodeName& node : target.nodes()) perform_until_ok(target, node, "read");
  });
  const std::size_t running = running_daemons();
  Effect effect;
  effect.add(target.faults().apply(trial.fault));
  if (trial.bites == Bites::when_a_daemon_ends) {
    EXPECT_TRUE(eventually([&] { return running_daemons() < running; })) << trial.fault.kind << " does not bite";
  }
  if (trial.bites == Bites::within_twenty_writes) {
    as_client_of(target, [&] {
      for (int i = 0; i < 20; ++i) perform_until_ok(target, trial.fault.nodes.front(), "write", i);
    });
  }
  effect.add(target.faults().heal(trial.fault));
  return effect;
}

// Clients that read and write registers while `meanwhile` goes on.
RunResult run_registers(live::Target& target, const std::function<void()>& meanwhile) {
  RunResult result;
  std::atomic<bool> is_over = false;
  // In a thread of its own: opening the world enters the client network.
  std::thread clients([&] {
    auto workload = make_workload("register", {.seed = 5, .rate = 150});
    auto world = live::LiveWorld::open(target, {.concurrency = 6});
    ASSERT_TRUE(workload.ok() && world.ok());
    RunOptions options{.concurrency = 6, .seed = 5};
    options.stop = [&] { return is_over ? Stop::settle : Stop::no; };
    result = run({.main = on_clients(workload.value().clients),
                  .heal = Invocation{"heal-all", {}, {}},
                  .final = workload.value().final_reads},
                 *world.value(), options);
  });
  meanwhile();
  is_over = true;
  clients.join();
  return result;
}

void expect_linearizable(const RunResult& result) {
  EXPECT_FALSE(result.failure.has_value()) << result.failure->to_string();
  EXPECT_EQ(result.outstanding, 0U);
  const auto verdict = check(result.history, "register");
  ASSERT_TRUE(verdict.ok()) << verdict.error().to_string();
  EXPECT_EQ(verdict.value().kind, VerdictKind::valid);
}

// Each node by itself takes a write that the others read.
void expect_service(live::Target& target) {
  as_client_of(target, [&] {
    for (const NodeName& node : target.nodes()) {
      EXPECT_TRUE(eventually([&] {
        return Session(target, node).perform("write", Value(node), "of " + node).type == EventType::ok;
      })) << node;
      for (const NodeName& other : target.nodes()) {
        EXPECT_TRUE(eventually([&] {
          const Event read = Session(target, other).perform("read", {}, "of " + node);
          EXPECT_TRUE(read.type != EventType::ok || read.value == Value(node))
              << other << " reads " << read.value.to_string();
          return read.type == EventType::ok;
        })) << other;
      }
    }
  });
}

// One fault after the other; what each did. What clients saw meanwhile must be linearizable.
std::vector<Effect> run_on_disks(live::DiskOptions disks, const std::vector<Trial>& trials) {
  const Folder folder;
  const auto target =
      make_etcd_target({.nodes = 3, .run_directory = folder.run(), .disks = disks, .operation_timeout = 1s});
  const auto up = target->set_up();
  EXPECT_TRUE(up.ok()) << up.error().to_string();
  std::vector<Effect> effects;
  if (!up) return effects;
  expect_linearizable(run_registers(*target, [&] {
    for (const Trial& trial : trials) effects.push_back(endure(*target, trial));
  }));
  expect_service(*target);
  const auto down = target->tear_down();
  EXPECT_TRUE(down.ok()) << down.error().to_string();
  return effects;
}

const std::vector<NodeName> all_nodes = {"n1", "n2", "n3"};

TEST(EtcdDisks, APowerLossOfAllTakesWhatWasNotSyncedAndEtcdComesBack) {
  FL_SKIP_UNLESS(etcd_installed());
  FL_SKIP_UNLESS(live::disk_faults_work());
  const auto did = run_on_disks({.supervised = true, .seed = 3}, {{on(all_nodes, "kill", {{"disk", "lose_unsynced"}})},
                                                                  {on({"n2"}, "kill", {{"disk", "torn"}})},
                                                                  {on(all_nodes, "kill", {{"disk", "reordered"}})}});
  ASSERT_EQ(did.size(), 3U);
  for (const std::size_t loss : {0U, 2U}) {
    EXPECT_EQ(did[loss].count("killed"), 3) << did[loss].told;
    EXPECT_GT(did[loss].count("rolled_back_pages") + did[loss].count("undone_entries"), 0) << did[loss].told;
    EXPECT_EQ(did[loss].count("restarted"), 3) << did[loss].told;
  }
  EXPECT_EQ(did[1].count("restarted"), 1) << did[1].told;
}

TEST(EtcdDisks, EveryFaultBitesEtcdComesBackAndItsHistoryIsLinearizable) {
  FL_SKIP_UNLESS(etcd_installed());
  FL_SKIP_UNLESS(live::disk_faults_work());
  constexpr auto ends = Bites::when_a_daemon_ends;
  const auto did = run_on_disks(
      {.supervised = true, .seed = 3},
      {{on({"n3"}, "fsync_error", {{"errno", "EIO"}, {"pages", "drop"}, {"file", "*.wal"}}), ends},
       {on({"n1"}, "fsync_error", {{"errno", "EIO"}, {"pages", "keep"}, {"file", "db"}}), ends},
       {on({"n2"}, "io_error", {{"call", "write"}, {"errno", "EIO"}, {"file", "*.wal"}}), ends},
       {on({"n1"}, "slow_disk", {{"latency", "20ms"}}), Bites::within_twenty_writes},
       {on({"n2"}, "crash_point", {{"call", "fsync"}, {"nth", 3}, {"edge", "before"}, {"disk", "torn"}}), ends},
       {on({"n3"}, "crash_point", {{"call", "write"}, {"nth", 5}, {"edge", "after"}, {"disk", "lose_unsynced"}}),
        ends}});
  ASSERT_EQ(did.size(), 6U);
  for (const std::size_t failed : {0U, 1U}) EXPECT_EQ(did[failed].count("failed_syncs"), 1) << did[failed].told;
  EXPECT_GT(did[0].count("dropped_pages"), 0) << did[0].told;
  EXPECT_GT(did[2].count("io_errors"), 0) << did[2].told;
  EXPECT_GT(did[3].count("slowed_calls"), 0) << did[3].told;
  for (const std::size_t crash : {4U, 5U}) EXPECT_EQ(did[crash].count("crashed"), 1) << did[crash].told;
  for (const std::size_t ended : {0U, 1U, 2U, 4U, 5U}) EXPECT_EQ(did[ended].count("restarted"), 1) << did[ended].told;
}

TEST(EtcdDisks, FileSystemsThatLosePowerLeaveWhatEtcdHasSynced) {
  FL_SKIP_UNLESS(etcd_installed());
  FL_SKIP_UNLESS(images_work());
  const auto did = run_on_disks({.images = true, .seed = 3}, {{on(all_nodes, "kill", {{"disk", "lose_unsynced"}})},
                                                              {on({"n3"}, "kill", {{"disk", "lose_unsynced"}})}});
  ASSERT_EQ(did.size(), 2U);
  EXPECT_EQ(did[0].count("killed"), 3) << did[0].told;
  EXPECT_EQ(did[0].count("restarted"), 3) << did[0].told;
  EXPECT_EQ(did[1].count("restarted"), 1) << did[1].told;
}

// etcd --unsafe-no-fsync is the control: what it acknowledges is on no disk.
std::int64_t pages_lost_without_sync(live::DiskOptions disks) {
  const Folder folder;
  const auto program = folder.path() / "etcd-without-sync";
  std::ofstream(program) << "#!/bin/sh\nexec /usr/bin/etcd --unsafe-no-fsync \"$@\"\n";
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  const auto target = make_etcd_target({.nodes = 1,
                                        .run_directory = folder.run(),
                                        .disks = disks,
                                        .binary = program.string(),
                                        .heartbeat_interval = 20ms,
                                        .election_timeout = 200ms});
  const auto up = target->set_up();
  EXPECT_TRUE(up.ok()) << up.error().to_string();
  as_client_of(*target, [&] { perform_until_ok(*target, "n1", "write", 1); });
  const auto lost = target->faults().apply(on({"n1"}, "kill", {{"disk", "lose_unsynced"}}));
  EXPECT_TRUE(lost.ok()) << lost.error().to_string();
  EXPECT_TRUE(target->tear_down().ok());
  return lost ? lost.value().get("rolled_back_pages").as_integer() : 0;
}

TEST(EtcdDisks, APowerLossTakesFromEtcdWhatItDoesNotSync) {
  FL_SKIP_UNLESS(etcd_installed());
  FL_SKIP_UNLESS(live::disk_faults_work());
  EXPECT_GT(pages_lost_without_sync({.supervised = true, .seed = 3}), 0);
}

TEST(EtcdDisks, APowerLossOfItsFileSystemTakesFromEtcdWhatItDoesNotSync) {
  FL_SKIP_UNLESS(etcd_installed());
  FL_SKIP_UNLESS(images_work());
  EXPECT_GT(pages_lost_without_sync({.images = true, .seed = 3}), 0);
}

// One supervised node that is up, and torn down at the end.
struct OneNode {
  OneNode() {
    const auto up = target->set_up();
    EXPECT_TRUE(up.ok()) << up.error().to_string();
  }
  ~OneNode() { EXPECT_TRUE(target->tear_down().ok()); }
  OneNode(const OneNode&) = delete;
  OneNode& operator=(const OneNode&) = delete;
  Event perform(const std::string& f, const Value& value = {}, const Value& key = "x") const {
    Event event;
    as_client_of(*target, [&] { event = Session(*target, "n1").perform(f, value, key); });
    return event;
  }
  // Again and again, as one may be late.
  Event perform_at_last(const std::string& f, const Value& value = {}, const Value& key = "x") const {
    Event event;
    EXPECT_TRUE(eventually([&] { return (event = perform(f, value, key)).type == EventType::ok; }))
        << event.extra.to_string();
    return event;
  }

  Folder folder;
  std::unique_ptr<live::Target> target = make_etcd_target({.nodes = 1,
                                                           .run_directory = folder.run(),
                                                           .network = live::NetworkKind::proxy,
                                                           .disks = {.supervised = true, .seed = 3},
                                                           .heartbeat_interval = 20ms,
                                                           .election_timeout = 200ms});
};

// The database is mapped for reading while it is written by calls: what is undone beneath it must be what the next process reads.
TEST(EtcdDisks, ADatabaseThatIsMappedForReadingKeepsEveryAcknowledgedWrite) {
  FL_SKIP_UNLESS(etcd_installed());
  FL_SKIP_UNLESS(live::disk_faults_work());
  const OneNode node;
  for (const char* disk : {"lose_unsynced", "torn", "reordered"}) {
    node.perform_at_last("write", disk);
    const auto lost = node.target->faults().apply(on({"n1"}, "kill", {{"disk", disk}}));
    ASSERT_TRUE(lost.ok()) << lost.error().to_string();
    const auto healed = node.target->faults().heal_all();
    ASSERT_TRUE(healed.ok()) << healed.error().to_string();
    EXPECT_EQ(node.perform_at_last("read").value, Value(disk));
  }
}

// Small writes go into space that was allocated before.
TEST(EtcdDisks, AFullDiskStopsLargeWritesAndEtcdComesBackWithItsData) {
  FL_SKIP_UNLESS(etcd_installed());
  FL_SKIP_UNLESS(live::disk_faults_work());
  const OneNode node;
  node.perform_at_last("write", "kept");
  const Fault full = on({"n1"}, "enospc", {{"bytes", "4KiB"}});
  ASSERT_TRUE(node.target->faults().apply(full).ok());
  const Value large(std::string(1'000'000, 'x'));
  constexpr int more_than_is_allocated = 40;
  int taken = 0;
  // One that is not taken may have been late; several are not.
  for (int refused = 0; refused < 3 && taken < more_than_is_allocated;) {
    const bool is_taken = node.perform("write", large, taken).type == EventType::ok;
    taken += is_taken ? 1 : 0;
    refused = is_taken ? 0 : refused + 1;
  }
  EXPECT_LT(taken, more_than_is_allocated);
  const auto healed = node.target->faults().heal(full);
  ASSERT_TRUE(healed.ok()) << healed.error().to_string();
  EXPECT_GT(healed.value().get("refused_writes").as_integer(), 0) << healed.value().to_string();
  const auto all = node.target->faults().heal_all();
  ASSERT_TRUE(all.ok()) << all.error().to_string();
  EXPECT_EQ(node.perform_at_last("read").value, Value("kept"));
  node.perform_at_last("write", large, "large");
}

}  // namespace
}  // namespace faultline::etcd
