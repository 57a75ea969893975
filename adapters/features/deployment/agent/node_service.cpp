#include "node_service.hpp"

#include <fmt/format.h>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fcntl.h>
#include <algorithm>
#include <cerrno>
#include <fstream>
#include <thread>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/live/leftovers/run_processes.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "deployment.hpp"
#include "history/base/descriptor.hpp"
#include "history/base/hex.hpp"
#include "service/sockets.hpp"
#include "tenancy.hpp"
#include "wire/clock_json.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;

// By SIGSTOP, or by the freezer of cgroup v2 or v1, as with `docker pause`. A container has its own cgroup mounted, which
// a sidecar can reach only through the member's root.
bool is_frozen(pid_t pid) {
  const std::string cgroup = fmt::format("/proc/{}/root/sys/fs/cgroup/", pid);
  return read_stat(pid).value_or(ProcessStat()).state == 'T' ||
         read_proc(cgroup + "cgroup.events").find("frozen 1") != std::string::npos ||
         read_proc(cgroup + "freezer/freezer.state").starts_with("FROZEN");
}

Json error_json(const Error& error) { return {{"error", error.message}, {"remedy", error.remedy}}; }

// A folder that may be emptied: absolute, not of the first level, and not somebody's home.
Result<void> may_empty(const fs::path& folder) {
  const auto depth = std::distance(folder.begin(), folder.end());
  constexpr auto least = 3;  // "/", "var", "data"
  if (folder.is_absolute() && depth >= least && folder.parent_path() != "/home") return {};
  return Error::environment("refusing to empty the directory " + folder.string(),
                            "name a data-directory of its own, by an absolute path");
}

std::map<std::string, std::string> environment_of(const Json& request) {
  return request.value("environment", std::map<std::string, std::string>());
}

}  // namespace

NodeService::NodeService(Options options, std::unique_ptr<Leftovers> journal)
    : options_(std::move(options)),
      journal_(std::move(journal)),
      clock_(*journal_, options_.node),
      packets_(options_.run_id, options_.node, *journal_),
      disk_(options_.folder, *journal_) {}

Result<std::unique_ptr<NodeService>> NodeService::open(Options options) {
  // Healing a journal kills every process that carries its id, and other nodes of the run may share this machine.
  auto journal = Leftovers::open(options.run_id + "-" + options.node);
  if (!journal) return journal.error();
  return std::unique_ptr<NodeService>(new NodeService(std::move(options), std::move(journal).value()));
}

Json NodeService::perform(const Json& request) {
  try {
    auto done = dispatch(request.at("do").get<std::string>(), request);
    return done ? std::move(done).value() : error_json(done.error());
  } catch (const std::exception& e) {
    // Not the request: it may hold what must not be shown.
    return error_json(Error::environment(std::string("the request failed: ") + e.what()));
  }
}

