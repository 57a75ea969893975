#include "cluster.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <csignal>
#include <thread>

#include <faultline/text.hpp>

#include "handler.hpp"
#include "history/base/phrases.hpp"
#include "leftovers/run_processes.hpp"
#include "local/this_machine.hpp"
#include "nemesis_threads.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {

Cluster::Cluster(LocalClusterOptions given)
    : options(std::move(given)), machines(options.machines ? std::move(options.machines) : this_machine(options)) {
  FL_ASSERT(options.node_spec);
  FL_ASSERT(options.ready);
  if (options.run_id.empty()) options.run_id = fresh_run_id();
  if (!options.leads && options.status.in_log)
    options.leads = [this](const NodePlace& node, Duration) { return supervisor && supervisor->leads(node.index); };
}

Cluster::~Cluster() = default;

Result<void> Cluster::build() {
  FL_ASSERT(!leftovers);
  auto journal = Leftovers::open(options.run_id);
  if (!journal) return journal.error();
  leftovers = std::move(journal).value();
  const std::vector<NodeName> names = all_names();
  if (auto opened = machines->open(names, options.run_id, *leftovers); !opened) return opened;
  auto made = options.own_network ? options.own_network() : machines->make_network(names, options.needs);
  if (!made) return made.error();
  network = std::move(made).value();
  limits = {.packets = network->can_shape({}),
            .copies_alone = network->can_shape({.duplicate = 1}),
            .clients = network->can_cut_clients()};
  if (auto built = network->set_up(); !built) return built;
  for (std::size_t i = 0; i < names.size(); ++i) {
    NodePlace place{
        .name = names[i], .index = i, .addresses = network->addresses(names[i]), .joins = i >= options.nodes.size()};
    if (auto prepared = machines->prepare(place); !prepared) return prepared;
    places.push_back(std::move(place));
  }
  return {};
}

Result<ClusterNode> Cluster::make_node(const NodePlace& place) const {
  const NodeSpec spec = options.node_spec(place, places);
  ClusterNode node{.daemon = machines->make_daemon({.name = place.name,
                                                    .command = spec.command,
                                                    .environment = spec.environment,
                                                    .working_directory = place.data_directory,
                                                    .log_file = place.log_file,
                                                    .name_space = network->name_space(place.name),
                                                    .ports = {place.addresses.peer_listen, place.addresses.client}}),
                   .clock = machines->make_clock(place.name),
                   .files = machines->make_files(place.name),
                   .standing = place.joins ? Standing::outside : Standing::member};
  if (!options.disks.supervised) return node;
  auto disk =
      machines->supervise_disk(place.name, Rng(options.disks.seed).fork(place.name).seed(), options.disks.reads);
  if (!disk) return disk.error();
  node.disk = std::move(disk).value();
  return node;
}

Result<void> Cluster::set_up() {
  if (auto built = build(); !built) return built;
  for (const NodePlace& place : places) {
    auto node = make_node(place);
    if (!node) return node.error();
    nodes.push_back(std::move(node).value());
  }
  if (supervisor) supervisor->follow_logs();
  if (!options.first_node.empty() && std::ranges::count(options.nodes, options.first_node) == 0)
    return Error::bad_input("there is no node " + options.first_node + " to start first",
                            fmt::format("there are: {}", fmt::join(options.nodes, ", ")));
  Indices order = members();
  const auto is_first = [&](std::size_t node) { return places[node].name == options.first_node; };
  std::stable_partition(order.begin(), order.end(), is_first);
  for (const std::size_t node : order) {
    if (stopping) return Error::environment("the run was ended before its nodes were started");
    if (auto started = start_those_down({node}); !started) return started.error();
    if (!is_first(node)) continue;
    if (auto ready = wait_until_ready({node}); !ready) return ready;
    if (options.await_first_node && order.size() > 1)
      visit_unlocked({node}, [&](std::size_t) { options.await_first_node(places[node]); });
  }
  auto ready = is_forming ? repeat_failed_starts() : wait_until_ready(members());
  // The kernel stamps files by a coarse clock, which may be a tick behind.
  first_ready = std::filesystem::file_time_type::clock::now() - std::chrono::milliseconds(10);
  if (ready && supervisor) supervisor->begin();
  return ready;
}

