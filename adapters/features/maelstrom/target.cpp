#include "target.hpp"

#include <faultline/context.hpp>

#include <fstream>

#include "client.hpp"
#include "router/router_network.hpp"

namespace faultline::maelstrom {
namespace {

// Maelstrom starts its nodes through Java, which hands a text file without `#!` to the shell.
bool is_script_without_interpreter(const std::string& program) {
  std::ifstream file(program, std::ios::binary);
  std::string head(128, '\0');
  file.read(head.data(), std::ssize(head));
  head.resize(static_cast<std::size_t>(file.gcount()));
  return !head.empty() && !head.starts_with("#!") && head.find('\0') == std::string::npos;
}

class NodesTarget final : public live::ClusterTarget {
 public:
  NodesTarget(live::TargetOptions run, RouterOptions routing, const WorkloadInfo& workload)
      : ClusterTarget(std::move(run)), workload_(workload), router_(std::move(routing)) {
    live::LocalClusterOptions cluster = cluster_options();
    // Maelstrom allows 10 s, but many interpreters that start at once share the CPU.
    cluster.ready_limit = std::chrono::seconds(10 + options_.nodes);
    cluster.stop_grace = std::chrono::milliseconds(200);
    cluster.own_network = [this] { return std::make_unique<RouterNetwork>(router_, options_.names); };
    cluster.node_spec = [this](const live::NodePlace& self, std::span<const live::NodePlace>) { return spec_of(self); };
    // There is no point in waiting for a node that has broken the protocol; set_up() and lost() report that.
    cluster.ready = [this](const live::NodePlace& node, Duration) {
      return router_.problem() ? Result<void>() : router_.readiness(node.index);
    };
    cluster_.emplace(std::move(cluster));
  }
  ~NodesTarget() override { cluster_.reset(); }

  Result<void> set_up() override {
    const auto ready = cluster_->set_up();
    const auto problem = router_.problem();
    return problem ? *problem : ready;
  }

  std::unique_ptr<live::Client> open_client(boost::asio::any_io_executor executor, Process process,
                                            const NodeName& node) override {
    const auto worker = static_cast<std::size_t>(worker_of(process, options_.concurrency));
    return make_client(std::move(executor), router_, {workload_, node, worker, options_.operation_timeout});
  }

  [[nodiscard]] std::map<std::string, std::string> describe() const override { return {{"program", options_.binary}}; }
  [[nodiscard]] RunRemarks remarks() const override { return router_.remarks(); }

  [[nodiscard]] std::optional<Error> lost() const override {
    const auto problem = router_.problem();
    return problem ? problem : cluster_->lost();
  }

  // A node has no status until it has answered its greeting.
  [[nodiscard]] std::vector<NodeView> view_nodes(Instant now) const override {
    std::vector<NodeView> views = cluster_->view_nodes(now);
    for (std::size_t node = 0; node < views.size(); ++node) {
      if (!router_.readiness(node)) views[node].status.reset();
    }
    return views;
  }

 private:
  [[nodiscard]] live::NodeSpec spec_of(const live::NodePlace& node) const {
    live::NodeSpec spec{.command = options_.server_flags,
                        .environment = {{live::family_variable, options_.run_id + "-" + node.name}}};
    spec.command.insert(spec.command.begin(), options_.binary);
    if (is_script_without_interpreter(options_.binary)) spec.command.insert(spec.command.begin(), "/bin/sh");
    return spec;
  }

  const WorkloadInfo workload_;
  Router router_;
};

}  // namespace

std::unique_ptr<live::Target> make_target(live::TargetOptions run, const Options& options, const WorkloadInfo& workload,
                                          std::uint64_t seed) {
  run.spares = 0;
  run.names = options.node_names(run.nodes);
  RouterOptions routing{
      .nodes = run.names, .run_directory = run.run_directory, .seed = seed, .latency = options.latency};
  if (workload.name == "broadcast") routing.topology = options.neighbours(run.names);
  routing.reader = run.needs.reader;
  return std::make_unique<NodesTarget>(std::move(run), std::move(routing), workload);
}

}  // namespace faultline::maelstrom
