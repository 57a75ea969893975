// Runtime: `docker` or `podman`, by the commands that both have. Any thread; every call is bounded.
#pragma once

#include <faultline/live/containers.hpp>

namespace faultline::live::containers {

// What `inspect` says of a container.
struct Inspected {
  std::string id, name;
  std::string project, service, folder, files;  // as Compose labels it
  pid_t pid = 0;                                // 0: it does not run
  std::int64_t exit_code = 0;
  bool vanishes = false;                                    // when it stops: --rm
  std::vector<std::string> addresses;                       // IPv4, by the names of their networks
  std::map<std::string, std::vector<std::string>> aliases;  // by the names of its networks
  std::map<std::string, std::string> volumes;               // folders on this machine, by the names of the volumes
  std::string image;                                        // its id
  std::vector<std::string> ipv6_addresses;
  std::vector<std::pair<Endpoint, std::uint16_t>> published;  // TCP, outside and inside
  bool is_out_of_memory = false;                              // The kernel has killed it for that.
  bool has_own_seccomp_profile = false;                       // instead of the default of the runtime, or none
};

class Runtime {
 public:
  // `wanted` empty: the first that answers.
  static Result<Runtime> find(const std::string& wanted);

  [[nodiscard]] const std::string& program() const { return program_; }
  Result<std::string> call(std::vector<std::string> words) const;
  [[nodiscard]] Result<Inspected> inspect(const std::string& container) const;
  // Those with the label ("KEY" or "KEY=VALUE"), running or not, by name.
  [[nodiscard]] Result<std::vector<Inspected>> labelled(const std::string& label) const;
  [[nodiscard]] Result<std::vector<Inspected>> running() const;
  // Both of its outputs, since that second of the wall clock.
  void save_log(const std::string& container, std::int64_t since, const std::filesystem::path& file) const;
  // Why the volume is not plain local storage that one container alone uses; empty if it is.
  [[nodiscard]] Result<std::string> why_not_private(const std::string& volume) const;
  // Makes the container known by this name on its networks, unless it is. REQUIRES: it does not run.
  Result<void> add_alias(const Inspected& container, const std::string& alias) const;
  [[nodiscard]] bool uses_podman_compose() const;
  // `option`: -d or --no-start. What the tool said.
  Result<std::string> compose_up(const std::filesystem::path& file, const std::string& project,
                                 const std::string& option, const std::function<bool()>& is_stopping) const;
  // The command that removes the containers of a project, and the volumes, networks and images that are named after it.
  [[nodiscard]] std::vector<std::string> removal(const std::string& project) const;

 private:
  explicit Runtime(std::string program) : program_(std::move(program)) {}
  [[nodiscard]] Result<std::vector<Inspected>> listed_by(std::vector<std::string> listing) const;
  std::string program_;
};

inline constexpr const char* project_label = "com.docker.compose.project";

}  // namespace faultline::live::containers