Result<void> Cluster::repeat_failed_starts() {
  constexpr int most_repetitions = 3;
  const Indices all = members();
  for (int repetition = 1;; ++repetition) {
    const auto began = Steady::now();
    const auto ready = wait_until_ready(all);
    const auto down =
        std::ranges::count_if(all, [this](std::size_t node) { return nodes[node].state() == State::down; });
    // Only a node that came too early for another can do better next time.
    const bool may_help = down > 0 && down < std::ssize(all) && Steady::now() - began < options.ready_limit;
    if (ready || !may_help || stopping || repetition > most_repetitions) return ready;
    sleep_unlocked(std::chrono::seconds(repetition));
    if (auto started = start_those_down(all); !started) return started.error();
  }
}

Result<void> Cluster::prepare_start(std::size_t node) {
  if (!options.before_start) return {};
  ClusterNode& at = nodes[node];
  const auto prepared = options.before_start(places[node], at.is_new, [&](const NodeSpec& command) {
    DaemonSpec spec = at.daemon->spec();
    spec.command = command.command;
    spec.environment = command.environment;
    spec.user = command.user;
    if (at.disk) at.disk->forget();  // nobody sees what the command writes
    Result<std::string> output = std::string();
    at.is_preparing = true;
    wait_unlocked([&] { output = machines->run(spec); });
    at.is_preparing = false;
    return output;
  });
  return prepared ? prepared
                  : Error::environment("node " + places[node].name + ": " + prepared.error().message,
                                       prepared.error().remedy);
}

// Not for long: some servers listen only once they have a leader. A daemon that could not be started with skewed
// clocks gets them only then, since its process may have been a script until then.
void Cluster::wait_until_listening(const Indices& which) {
  if (!options.listens || which.empty()) return;
  const auto until = Steady::now() + std::chrono::seconds(3);
  for (const std::size_t node : which) ++nodes[node].starts_awaited;
  wait_unlocked([&, known = places] {
    visit(which, [&](std::size_t node) {
      while (!stopping && Steady::now() < until && nodes[node].state() == State::running &&
             !options.listens(known[node]))
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    });
  });
  for (const std::size_t node : which) {
    ClusterNode& at = nodes[node];
    if (--at.starts_awaited > 0 || at.state() != State::running || at.has_bent_clock()) continue;
    for (const ClockChange& change : clock_changes(node))
      (void)at.clock->change(at.pid(), change).ok();  // else its clocks are right
  }
}

void Cluster::await_starts(const Indices& which) {
  const auto is_preparing = [this](std::size_t node) { return nodes[node].is_preparing; };
  // Such a start cannot continue before an exclusive step has ended.
  const bool can_wait = may_unlock && exclusive_thread == std::thread::id();
  while (can_wait && std::ranges::any_of(which, is_preparing)) sleep_unlocked(std::chrono::milliseconds(5));
}

Result<void> Cluster::launch_daemon(std::size_t node) {
  if (supervisor) supervisor->before_start(node);
  if (auto prepared = prepare_start(node); !prepared) return prepared;
  ClusterNode& at = nodes[node];
  DaemonSpec spec = at.daemon->spec();
  NodeSpec again = options.node_spec(places[node], places);
  spec.command = std::move(again.command);
  spec.environment = std::move(again.environment);
  spec.environment.insert(options.environment.begin(), options.environment.end());
  spec.user = std::move(again.user);
  machines->direct_temporary_files(spec);
  if (supervisor) supervisor->direct_assertions(node, spec);
  if (supervisor) supervisor->ask_for_backtraces(spec);
  if (at.disk) {
    const auto step = at.disk->prepare();
    if (!step) return node_error(node, step.error().message);
    spec.before_exec = step.value().run;
    spec.before_exec_descriptor = step.value().descriptor;
  }
  const auto streams = network->open_streams(places[node].name);
  if (!streams) return node_error(node, streams.error().message);
  spec.streams = streams.value();
  const std::vector<ClockChange> changes = clock_changes(node);
  const bool skews_at_start = !changes.empty() && (!options.listens || at.clock->follows_programs());
  // LeakSanitizer reports a fatal error at the exit of a traced process.
  if (skews_at_start) spec.environment.try_emplace("LSAN_OPTIONS", "detect_leaks=0");
  at.daemon->set_spec(std::move(spec));
  at.clock->forget();
  bool is_own_child = false;
  const auto launch = [&](pid_t pid, const std::function<Result<void>()>& release) {
    is_own_child = pid != 0;
    return at.clock->launch(pid, release, changes);
  };
  const NodeDaemon::Launch with_clocks = skews_at_start ? launch : NodeDaemon::Launch();
  const auto started = at.daemon->start(supervisor ? supervisor->with_core_dumps(node, with_clocks) : with_clocks);
  if (at.disk) at.disk->forked();
  at.has_started_skewed = skews_at_start && at.clock->bends(at.pid()) && (is_own_child || at.clock->follows_programs());
  for (const auto& fault : active) fault->daemon_started(node);
  if (!started) return node_error(node, started.error().to_string());
  if (supervisor) supervisor->started(node);
  const bool was_new = std::exchange(at.is_new, false);
  if (auto joined = network->daemon_started(places[node].name, at.pid()); !joined) {
    // A daemon that has ended already has no network to join, and the wait for its readiness reports its end.
    return !was_new && at.daemon->ended_unasked() ? Result<void>() : joined;
  }
  return {};
}

