// Members in pods. The sidecar is an ephemeral container, whose shell receives the agent on its input.
//
// A pod keeps such a container until it is deleted. So all that can be checked without one is checked before the first.
#include <thread>

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "link/architecture.hpp"
#include "machines.hpp"
#include "member_container.hpp"

namespace faultline::live::remote {
namespace {

using Words = std::vector<std::string>;

constexpr auto kubectl_limit = std::chrono::seconds(30);
constexpr auto pod_start_limit = std::chrono::seconds(90);  // It may pull an image.
constexpr const char* fallback_image = "busybox:stable";
constexpr const char* image_remedy = "add image=NAME to --with, for any image with a shell that the nodes can pull";

// It ends by itself if Faultline never attaches. It waits for each of its children, since an orphan would stay behind as a
// zombie of the member.
constexpr const char* sidecar_script = R"sh(exec 3<&0
sleep 120 & timer=$!
{ read -r _ <&3; kill $timer; } & reader=$!
if wait $timer 2>/dev/null; then kill $reader; wait; exit 1; fi
wait; uname -sm
read -r size && head -c "$size" >"$0" && chmod 755 "$0" && echo && exec "$0" "$@")sh";

Words kubectl(const Via& via, const Words& words) {
  Words command{"kubectl", "--context=" + via.context, "--namespace=" + via.name_space};
  command.insert(command.end(), words.begin(), words.end());
  return command;
}

Result<std::string> call_kubectl(const Via& via, const Words& words, const std::string& input = {}) {
  return output_of(run_command(kubectl(via, words), input, "", kubectl_limit), "kubectl");
}

// Null if there is none.
Result<Json> get_pods(const Via& via, const std::string& name_or_selector) {
  const auto text = call_kubectl(via, {"get", "pods", name_or_selector, "--ignore-not-found", "--output=json"});
  if (!text) return text.error();
  const Json found = Json::parse(text.value(), nullptr, false);
  return found.is_object() ? found : Json();
}

Json entry_named(const Json& list, const std::string& name) {
  const auto found = std::ranges::find_if(list, [&](const Json& entry) { return entry.value("name", "") == name; });
  return found == list.end() ? Json::object() : *found;
}

// The first of these that fits: the one that the user names, one that declares the port, the pod's default, its only one.
Json container_in(Json pod, const std::string& wanted, std::uint16_t port) {
  const Json all = pod["spec"]["containers"];
  if (!wanted.empty()) return entry_named(all, wanted);
  for (const Json& container : all) {
    for (const Json& declared : container.value("ports", Json::array())) {
      if (declared.value("containerPort", 0) == port) return container;
    }
  }
  const Json preferred = pod["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"];
  if (preferred.is_string()) return entry_named(all, preferred);
  return all.size() == 1 ? all.at(0) : Json::object();
}

class Pod final : public MemberContainer {
 public:
  Pod(const MemberHostsOptions& options, Json pod, const RunningMember& member)
      : via_(options.remote.via), cuts_(options.kinds.contains("partition")), pod_(std::move(pod)) {
    name_ = pod_["metadata"]["name"];
    facts_ = {.name = "pod " + name_, .client = {"", via_.port == 0 ? member.port : via_.port}, .keeps_sidecars = true};
    for (const Json& entry : pod_["status"]["podIPs"]) facts_.addresses.insert(entry.value("ip", ""));
    const Json container = container_in(pod_, via_.container, facts_.client.port);
    container_ = container.value("name", "");
    facts_.outlives_container =
        pod_["spec"].value("shareProcessNamespace", false) || pod_["spec"].value("hostPID", false);
    image_ = container.value("image", "");
    seccomp_profile_ = container.value(Json::json_pointer("/securityContext/seccompProfile/type"), "");
    const Json probe = container.value("livenessProbe", Json::object());
    facts_.liveness_limit = std::chrono::seconds(probe.value("periodSeconds", 0) * probe.value("failureThreshold", 0));
  }

  Result<void> check(const MemberHostsOptions& options, const RunningMember& member) {
    if (container_.empty() && via_.container.empty())
      return Error::environment(
          fmt::format("{} has several containers, and none declares the port {}", facts_.name, facts_.client.port),
          "add container=NAME to --with, for the member's container");
    if (container_.empty())
      return Error::environment(fmt::format("{} has no container {}", facts_.name, via_.container), "correct --with");
    if (pod_["metadata"]["annotations"].contains("kubernetes.io/config.mirror"))
      return Error::environment(facts_.name + " is a static pod, which cannot get an ephemeral container",
                                "leave out --via, so that Faultline logs in to its node");
    if (options.kinds.contains("clock") && seccomp_profile_ == "Localhost") return own_seccomp_profile(facts_.name);
    if (auto proved = prove(options, member); !proved) return proved;
    choose_image();
    return add_sidecar("faultline-" + fresh_run_id(), {}, "?dryRun=All");
  }