Result<Json> NodeService::dispatch(const std::string& what, const Json& request) {
  if (what == "renew") return Json::object();
  if (what == "hello") return hello();
  if (what == "command") return command(request);
  if (what == "prepare") return prepare(request);
  if (what == "empty") return empty();
  if (what == "locate") return locate_member(request);
  if (what == "callers" || what == "relay" || what == "allow" || what == "lift") return ask_member(what, request);
  if (what == "move_in") {
    const auto moved = move_in(request.at("service"), options_.folder);
    return moved ? Result<Json>(Json::object()) : moved.error();
  }
  if (what == "leave") return with_data_state(end(), options_.folder);
  if (what == "restore_service") {
    HealedLeftovers report;
    restore_service(options_.folder, report);
    return with_data_state(report, options_.folder);
  }
  if (what == "let_in") return fs::permissions(options_.folder, fs::perms(0711)), Json::object();
  if (what == "survey") {
    const auto found = survey(request.at("service"), options_.folder);
    if (!found) return found.error();
    return Json{{"runs", found.value().runs}, {"peers", found.value().peers}, {"addresses", own_addresses()}};
  }
  if (PacketService::knows(what)) return packets_.perform(what, request);
  if (what == "disk") return disk_.perform(request.at("what").get<std::string>(), request, daemon_.get());
  if ((what == "press" || what == "change") && deployment_ != nullptr && deployment_->is_unidentified())
    return Error::environment("its daemon is still starting");
  if (what == "press") return press(request);
  if (what == "pressed") return pressed(request);
  if (auto reply = survey_.perform(what, request)) return std::move(*reply);
  if (what == "change" || what == "read_back" || what == "reads" || what == "reset" || what == "restore" ||
      what == "forget")
    return options_.set_clock ? set_clock(what, request) : clock(what, request);
  if (!daemon_) return Error::environment("no daemon has been declared");
  if (what == "start") return start(request);
  Result<void> done;
  if (what == "log_tail")
    return Json{{"text", daemon_->log_tail(request.at("lines").get<std::size_t>()) +
                             word_of_full_disk(daemon_->spec().log_file)}};
  if (what == "read_log") {
    const LogChunk chunk = lines_from(daemon_->spec().log_file, request.at("offset").get<std::uint64_t>(),
                                      request.at("to_end").get<bool>());
    return Json{{"hex", to_hex(chunk.text)}, {"end", chunk.end}, {"more", chunk.has_more}, {"size", chunk.log_size}};
  }
  if (what == "kill")
    done = daemon_->kill();
  else if (what == "pause")
    done = daemon_->pause();
  else if (what == "resume")
    done = daemon_->resume();
  else if (what == "stop")
    done = daemon_->stop(Duration(request.at("grace_ns").get<std::int64_t>()));
  else if (what != "state")
    return Error::environment("there is no request '" + what + "'");
  if (!done) return done.error();
  return state();
}

Result<Json> NodeService::hello() {
  Json reply{{"boot_id", boot_id()}, {"uid", ::getuid()}};
  if (::geteuid() != 0) {
    reply["filter_error"] = "firewall rules need root; log in as root, or set sudo = true";
  } else {
    reply["filter"] = to_string(filter_tool_of_node());
  }
  if (const auto queues = queues_work(); !queues) reply["queue_error"] = queues.error().to_string();
  const auto disks = disk_faults_work();
  if (disks)
    reply["performs"] = disks.value();
  else
    reply["disk_error"] = disks.error().to_string();
  if (CpuPressure::place().empty())
    reply["pressure_error"] =
        "no cgroup can be created, so daemons are alternately stopped and continued; log in as root";
  const auto clocks = options_.set_clock ? may_set_clock(boot_id(), options_.harness_boot_id) : clock_faults_work();
  if (!clocks) reply["clock_error"] = clocks.error().to_string();
  return reply;
}

Result<Json> NodeService::command(const Json& request) {
  auto done = run_shell(request.at("command").get<std::string>(), environment_of(request),
                        request.at("log").get<std::string>(), Duration(request.at("limit_ns").get<std::int64_t>()));
  if (!done) return done.error();
  return Json{{"status", done.value().status}, {"output", done.value().output}};
}

// The run's own folder is made and goes with the run; a deployment's stays as it is.
Result<Json> NodeService::prepare(const Json& request) {
  const Json& service = request.at("service");
  if (auto copied = install_copy(options_.folder); !copied) return copied.error();
  data_ = service.at("data").get<std::string>();
  data_is_ours_ = service.at("ours").get<bool>();
  const fs::path parent = data_.parent_path();
  std::error_code error;
  if (data_is_ours_) {
    fs::create_directories(parent.parent_path(), error);
    if (!fs::exists(parent, error)) {
      auto made = make_scratch_folder(*journal_, parent);
      if (!made) return made.error();
      data_intent_ = made.value();
    }
    fs::create_directories(data_, error);
    if (error) return Error::environment("cannot create " + data_.string() + ": " + error.message());
  }
  if (deployment_of(service, options_.folder) == std::nullopt) fs::create_directories(data_, error);
  disk_.place(data_, data_is_ours_ ? parent : parent / (".faultline-" + options_.folder.filename().string()));
  if (const auto deployment = deployment_of(service, options_.folder)) {
    clock_.forbid_tracing();
    daemon_.reset(deployment_ = new Deployment(*deployment, {.name = options_.node}, journal_.get()));
  } else {
    daemon_ = std::make_unique<Daemon>(DaemonSpec{.name = options_.node}, journal_.get());
  }
  return Json::object();
}