Result<void> Cluster::stop_daemon(std::size_t node, Duration grace) {
  if (supervisor) supervisor->dismiss(node);
  Result<void> stopped;
  wait_unlocked([&] { stopped = nodes[node].daemon->stop(grace); });
  return stopped;
}

std::vector<Result<void>> Cluster::kill_at_once(const Indices& which) {
  std::vector<Result<void>> outcomes(nodes.size());
  {
    std::vector<std::jthread> threads;
    for (const std::size_t node : which)
      threads.emplace_back([&, node] { outcomes[node] = nodes[node].daemon->kill(); });
  }
  return outcomes;
}

// All are launched before any is waited for.
Result<Fields> Cluster::start_those_down(const Indices& which) {
  Fields back;
  Indices launched;
  std::optional<Error> failure;
  for (const std::size_t node : which) {
    const ClusterNode& at = nodes[node];
    const bool is_wanted = (at.should_run() || places[node].is_learner) && at.kept_down_by.empty();
    if (!is_wanted || at.state() != State::down || at.is_preparing) continue;
    const bool was_new = at.is_new;
    if (const auto started = launch_daemon(node); !started) {
      if (!failure) failure = started.error();
      continue;
    }
    if (!was_new || !clock_changes(node).empty()) launched.push_back(node);
    back[places[node].name] = nodes[node].pid();
  }
  wait_until_listening(launched);
  if (failure) return *failure;
  return back;
}

void Cluster::wait_unlocked(const std::function<void()>& wait, bool lets_next_begin) {
  if (!may_unlock) return wait();
  may_unlock = false;
  ++waiting_faults;
  const bool passes_turn = lets_next_begin && exclusive_thread == std::thread::id();
  mutex.unlock();
  if (passes_turn) let_next_fault_begin();
  wait();
  mutex.lock();
  await_exclusive_step();
  --waiting_faults;
  may_unlock = true;
  wait_ended.notify_all();
}

void Cluster::await_exclusive_step() {
  std::unique_lock lock(mutex, std::adopt_lock);
  wait_ended.wait(
      lock, [this] { return exclusive_thread == std::thread::id() || exclusive_thread == std::this_thread::get_id(); });
  lock.release();
}

void Cluster::sleep_unlocked(Duration time) {
  const auto until = Steady::now() + time;
  wait_unlocked([&] {
    do {
      std::this_thread::sleep_for(std::min<Duration>(until - Steady::now(), std::chrono::milliseconds(10)));
    } while (!stopping && Steady::now() < until);
  });
}

Result<void> Cluster::ask_unlocked(const std::function<Result<void>()>& request) {
  Result<void> answer = Error::environment("cannot enter the client network");
  visit_unlocked({0}, [&](std::size_t) { answer = request(); });
  return answer;
}