  Result<CommandStream> start_agent(const AgentLaunch& launch) override {
    if (auto added = add_sidecar(launch.name, launch.arguments, ""); !added) return added.error();
    if (auto runs = await_sidecar(launch.name); !runs) return runs.error();
    auto stream = CommandStream::start(kubectl(via_, {"attach", name_, "-c", launch.name, "--stdin", "--quiet"}));
    const auto sent = stream ? send_agent(stream.value(), launch.program) : stream.error();
    if (sent) return stream;
    return Error::environment(fmt::format("the agent did not start in {}: {}", facts_.name, sent.error().message),
                              sent.error().remedy.empty() ? image_remedy : sent.error().remedy);
  }

  void remove_sidecar() override {}

  [[nodiscard]] Words log_command(bool follows) const override {
    return kubectl(via_, {"logs", name_, "-c", container_, "--tail=0", follows ? "--follow" : "--follow=false"});
  }

  std::optional<agent::DaemonExit> exit() override {
    auto read = get_pods(via_, name_);
    if (!read) return std::nullopt;
    Json& now = read.value();
    if (now["metadata"]["uid"] != pod_["metadata"]["uid"] || now["metadata"].contains("deletionTimestamp"))
      return agent::DaemonExit{"was stopped, because its pod was deleted", true};
    Json status = entry_named(now["status"]["containerStatuses"], container_);
    const bool has_restarted =
        status["restartCount"] != entry_named(pod_["status"]["containerStatuses"], container_)["restartCount"];
    const Json end = status[has_restarted || status["state"].contains("waiting") ? "lastState" : "state"]["terminated"];
    if (end.is_null()) return std::nullopt;
    agent::DaemonExit how = agent::exit_of_container(end.value("exitCode", 0), end.value("reason", "") == "OOMKilled");
    if (how.was_stopped && facts_.liveness_limit > Duration()) how.how += ", perhaps by its liveness probe";
    return how;
  }

 private:
  // Two clusters from one manifest have the same names, and may have the same addresses. So those count only if the key
  // cannot be looked up.
  Result<void> prove(const MemberHostsOptions& options, const RunningMember& member) const {
    const auto has_key = options.proves_by_key ? look_up_key(options, member) : Error::environment("");
    if (has_key ? has_key.value() : facts_.addresses.contains(resolved_host(member.host))) return {};
    const std::string why = has_key || has_key.error().message.empty() ? "" : ": " + has_key.error().message;
    return Error::environment(
        fmt::format("{} may be of another cluster: it was not shown to be member {} at {}{}", facts_.name, member.name,
                    Endpoint{member.host, member.port}.to_string(), why),
        "check context and namespace in --with; if the member has another port within its pod, add port=NUMBER");
  }

  Result<bool> look_up_key(const MemberHostsOptions& options, const RunningMember& member) const {
    auto tunnel = CommandStream::start(
        kubectl(via_, {"port-forward", "--address=127.0.0.1", "pod/" + name_, fmt::format(":{}", facts_.client.port)}));
    // "Forwarding from 127.0.0.1:40125 -> 2379"
    const auto line = tunnel ? tunnel.value().read_line(kubectl_limit) : tunnel.error();
    if (!line) return line.error();
    const int port = std::atoi(line.value().c_str() + line.value().find(':') + 1);
    return options.is_member_at(member, {"127.0.0.1", static_cast<std::uint16_t>(port)});
  }

  // The member's own image is on its node already, but need not have a shell.
  void choose_image() {
    const char* const finds_tools = "for tool in sleep uname head chmod; do command -v $tool || exit 1; done";
    if (!via_.image.empty())
      image_ = via_.image;
    else if (!call_kubectl(via_, {"exec", name_, "-c", container_, "--", "sh", "-c", finds_tools}))
      image_ = fallback_image;
  }

