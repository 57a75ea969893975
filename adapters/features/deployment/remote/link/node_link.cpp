#include "node_link.hpp"

#include <fmt/format.h>
#include <sys/random.h>

#include <array>

#include <faultline/live/leftovers.hpp>
#include <faultline/live/logins.hpp>
#include <faultline/text.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "architecture.hpp"
#include "history/base/hex.hpp"
#include "history/base/phrases.hpp"
#include "history/base/read_bytes.hpp"
#include "history/base/sha256.hpp"
#include "sidecar/sidecar.hpp"

namespace faultline::live::remote {
namespace {

namespace fs = std::filesystem;
constexpr auto command_limit = std::chrono::seconds(30);
constexpr auto longest_renewal = std::chrono::seconds(2);  // from one to the next
constexpr auto renewal_limit = std::chrono::seconds(10);
constexpr auto sweep_limit = std::chrono::seconds(120);
constexpr std::uint64_t longest_log = 64ULL << 20;
constexpr std::size_t shown_digits = 16;  // of a checksum, in the name of a file

Error wrong_checksum(const std::string& there, const fs::path& local) {
  return Error::bad_input("the upload " + there + " has a different checksum than " + local.string());
}

std::uint64_t random_seed() {
  std::uint64_t seed = 0;
  [[maybe_unused]] const auto n = ::getrandom(&seed, sizeof seed, 0);
  return seed;
}

std::string last_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text.substr(text.rfind('\n') + 1);
}

}  // namespace

Result<AgentProgram> agent_at(const fs::path& file) {
  const std::string bytes = read_bytes(file).value_or("");
  if (bytes.empty()) {
    return Error::environment("there is no program " + file.string(),
                              "build it: faultline-agent is part of every build and installation");
  }
  return AgentProgram{.file = file, .checksum = hexadecimal(sha256(bytes))};
}

Result<AgentProgram> find_agent() {
  std::error_code error;
  const fs::path here = fs::read_symlink("/proc/self/exe", error).parent_path();
  for (const fs::path& folder : {here, here / "../bin"}) {
    if (fs::exists(folder / "faultline-agent", error)) return agent_at(folder / "faultline-agent");
  }
  return agent_at(here / "faultline-agent");
}

Swept swept_from(const Json& reply) {
  return {.run_id = reply.value("run", ""),
          .live = reply.value("live", false),
          .age_ms = reply.value("age_ms", std::int64_t(0)),
          .done = reply.value("done", std::vector<std::string>()),
          .remaining = reply.value("remaining", std::vector<std::string>()),
          .data = reply.value("data", agent::DataState::original),
          .original = reply.value("original", ""),
          .nodes = reply.value("nodes", std::size_t(0))};
}

std::vector<Swept> parse_swept(const std::string& lines) {
  std::vector<Swept> all;
  for (const std::string& line : split(lines, '\n')) {
    const Json found = Json::parse(line, nullptr, false);
    if (found.is_object()) all.push_back(swept_from(found));
  }
  return all;
}

Result<void> try_login(const InventoryNode& node) {
  const auto configured = with_ssh_config(node);
  if (!configured) return configured.error();
  const auto session = ssh::Session::connect(configured.value().ssh);
  if (session || session.error().kind != ErrorKind::bad_input) return {};
  return Error::environment(masked("node " + node.name + ": " + session.error().message, node.secrets),
                            masked(session.error().remedy, node.secrets));
}

NodeLink::NodeLink(LinkOptions options)
    : options_(std::move(options)), jitter_(random_seed()), thread_([this] { work(); }) {}

NodeLink::~NodeLink() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void NodeLink::work() {
  const auto renewal = std::min<Duration>(options_.time_to_live / 3, longest_renewal);
  for (;;) {
    Task task;
    {
      std::unique_lock lock(mutex_);
      changed_.wait_for(lock, renewal, [&] { return closing_ || !tasks_.empty(); });
      if (closing_) break;
      if (!tasks_.empty()) {
        task = std::move(tasks_.front());
        tasks_.pop_front();
      }
    }
    if (task)
      task();
    else if (keeper_runs_ && !lost_)
      renew();
  }
  break_off();
}

void NodeLink::renew() { (void)perform({{"do", "renew"}}, renewal_limit, Clock::now() + options_.time_to_live).ok(); }

template <class T>
T NodeLink::in_thread(std::function<T()> work) {
  std::promise<T> done;
  auto outcome = done.get_future();
  {
    const std::lock_guard lock(mutex_);
    tasks_.emplace_back([&] { done.set_value(work()); });
  }
  changed_.notify_all();
  return outcome.get();
}