Result<void> Cluster::tear_down() {
  roles_.reset();
  if (supervisor) supervisor->end();
  note_exits();
  // A frozen daemon might not stop when it is asked to. If this fails, it is killed.
  for (const ClusterNode& node : nodes) (void)node.clock->restore().ok();
  for (const auto& fault : active) fault->release();
  Indices running = members();
  std::erase_if(running, [&](std::size_t node) { return nodes[node].state() == State::down; });
  std::vector<Result<void>> steps(nodes.size());
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < nodes.size(); ++i)
      threads.emplace_back([&, i] {
        NodeDaemon& daemon = *nodes[i].daemon;
        steps[i] = machines->keeps_daemons() ? daemon.resume() : daemon.stop(options.stop_grace);
      });
  }
  for (const ClusterNode& node : nodes) {
    if (node.state() == State::down) node.clock->forget();
  }
  for (const std::size_t node : running) {
    if (nodes[node].daemon->end().starts_with(end_by_signal(SIGKILL))) stubborn.push_back(places[node].name);
  }
  active.clear();
  nodes.clear();
  if (leftovers) steps.push_back(end_processes_of_run(options.run_id));
  if (network) steps.push_back(network->tear_down());
  steps.push_back(machines->close(options.run_directory / "nodes"));
  for (const Result<void>& step : steps) {
    if (!step) return step;
  }
  network.reset();
  leftovers.reset();
  return {};
}

std::size_t Cluster::index_of(const NodeName& name) const {
  const auto found = std::find_if(places.begin(), places.end(), [&](const NodePlace& p) { return p.name == name; });
  FL_ASSERT(found != places.end());
  return found->index;
}

std::vector<NodeName> Cluster::all_names() const {
  std::vector<NodeName> names = options.nodes;
  names.insert(names.end(), options.spares.begin(), options.spares.end());
  return names;
}

Indices Cluster::members() const {
  Indices which;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].standing == Standing::member) which.push_back(i);
  }
  return which;
}

bool Cluster::may_have_data(std::size_t node) const {
  if (!machines->can(Ability::open_logs, {})) return true;
  std::error_code error, ignored;
  for (std::filesystem::recursive_directory_iterator at(places[node].data_directory, error), end; !error && at != end;
       at.increment(error)) {
    if (at->is_regular_file(ignored) && at->file_size(ignored) > 0 && at->last_write_time(ignored) >= first_ready)
      return true;
  }
  return static_cast<bool>(error);
}

std::vector<NodeName> Cluster::primaries() {
  if (!options.leads || !network) return {};
  Indices running;
  for (const std::size_t node : members()) {
    if (nodes[node].state() == State::running) running.push_back(node);
  }
  // Under a fault a node may take seconds to answer, and every other fault would wait for it. Its last sample is used then.
  // A trigger on a role sees an election before the samples do.
  const bool has_fresh_samples =
      supervisor && !roles_ && options.status.ask && options.status.interval <= std::chrono::milliseconds(50);
  std::vector<NodeName> claims = supervisor ? supervisor->known_leaders() : std::vector<NodeName>();
  const auto is_disturbance = [](const auto& one) { return one->fault().kind != "load"; };
  if (has_fresh_samples && std::ranges::any_of(active, is_disturbance)) {
    std::erase_if(claims, [&](const NodeName& name) { return std::ranges::count(running, index_of(name)) == 0; });
    if (!claims.empty()) return claims;
  }
  std::vector<char> leads(nodes.size(), 0);
  const auto ask = [&, known = places](std::size_t node) {
    leads[node] = options.leads(known[node], options.attempt_limit) ? 1 : 0;
  };
  wait_unlocked([&] { visit(running, ask); }, /*lets_next_begin=*/false);
  std::vector<NodeName> names;
  for (const std::size_t node : running) {
    if (leads[node] != 0) names.push_back(places[node].name);
  }
  // The newest claim comes first, and none is newer than one that has not been sampled yet.
  std::ranges::stable_sort(names, {}, [&](const NodeName& name) {
    const auto claim = std::ranges::find(claims, name);
    return claim == claims.end() ? -1 : claim - claims.begin();
  });
  return names;
}

void Cluster::note_exits() {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const pid_t pid = nodes[i].pid();
    if (!nodes[i].daemon->ended_unasked() || nodes[i].noted_exit == pid || nodes[i].is_leaving) continue;
    nodes[i].noted_exit = pid;
    if (nodes[i].is_excused()) continue;
    unexpected_exits.push_back(places[i].name + ": " + nodes[i].daemon->end() + ", log " + places[i].log_file.string());
  }
}