  // `kubectl debug` sends the same, but has no dry run.
  Result<void> add_sidecar(const std::string& name, const Words& arguments, const char* query) const {
    Json security{{"runAsUser", 0}, {"runAsNonRoot", false}};
    security["capabilities"]["add"] = cuts_ ? Words{"SYS_PTRACE", "NET_ADMIN"} : Words{"SYS_PTRACE"};
    // The agent then tries the clock patch under the member's filter. A profile of the whole pod applies to it anyway.
    if (seccomp_profile_ == "RuntimeDefault") security["seccompProfile"]["type"] = seccomp_profile_;
    Json pod = pod_;
    pod["metadata"].erase("resourceVersion");  // Its status may have changed since. Its uid still has to match.
    pod["spec"]["ephemeralContainers"].push_back({{"name", name},
                                                  {"image", image_},
                                                  {"imagePullPolicy", "IfNotPresent"},
                                                  {"targetContainerName", container_},
                                                  {"command", Words{"sh", "-c", sidecar_script, agent_in_sidecar}},
                                                  {"args", arguments},
                                                  {"stdin", true},
                                                  {"stdinOnce", true},
                                                  {"securityContext", security}});
    const std::string path = fmt::format("/api/v1/namespaces/{}/pods/{}/ephemeralcontainers", via_.name_space, name_);
    const auto added = call_kubectl(via_, {"replace", "--raw", path + query, "--filename=-"}, pod.dump());
    if (added) return {};
    const std::string& refusal = added.error().message;
    return Error::environment(
        fmt::format("{} cannot get an ephemeral container: {}", facts_.name, refusal),
        refusal.find("PodSecurity") == std::string::npos
            ? "allow `update` on pods/ephemeralcontainers, or use --actions-file kubectl, which deletes pods instead"
            : fmt::format("allow its capabilities with `kubectl label --overwrite namespace {} "
                          "pod-security.kubernetes.io/enforce=privileged`, or use --actions-file kubectl",
                          via_.name_space));
  }

  Result<void> await_sidecar(const std::string& name) const {
    std::string why = "it did not start within " + to_text(pod_start_limit);
    for (const Instant until = steady_now() + pod_start_limit; steady_now() < until;) {
      auto pod = get_pods(via_, name_);
      if (!pod) return pod.error();
      Json state = entry_named(pod.value()["status"]["ephemeralContainerStatuses"], name)["state"];
      if (state.contains("running")) return {};
      const Json detail = state.empty() ? Json::object() : state.front();
      const std::string reason = detail.value("reason", "ContainerCreating");
      if (reason != "ContainerCreating" && reason != "PodInitializing") {
        why = escape_controls(reason + ": " + clip(detail.value("message", ""), 300));
        break;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(300));
    }
    return Error::environment(fmt::format("the sidecar of {} with the image {} failed: {}", facts_.name, image_, why),
                              image_remedy);
  }

  // The other side is sidecar_script.
  static Result<void> send_agent(CommandStream& stream, const std::filesystem::path& program) {
    if (auto sent = stream.send("\n", kubectl_limit); !sent) return sent;
    const auto platform = stream.read_line(kubectl_limit);
    if (!platform) return Error::environment(platform.error().message, "allow `get` and `create` on pods/attach");
    const auto agent = agent_for(platform.value(), program);
    if (!agent) return agent.error();
    const std::string bytes = read_proc(agent.value());
    if (bytes.empty()) return Error::environment("cannot read " + agent.value().string());
    if (auto sent = stream.send(fmt::format("{}\n{}", bytes.size(), bytes), pod_start_limit); !sent) return sent;
    return without_value(stream.read_line(pod_start_limit));
  }

  Via via_;
  bool cuts_;
  Json pod_;  // as it was found
  std::string name_, container_, image_, seccomp_profile_;
};

// By name first, which a Role that is limited to the members' pods allows too.
Result<Json> find_pod(const Via& via, const RunningMember& member) {
  const std::string address = resolved_host(member.host);
  Words attempts{member.host, member.name};
  for (const Endpoint& peer : member.peers) attempts.push_back(peer.host);
  for (std::string& name : attempts) name = name.substr(0, name.find('.'));
  std::erase_if(attempts, [](const std::string& name) { return name.empty() || std::isalpha(name.front()) == 0; });
  attempts.erase(std::unique(attempts.begin(), attempts.end()), attempts.end());
  attempts.push_back("--field-selector=status.phase=Running,status.podIP=" + address);
  std::string errors;
  for (const std::string& attempt : attempts) {
    auto found = get_pods(via, attempt);
    if (!found && errors.empty()) errors = ": " + found.error().message;
    if (!found || found.value().is_null()) continue;
    const Json pods = found.value().value("items", Json::array({found.value()}));
    if (pods.size() == 1) return pods.front();
  }
  return Error::environment(
      fmt::format("no pod in the namespace {} of the context {} has the name or the address of member {} at {}{}",
                  via.name_space, via.context, member.name, member.host, errors),
      "check context and namespace in --with");
}

}  // namespace

Result<MemberContainers> find_pods(const MemberHostsOptions& options) {
  MemberContainers pods;
  for (const RunningMember& member : options.members) {
    auto found = find_pod(options.remote.via, member);
    if (!found) return found.error();
    auto pod = std::make_unique<Pod>(options, std::move(found).value(), member);
    if (auto checked = pod->check(options, member); !checked) return checked.error();
    pods.push_back(std::move(pod));
  }
  return pods;
}

}  // namespace faultline::live::remote