Error NodeLink::named(const Error& error) const {
  const std::string name = "node " + options_.node.name + ": ";
  const std::string message =
      error.message.starts_with("node " + options_.node.name) ? error.message : name + error.message;
  return {error.kind, masked(message, options_.node.secrets), masked(error.remedy, options_.node.secrets)};
}

std::string NodeLink::route() const {
  return options_.sidecar ? options_.sidecar->facts().name : "ssh " + options_.node.ssh.to_string();
}

void NodeLink::break_off() {
  if (options_.sidecar) options_.sidecar->stop();
  channel_.reset();
  session_.reset();
}

// What another try would not change ends it at once; so does success. Otherwise the node is lost after the last try.
template <class Attempt>
auto NodeLink::retry(Attempt attempt, Clock::time_point until) -> decltype(attempt()) {
  if (lost_) return *loss_;
  Duration pause = options_.first_pause;
  Error last;
  int tries = 0;
  while (tries < options_.attempts && (tries == 0 || Clock::now() < until)) {
    if (++tries > 1) {
      std::this_thread::sleep_for(
          pause / 2 + Duration(static_cast<std::int64_t>(jitter_.below(static_cast<std::uint64_t>(pause.count())))));
      pause *= 2;
    }
    auto outcome = attempt();
    if (outcome) return outcome;
    last = outcome.error();
    break_off();
    if (refusal_ && keeper_runs_) break;
    // Of the configuration; still a failure of the run, not of the command line.
    if (last.kind == ErrorKind::bad_input) return named(Error::environment(last.message, last.remedy));
  }
  const std::string attempts = tries == 1 ? "" : std::to_string(tries) + " attempts failed, the last: ";
  loss_ = named(Error::environment("node " + options_.node.name + " is lost: " + attempts + last.message,
                                   last.remedy.empty() ? "check that the node is up and reachable" : last.remedy));
  lost_ = true;
  return *loss_;
}

Result<void> NodeLink::reach() {
  if (session_) return {};
  if (refusal_) return *refusal_;
  ssh::Address address = options_.node.ssh;
  // The agent gives up after the time to live, so a longer wait would only prolong the faults on the other nodes.
  if (keeper_runs_ && address.connect_timeout)
    address.connect_timeout = std::min(*address.connect_timeout, options_.time_to_live);
  auto session = ssh::Session::connect(address);
  if (!session && session.error().kind == ErrorKind::bad_input) refusal_ = session.error();
  if (!session) return session.error();
  session_ = std::move(session).value();
  return {};
}

// The output; a status other than 0 is an error of the node, which another try would not change.
Result<std::string> NodeLink::run(const std::string& command, std::string_view input) {
  const std::string begins = "faultline-begins\n";  // behind what the shell's profile prints
  auto done = session_->run("sh -c " + shell_word("echo faultline-begins; " + command), sweep_limit, input);
  if (!done) return done.error();
  const std::size_t at = done.value().output.find(begins);
  if (done.value().status == 0 && at != std::string::npos) return done.value().output.substr(at + begins.size());
  const std::string said = last_line(done.value().errors);
  if (said.find("o space left") != std::string::npos)
    return Error::bad_input("its disk is full at " + options_.state,
                            "free disk space on the node, or choose another state directory");
  return Error::bad_input(said.empty() ? "a command failed with status " + std::to_string(done.value().status)
                                       : escape_controls(said));
}

Result<std::string> NodeLink::shell(const std::string& command) {
  return in_thread<Result<std::string>>([&] {
    return retry([&] {
      const auto reached = reach();
      return reached ? run(command) : reached.error();
    });
  });
}

void NodeLink::log_out() {
  in_thread<bool>([this] {
    break_off();
    return true;
  });
}

std::string NodeLink::path(const std::string& given) const {
  const std::string filled = fill_in(given, options_.node);
  return filled.empty() ? "" : (fs::path(home_) / filled.substr(filled.starts_with("~/") ? 2 : 0)).string();
}

// Not by SFTP, which a profile that prints breaks.
Result<void> NodeLink::send_program(const fs::path& local, const std::string& there) {
  return without_value(run(
      fmt::format(
          R"(p={0}.$$.part; cat >"$p" && chmod 755 "$p" && mv -f "$p" {0} || {{ rm -f "$p"; cat >/dev/null; exit 1; }})",
          shell_word(there)),
      read_bytes(local).value_or("")));
}

std::string NodeLink::agent_command(const std::string& arguments) const {
  return (options_.node.sudo ? "exec sudo -n -- " : "exec ") + shell_word(agent_path_) + " " + arguments;
}