Result<Json> NodeService::locate_member(const Json& request) {
  const DaemonSpec spec{
      .name = options_.node, .environment = environment_of(request), .log_file = options_.folder / "logs/daemon.log"};
  auto member =
      Member::locate({{request.at("host"), request.at("port")}, request.at("start"), spec, options_.folder}, *journal_);
  if (!member) return member.error();
  clock_.forbid_tracing();
  clock_.expire_in(Duration::zero());
  packets_.let_cuts_expire();
  deployment_ = member_ = member.value().get();
  daemon_ = std::move(member).value();
  return Json(member_->survey());
}

Result<Json> NodeService::ask_member(const std::string& what, const Json& request) {
  if (member_ == nullptr) return Error::environment("no member has been located");
  if (what == "callers") return Json{{"ports", member_->caller_ports()}};
  if (what == "lift") return lift_faults();
  if (what == "allow") return allow_faults(Duration(request.at("time_ns").get<std::int64_t>()));
  const auto received = member_->relay(from_hex(request.value("hex", "")).value_or(""), request.at("is_new"));
  if (!received) return received.error();
  return Json{{"hex", to_hex(received.value())}};
}

Result<Json> NodeService::lift_faults() {
  // The patch stays, because the harness may be reading the clock to heal the same fault.
  const Result<void> reset = clock_.bends(member_->identity().pid) ? clock_.reset() : Result<void>();
  for (const Result<void>& step : {packets_.lift(), member_->stop({}), reset}) {
    if (!step) return step.error();
  }
  return state();
}

Result<Json> NodeService::allow_faults(Duration time) {
  keep_lease(false);
  lease_.allow(steady_now(), time);
  keep_lease(true);
  return Json{{"lapsed", std::exchange(has_lease_lapsed_, false)}};
}

// Whatever cannot be lifted here is tried again, and reported, when the run ends.
void NodeService::keep_lease(bool is_new) {
  const Instant now = steady_now();
  bool is_kept = !lease_.has_lapsed(now);
  if (is_kept && (is_new || lease_.is_due(now))) {
    const Duration time = lease_.renew(now);
    clock_.expire_in(time);
    is_kept = packets_.renew(time).ok();
  }
  if (is_kept) return;
  lease_.release();
  has_lease_lapsed_ = true;
  // The patch stays, so that the harness can still count the reads of the clock when it heals the fault.
  clock_.expire_in(Duration::zero());
  (void)packets_.lift().ok();
  (void)member_->stop({}).ok();
}

Result<Json> NodeService::empty() {
  if (auto allowed = may_empty(fs::weakly_canonical(data_)); !allowed) return allowed.error();
  fs::create_directories(data_);
  if (auto emptied = empty_tree(data_); !emptied) return emptied.error();
  return Json::object();
}

void NodeService::look_after_daemon() {
  if (member_ != nullptr) keep_lease(false);
  if (deployment_ != nullptr) deployment_->hold_down();
}