std::vector<std::string> Cluster::fatal_excerpt(std::size_t node) const {
  constexpr std::size_t searched_lines = 1200;  // A JVM prints up to 1,024 frames.
  constexpr std::size_t quoted_lines = 4;
  const std::vector<std::string> lines = plain_lines(nodes[node].daemon->log_tail(searched_lines));
  for (std::size_t at = lines.size(); at-- > 0;) {
    if (!options.log_patterns.is_fatal(lines[at])) continue;
    const auto excerpt = std::span(lines).subspan(at, std::min(quoted_lines, lines.size() - at));
    return {excerpt.begin(), excerpt.end()};
  }
  return {};
}

Error Cluster::node_error(std::size_t node, const std::string& what) const {
  constexpr std::size_t log_lines = 10;
  std::string message = "node " + places[node].name + ": " + what + "\n  log: " + places[node].log_file.string();
  const std::string tail = nodes[node].daemon->log_tail(log_lines);
  if (const auto fatal = fatal_excerpt(node); !fatal.empty() && tail.find(fatal.front()) == std::string::npos) {
    for (const std::string& line : fatal) message += "\n  | " + escape_controls(clip(line, 500));
    message += "\n  | …";
  }
  for (const std::string& line : split(tail, '\n')) message += "\n  | " + line;
  if (tail.find("o space left on device") != std::string::npos)
    return Error::environment("node " + places[node].name + ": its disk is full: " + what,
                              "free disk space for " + places[node].data_directory.string());
  const bool is_taken = tail.find("ddress already in use") != std::string::npos;
  return Error::environment(
      std::move(message),
      is_taken ? "let each node bind the addresses that it is given, with SO_REUSEADDR" : "read the log of the node");
}

void Cluster::visit(const Indices& which, const std::function<void(std::size_t)>& work) const {
  std::vector<std::jthread> threads;
  for (const std::size_t node : which) {
    threads.emplace_back([this, &work, node] {
      if (network->enter().ok()) work(node);
    });
  }
}

std::string Cluster::where_it_listens(std::size_t node) const {
  const auto addresses = machines->listeners(*nodes[node].daemon);
  if (!addresses || options.own_network) return {};
  return addresses->empty() ? "; it listens on no TCP port"
                            : fmt::format("; it listens on {}", fmt::join(*addresses, ", "));
}

Result<void> Cluster::wait_for_node(const NodePlace& place, Steady::time_point until) const {
  const std::size_t node = place.index;
  constexpr auto pause = std::chrono::milliseconds(20);
  std::string last = "it was not asked";
  while (Steady::now() < until) {
    if (stopping) return node_error(node, "not ready when the run was ended; last answer: " + last);
    if (nodes[node].state() == State::down) return node_error(node, "its process " + nodes[node].daemon->end());
    const Duration limit = std::min<Duration>(options.attempt_limit, until - Steady::now());
    const auto ready = options.ready(place, limit);
    if (ready) return {};
    last = ready.error().message;
    if (network->lost()) break;
    std::this_thread::sleep_for(pause);
  }
  return node_error(
      node, "not ready within " + to_text(options.ready_limit) + "; last answer: " + last + where_it_listens(node));
}

Result<bool> Cluster::wait_unless_disturbed(std::size_t node) {
  constexpr Duration between_looks = std::chrono::seconds(3);
  const auto disturbs = [](const auto& other) { return !other->is_procedure() && other->fault().kind != "load"; };
  const auto until = Steady::now() + options.ready_limit;
  for (;;) {
    await_starts({node});
    const auto ready = wait_until_ready({node}, std::min(between_looks, options.ready_limit));
    if (ready) return true;
    const bool is_down = nodes[node].state() == State::down;
    if (stopping || (is_down && nodes[node].daemon->ended_unasked())) return ready.error();
    if (is_down || std::ranges::any_of(active, disturbs)) return false;
    if (Steady::now() >= until) return ready.error();
  }
}

Result<void> Cluster::wait_until_ready(const Indices& which, Duration limit) {
  const auto until = Steady::now() + limit;
  std::vector<Result<void>> outcomes(nodes.size(), Error::environment("cannot enter the client network"));
  wait_unlocked([&, known = places] {
    visit(which, [&](std::size_t node) { outcomes[node] = wait_for_node(known[node], until); });
  });
  if (auto lost = network->lost()) return *lost;
  Failures failures;
  for (const std::size_t node : which) {
    if (failures.check(outcomes[node]) && supervisor) supervisor->became_ready(node);
  }
  return failures.any() ? failures.error() : Result<void>();
}

}  // namespace faultline::live