// Uploads unless it is there already. What is there is trusted by its checksum only.
Result<std::string> NodeLink::place(const fs::path& local, const std::string& checksum, const std::string& name) {
  const std::string there = state_ + "/bin/" + name + "-" + checksum.substr(0, shown_digits);
  const auto look = [&] { return run(shell_word(agent_path_) + " checksum " + shell_word(there)); };
  const auto is_it = [&](const Result<std::string>& found) {
    return found.ok() && found.value().starts_with(checksum);
  };
  if (is_it(look())) return there;
  auto uploaded = send_program(local, there);
  const auto found = look();
  if (is_it(found)) return there;  // also if somebody else was faster
  if (!uploaded) return Error::bad_input(uploaded.error().message, uploaded.error().remedy);
  if (!found) return found.error();  // nobody knows what is there: the node is slow, or gone
  return wrong_checksum(there, local);
}

// One command, for a shell may take long to start: makes the state folder, looks for the agent in it, and sweeps if it is there.
// A node of the other architecture takes a second command. It must not run the wrong agent, which it may be able to emulate.
Result<std::vector<Swept>> NodeLink::ready_node() {
  const std::string agent = "bin/faultline-agent-" + options_.agent.checksum.substr(0, shown_digits);
  const std::string script = fmt::format(
      R"sh(pwd; umask 022; mkdir -p {0}/bin && cd {0} && pwd || exit 1; p=$(uname -sm); echo "$p"; )sh"
      R"sh(case $p in ''|*{1}) ;; *) exit 0; esac; [ "$({2} checksum {2} 2>/dev/null)" = {3} ] || exit 0; )sh"
      R"sh(echo ready; exec {4}"$PWD"/{2} sweep --state "$PWD" --node {5})sh",
      shell_word(options_.state), shell_word(platform_of_program(options_.agent.file)), agent, options_.agent.checksum,
      options_.node.sudo ? "sudo -n -- " : "", shell_word(options_.node.name));
  for (const bool last : {false, true}) {
    auto said = run(script);
    if (!said) return said.error();
    const auto lines = split(said.value(), '\n');
    if (lines.size() < 3) return Error::environment("its shell says: " + escape_controls(clip(said.value(), 200)));
    home_ = lines[0];
    state_ = lines[1];
    platform_ = lines[2];
    agent_path_ = state_ + "/" + agent;
    if (lines.size() > 3 && lines[3] == "ready") return parse_swept(said.value());
    const auto needed = agent_for(platform_, options_.agent.file);
    if (!needed) return needed.error();
    if (needed.value() != options_.agent.file) {
      auto other = agent_at(needed.value());
      if (!other) return other.error();
      options_.agent = std::move(other).value();
      return ready_node();
    }
    if (last) break;
    if (auto sent = send_program(options_.agent.file, agent_path_); !sent) return sent.error();
  }
  if (run("test -x " + shell_word(agent_path_))) return wrong_checksum(agent_path_, options_.agent.file);
  (void)run(fmt::format("rm -f {0}; rmdir {1}/bin {1}", shell_word(agent_path_), shell_word(state_))).ok();
  return Error::bad_input("programs cannot be executed in " + state_ + ", which may be mounted noexec",
                          "name another directory as `state` in an --inventory, such as \"/var/tmp/faultline\"");
}

Result<std::vector<Swept>> NodeLink::connect() {
  using Outcome = Result<std::vector<Swept>>;
  if (options_.sidecar) return std::vector<Swept>();  // A new container has nothing of earlier runs.
  return in_thread<Outcome>([this]() -> Outcome {
    return retry([this]() -> Outcome {
      if (auto reached = reach(); !reached) return reached.error();
      return ready_node();
    });
  });
}

std::vector<std::string> NodeLink::keeper_arguments(const char* verb) const {
  const std::string limit = std::to_string(options_.time_to_live / std::chrono::milliseconds(1));
  return {verb, "--folder", folder(), "--run", options_.run_id, "--node", options_.node.name, "--time-to-live-ms",
          limit};
}

Result<void> NodeLink::start_sidecar() {
  state_ = options_.state;
  return options_.sidecar->start("faultline-" + fresh_run_id(), options_.agent.file, keeper_arguments("serve"));
}

Result<void> NodeLink::open_relay(bool start) {
  std::vector<std::string> words = keeper_arguments("relay");
  words.insert(words.end(), {"--harness-boot", boot_id(), "--set-clock", options_.node.settable_clock ? "yes" : "no",
                             "--start", start ? "yes" : "no"});
  std::ranges::transform(words, words.begin(), shell_word);
  auto channel = session_->open("sh -c " + shell_word("echo; " + agent_command(join(words, " "))));
  if (!channel) return channel.error();
  channel_.emplace(std::move(channel).value());
  return {};
}