Result<Json> NodeService::start(const Json& request) {
  DaemonSpec spec{.name = options_.node,
                  .command = request.at("command").get<std::vector<std::string>>(),
                  .environment = environment_of(request),
                  .working_directory = data_,
                  .log_file = request.at("log").get<std::string>()};
  for (const Json& port : request.at("ports"))
    spec.ports.push_back({port.at("host").get<std::string>(), port.at("port").get<std::uint16_t>()});
  if (deployment_ == nullptr) fs::create_directories(data_);
  ::close(::open(spec.log_file.c_str(), O_CREAT | O_CLOEXEC, 0600));
  if (disk_.is_supervised()) {
    if (auto prepared = disk_.prepare(spec); !prepared) return prepared.error();
  }
  daemon_->set_spec(std::move(spec));
  std::vector<ClockChange> changes;
  for (const Json& each : request.at("changes")) {
    auto change = change_from_json(each);
    if (!change) return change.error();
    changes.push_back(change.value());
  }
  clock_.forget();
  const auto launch = [&](pid_t pid, const std::function<Result<void>()>& release) {
    return clock_.launch(pid, release, changes);
  };
  const bool at_exec = !changes.empty() && deployment_ == nullptr && !options_.set_clock;
  const auto started = daemon_->start(at_exec ? NodeDaemon::Launch(launch) : NodeDaemon::Launch());
  disk_.started();
  if (!started) return started.error();
  if (daemon_->identity().pid == 0) return state();  // its start command has yet to write the pid file
  if (pressure_) (void)pressure_->join().ok();       // it runs at full speed, then
  if (deployment_ != nullptr && !options_.set_clock) {
    for (const ClockChange& change : changes) (void)clock_.change(daemon_->identity().pid, change).ok();
  }
  return state();
}

Result<Json> NodeService::state() {
  if (deployment_ != nullptr) deployment_->observe();
  const auto state = daemon_->state();
  const auto identity = daemon_->identity();
  const bool bent = settable_ ? settable_->is_bent() : clock_.bends(identity.pid);
  return Json{{"state", static_cast<int>(state)},
              {"pid", identity.pid},
              {"start_time", identity.start_time},
              {"boot_id", identity.boot_id},
              {"end", daemon_->end()},
              {"unasked", daemon_->ended_unasked()},
              {"frozen", is_frozen(identity.pid)},
              {"bent", bent},
              {"follows_programs", options_.set_clock || clock_.follows_programs()}};
}

Result<Json> NodeService::press(const Json& request) {
  if (!daemon_) return Error::environment("no daemon has been declared");
  if (pressure_) return Error::environment("its CPU time is already limited");
  auto pressure = CpuPressure::start(*daemon_, options_.node, request.at("speed").get<double>(), *journal_);
  if (!pressure) return pressure.error();
  if (deployment_ != nullptr && !pressure.value()->is_by_cgroup()) {
    return Error::environment(
        "slowing down a daemon that faultline did not start requires a cgroup, and none can be created here",
        "log in as root, or set sudo = true");
  }
  pressure_ = std::move(pressure).value();
  return Json{{"how", pressure_->describe()}};
}

Result<Json> NodeService::pressed(const Json& request) {
  if (!pressure_) return Json{{"waits", 0}};
  if (request.value("join", false)) {
    if (auto joined = pressure_->join(); !joined) return joined.error();
  }
  const std::uint64_t waits = pressure_->waits();
  if (request.value("end", false)) {
    if (auto ended = pressure_->end(); !ended) return ended.error();
    pressure_.reset();
  }
  return Json{{"waits", waits}};
}

