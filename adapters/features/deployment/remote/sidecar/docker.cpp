// Members in containers of Docker or Podman. The sidecar is made of the member's own image, into which the agent is copied.
// So nothing is pulled, and the image needs no shell.
#include <sys/socket.h>

#include <fmt/format.h>

#include "adapters/features/containers/runtime.hpp"
#include "adapters/features/deployment/agent/wire/oom_watch.hpp"
#include "adapters/live/local/spawn.hpp"
#include "history/base/phrases.hpp"
#include "link/architecture.hpp"
#include "machines.hpp"
#include "member_container.hpp"

namespace faultline::live::remote {
namespace {

using containers::Inspected;
using containers::Runtime;

class DockerContainer final : public MemberContainer {
 public:
  DockerContainer(Runtime runtime, Inspected container, Endpoint client, const std::string& image)
      : runtime_(std::move(runtime)),
        container_(std::move(container)),
        image_(image.empty() ? container_.image : image) {
    facts_ = {.name = "container " + container_.name, .client = std::move(client)};
    facts_.addresses.insert(container_.addresses.begin(), container_.addresses.end());
    facts_.addresses.insert(container_.ipv6_addresses.begin(), container_.ipv6_addresses.end());
  }

  Result<CommandStream> start_agent(const AgentLaunch& launch) override {
    auto exits = CommandStream::start(agent::exit_events_command(runtime_.program(), container_.id));
    if (!exits) return exits.error();
    exits_ = std::move(exits).value();
    oom_watch_.emplace(container_.id, container_.pid);
    // It removes itself when its input ends, and may be doing that already.
    removal_ = {"/bin/sh", "-c", R"("$0" rm -f -v "$1" || { sleep 2; ! "$0" container inspect "$1"; })",
                runtime_.program(), launch.name};
    const auto intent = launch.journal.intend_undo("removed the sidecar " + launch.name, removal_);
    if (!intent) return intent.error();
    note_removal_ = [&journal = launch.journal, id = intent.value()] { journal.healed(id); };
    if (auto created = create_sidecar(launch); !created) return created.error();
    return CommandStream::start({runtime_.program(), "start", "--attach", "--interactive", launch.name});
  }

  void remove_sidecar() override {
    exits_.reset();
    const auto note = std::exchange(note_removal_, {});
    if (note && output_of(run_command(removal_, "", "", std::chrono::minutes(1)), "sh")) note();
  }

  [[nodiscard]] std::vector<std::string> log_command(bool follows) const override {
    return {runtime_.program(), "logs", "--tail=0", follows ? "--follow" : "--follow=false", container_.id};
  }

  // After a restart, `inspect` no longer has the status.
  std::optional<agent::DaemonExit> exit() override {
    auto status = next_status(std::chrono::seconds(1));
    const auto now = runtime_.inspect(container_.id);
    const bool has_ended = now && now.value().pid != container_.pid;
    // On a busy host, the event can come after `inspect` has shown the end.
    if (!status && has_ended) status = next_status(std::chrono::seconds(5));
    const bool is_out_of_memory =
        has_oom_event_ || (now && now.value().is_out_of_memory) || oom_watch_->has_seen_kill();
    if (status) return agent::exit_of_container(std::atoi(status.value().c_str()), is_out_of_memory);
    if (!has_ended) return std::nullopt;
    return agent::DaemonExit{"ended for an unknown reason", true};
  }

 private:
  Result<std::string> next_status(Duration limit) {
    auto line = exits_->read_line(limit);
    for (; line && line.value().starts_with(agent::oom_event); line = exits_->read_line(limit)) has_oom_event_ = true;
    return line;
  }

  Result<void> create_sidecar(const AgentLaunch& launch) const {
    const std::string member = "container:" + container_.id;
    std::vector<std::string> words = split(
        "create --interactive --rm --user=0:0 --workdir=/ --no-healthcheck --log-driver=none "
        // The last is for the files in /proc of a member that is not root.
        "--cap-drop=ALL --cap-add=NET_ADMIN --cap-add=SYS_PTRACE --cap-add=DAC_OVERRIDE",
        ' ');
    words.insert(words.end(), {"--name=" + launch.name, "--pid=" + member, "--network=" + member});
    words.insert(words.end(), {"--entrypoint", agent_in_sidecar, "--", image_});
    words.insert(words.end(), launch.arguments.begin(), launch.arguments.end());
    if (auto created = runtime_.call(words); !created) return created.error();
    const auto architecture = runtime_.call({"image", "inspect", "--format={{.Architecture}}", "--", image_});
    if (!architecture) return architecture.error();
    const auto agent = agent_for(platform_of_image(split(architecture.value(), '\n').at(0)), launch.program);
    if (!agent) return agent.error();
    return without_value(
        runtime_.call({"cp", std::filesystem::canonical(agent.value()), launch.name + ":" + agent_in_sidecar}));
  }

  Runtime runtime_;
  Inspected container_;
  std::string image_;
  std::optional<CommandStream> exits_;  // prints the member's exit status
  std::optional<agent::OomWatch> oom_watch_;
  bool has_oom_event_ = false;
  std::vector<std::string> removal_;
  std::function<void()> note_removal_;
};

struct Match {
  const Inspected* container = nullptr;
  Endpoint client;  // inside
};

// A container on the host's network has neither an address nor published ports.
Match match_container(const RunningMember& member, const std::vector<Inspected>& running) {
  const std::string host = resolved_host(member.host);
  for (const Inspected& one : running) {
    if (std::ranges::count(one.addresses, host) + std::ranges::count(one.ipv6_addresses, host) > 0)
      return {&one, {host, member.port}};
  }
  for (const Inspected& one : running) {
    for (const auto& [outside, inside] : one.published) {
      const bool is_wildcard = outside.host.empty() || outside.host == "0.0.0.0" || outside.host == "::";
      if (outside.port == member.port && (is_wildcard || outside.host == host)) return {&one, {"", inside}};
    }
  }
  for (const Inspected& one : running) {
    if (one.name == member.name || one.service == member.name) return {&one, {host, member.port}};
  }
  return {};
}

}  // namespace

Result<MemberContainers> find_containers(const MemberHostsOptions& options) {
  const Via& via = options.remote.via;
  const auto runtime = Runtime::find(via.runtime);
  const auto running = runtime ? runtime.value().running() : runtime.error();
  if (!running) return running.error();
  MemberContainers found;
  std::map<const Inspected*, NodeName> taken;
  for (const RunningMember& member : options.members) {
    const auto [container, client] = match_container(member, running.value());
    if (container == nullptr)
      return Error::environment(
          fmt::format("no running container of {} has the address, the published port or the name of member {} at {}",
                      via.runtime, member.name, Endpoint{member.host, member.port}.to_string()),
          fmt::format("check that `{} ps` lists it, for this user and context; for a container on the host's "
                      "network, leave out --via",
                      via.runtime));
    if (const auto [other, is_new] = taken.emplace(container, member.name); !is_new)
      return Error::environment(fmt::format("the endpoints of both {} and {} match the container {}", other->second,
                                            member.name, container->name),
                                "for containers on several hosts, give them the host's network and leave out --via");
    if (options.kinds.contains("clock") && container->has_own_seccomp_profile)
      return own_seccomp_profile("container " + container->name);
    found.push_back(std::make_unique<DockerContainer>(runtime.value(), *container, client, via.image));
  }
  return found;
}

}  // namespace faultline::live::remote