Result<Json> NodeLink::start_keeper() {
  return in_thread<Result<Json>>([this]() -> Result<Json> {
    auto opened = options_.sidecar ? start_sidecar() : reach();
    if (opened && !options_.sidecar) opened = open_relay(true);
    if (!opened) return named(opened.error());
    auto hello = exchange({{"do", "hello"}, {"id", next_id_++}}, command_limit);
    if (!hello) return named(hello.error());
    keeper_runs_ = true;
    return hello;
  });
}

// One try over the connection there is, or a new one.
Result<Json> NodeLink::exchange(const Json& request, Duration limit) {
  if (options_.sidecar) return options_.sidecar->exchange(request, limit);
  if (auto reached = reach(); !reached) return reached.error();
  if (!channel_) {
    if (auto opened = open_relay(false); !opened) return opened.error();
  }
  if (auto sent = channel_->send(request.dump()); !sent) return sent.error();
  for (;;) {
    auto line = channel_->read(limit);
    if (!line) return line.error();
    Json reply = Json::parse(line.value(), nullptr, false);
    // Other lines are of the shell's profile.
    if (reply.is_object() && reply["id"] == request["id"]) return reply;
  }
}

Result<Json> NodeLink::perform(Json request, Duration limit, Clock::time_point until) {
  request["id"] = next_id_++;
  auto reply = retry([&] { return exchange(request, limit); }, until);
  if (!reply) return reply.error();
  if (!reply.value().contains("error")) return reply;
  return named(Error::environment(reply.value()["error"].get<std::string>(), reply.value().value("remedy", "")));
}

Result<Json> NodeLink::ask(Json request, Duration limit) {
  if (lost_) return *loss_;
  const bool ends = request["do"] == "end";
  return in_thread<Result<Json>>([&]() -> Result<Json> {
    auto reply = perform(std::move(request), limit);
    if (ends && reply) keeper_runs_ = false;
    return reply;
  });
}

Result<std::string> NodeLink::upload(const fs::path& local) {
  auto program = agent_at(local);
  if (!program)
    return Error::environment("cannot upload " + local.string() + ": it cannot be read",
                              "correct `upload` in the inventory");
  return in_thread<Result<std::string>>([&]() -> Result<std::string> {
    return retry([&]() -> Result<std::string> {
      if (auto runs = check_runs_on(platform_, local); !runs) return runs.error();
      if (auto reached = reach(); !reached) return reached.error();
      return place(local, program.value().checksum, local.filename().string());
    });
  });
}

Result<void> NodeLink::fetch(const std::string& folder, const std::vector<std::string>& files, const fs::path& to) {
  Json question{{"do", "zone"}};
  if (node().variables.contains("TZ")) question["TZ"] = node().variables.at("TZ");
  const auto wall = [] { return Duration(std::chrono::system_clock::now().time_since_epoch()).count(); };
  const std::int64_t before = wall();
  const auto zone = ask(question);
  if (!zone) return zone.error();
  const auto there = zone.value().value("wall_ns", before);
  const Json clock{{"zone_seconds", zone.value().value("zone_seconds", 0)},
                   {"ahead", there - std::clamp(there, before, std::max(before, wall()))}};
  std::error_code error;
  fs::create_directories(to, error);
  std::ofstream(to / "clock.json") << clock << '\n';
  if (options_.sidecar) return {};  // It has written the log there already.
  const auto listed = ask({{"do", "logs"}, {"folder", folder}, {"files", files}});
  if (!listed) return listed.error();
  for (const auto& [file, size] : listed.value().value("files", std::vector<std::pair<std::string, std::uint64_t>>())) {
    std::string text;
    for (std::uint64_t at = size - std::min(size, longest_log); at < size; at += 1 << 20) {
      const auto part = ask({{"do", "read"}, {"file", file}, {"offset", at}});
      if (!part) return part.error();
      text += from_hex(part.value().value("hex", "")).value_or("");
    }
    const fs::path local = to / fs::path(file).filename();
    std::ofstream out(local, std::ios::binary);
    fs::permissions(local, fs::perms(0600), error);
    if (!(out << masked(std::move(text), node().secrets) << std::flush))
      return Error::environment("cannot write " + local.string(), "free some disk space");
  }
  return {};
}

Result<Swept> NodeLink::run_on_folder(const std::string& verb, const std::string& folder) {
  return in_thread<Result<Swept>>([&]() -> Result<Swept> {
    if (auto reached = reach(); !reached) return named(reached.error());
    auto healed = run(agent_command(verb + " --folder " + shell_word(folder)));
    if (!healed) return named(healed.error());
    const auto all = parse_swept(healed.value());
    return all.empty() ? Swept{} : all.front();
  });
}

}  // namespace faultline::live::remote