Result<Json> NodeService::clock(const std::string& what, const Json& request) {
  const pid_t pid = daemon_ ? daemon_->identity().pid : 0;
  Result<void> done;
  Json reply;
  if (what == "change") {
    auto change = change_from_json(request.at("change"));
    if (!change) return change.error();
    done = clock_.change(pid, change.value());
  } else if (what == "restore") {
    done = clock_.restore();
  } else if (what == "forget") {
    clock_.forget();
  } else if (!clock_.bends(pid)) {
    return Error::environment("the clocks of the daemon are not skewed");
  } else if (what == "read_back") {
    const auto skew = clock_.read_back();
    if (!skew) return skew.error();
    reply["wall_ns"] = skew.value().wall.count();
    reply["mono_ns"] = skew.value().mono.count();
  } else if (what == "reads") {
    reply["wall"] = clock_.reads(ClockGroup::wall);
    reply["mono"] = clock_.reads(ClockGroup::mono);
  } else {
    done = clock_.reset();
  }
  if (!done) return done.error();
  const bool bent = clock_.bends(pid);
  reply["bent"] = bent;
  if (what == "change" || what == "read_back") reply["unadjusted_waits"] = clock_.unadjusted_waits();
  reply["settles_ns"] = bent ? clock_.settles_in().count() : 0;
  return reply;
}

// Who reads the clock of a machine cannot be counted; each look counts as one reading.
Result<Json> NodeService::set_clock(const std::string& what, const Json& request) {
  if (auto allowed = may_set_clock(boot_id(), options_.harness_boot_id); !allowed) return allowed.error();
  if (!settable_) settable_.emplace(MachineClock::of_this_machine(), options_.folder / "machine-clock");
  Result<void> done;
  if (what == "change") {
    auto change = change_from_json(request.at("change"));
    if (!change) return change.error();
    done = settable_->change(change.value());
  } else if (what == "reset" || what == "restore") {
    done = settable_->restore();
  }
  if (!done) return done.error();
  ++looks_;
  return Json{{"bent", settable_->is_bent()},
              {"settles_ns", 0},
              {"wall_ns", settable_->skew().count()},
              {"mono_ns", 0},
              {"wall", looks_},
              {"mono", 0}};
}

HealedLeftovers NodeService::end() {
  HealedLeftovers report;
  const auto note = [&](const Result<void>& outcome, const std::string& what) {
    if (outcome)
      report.done.push_back(what);
    else
      report.remaining.push_back("not " + what + ": " + outcome.error().to_string());
  };
  report = packets_.end();
  for (const std::string& line : disk_.release()) report.done.push_back(line);
  if (pressure_) {
    note(pressure_->end(), "removed the daemon's CPU limit");
    pressure_.reset();
  }
  if (settable_ && settable_->is_bent()) note(settable_->restore(), "restored the machine's clock");
  if (daemon_) {
    const auto identity = daemon_->identity();
    const std::string who = "process " + std::to_string(identity.pid);
    if (clock_.bends(identity.pid)) note(clock_.restore(), "set the clocks of " + who + " right");
    if (daemon_->state() == NodeDaemon::State::paused) note(daemon_->resume(), "resumed " + who);
    if (member_ != nullptr) {
      if (const auto back = member_->stop({}); !back) report.remaining.push_back(back.error().message);
    } else if (daemon_->state() != NodeDaemon::State::down) {
      note(daemon_->stop(std::chrono::seconds(2)), "stopped " + who);
    }
    const Result<void> ended = deployment_ == nullptr ? end_processes_of_run(journal_->run_id()) : Result<void>();
    if (!ended) report.remaining.push_back(ended.error().to_string());
    clock_.forget();
  }
  stop_service(options_.folder, report);
  const auto disk = disk_.end();  // a crash point may just kill the daemon
  if (disk)
    report.done.insert(report.done.end(), disk.value().begin(), disk.value().end());
  else
    report.remaining.push_back(disk.error().to_string());
  daemon_.reset();
  deployment_ = member_ = nullptr;
  if (const auto revived = revive_member(options_.folder); !revived)
    report.remaining.push_back(revived.error().message);
  move_out(options_.folder, report);
  const auto removed = data_is_ours_ ? remove_tree(data_intent_ ? data_.parent_path() : data_) : Result<void>();
  if (!removed)
    report.remaining.push_back(removed.error().message);
  else if (data_intent_)
    journal_->healed(*data_intent_);
  return report;
}

}  // namespace faultline::live::agent
