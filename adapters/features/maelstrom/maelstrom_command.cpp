#include <faultline/isolation.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <charconv>
#include <fstream>

#include "adapters/features/serve/feature.hpp"
#include "adapters/live/message_log.hpp"
#include "adapters/options/units.hpp"
#include "feature.hpp"
#include "options.hpp"

namespace faultline::cli {
namespace {

// Collects the words for `faultline run`, and the first flag that cannot be translated.
class MaelstromTest {
 public:
  explicit MaelstromTest(const Request& flags) : flags_(flags) {}

  Result<Request> translate() {
    for (const Option& flag : OptionList{flags_.workload, flags_.seed, flags_.out})
      add(std::string(flag.name()), flag.text());
    add("keys", flags_.key_count.text());
    add("rate", fmt::format("{}/s", positive_number(flags_.rate)));
    add("time-limit", seconds(flags_.time_limit));
    for (const Option& flag : OptionList{flags_.latency, flags_.latency_dist, flags_.topology, flags_.availability,
                                         flags_.max_txn_length, flags_.max_writes_per_key}) {
      if (flag.is_given())
        add("maelstrom", fmt::format("{}={}{}", flag.name(), flag.text(), flag.name() == "latency" ? "ms" : ""));
    }
    const std::size_t nodes = add_nodes();
    add_clients(nodes);
    add_faults(nodes);
    add_level();
    add_program();
    if (flags_.test_count() == 0) refuse(flags_.test_count, "give at least 1");
    if (flags_.open()) words_.emplace_back("--open");
    if (problem_) return *problem_;
    return Request::parse(*find_verb("run"), words_);
  }

 private:
  // Only --set lets the values of one option add up.
  void add(const std::string& option, const std::string& text) {
    if (!text.empty()) words_.push_back((option == "maelstrom" ? "--set=" : "--") + option + "=" + text);
  }

  void refuse(const Option& flag, const char* remedy) {
    if (!problem_)
      problem_ =
          Error::bad_input(fmt::format("--{} cannot be '{}'", flag.name(), escape_controls(flag.text())), remedy);
  }

  double positive_number(const Option& flag) {
    const std::string text = flag.text();
    double number = 0;
    const char* end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
    if (end != text.data() + text.size() || !(number >= 0.001 && number <= 1e6))
      refuse(flag, "give a number from 0.001 to 1000000, without a unit");
    return number;
  }

  std::string seconds(const Option& flag) { return fmt::format("{:.0f}ms", 1000 * positive_number(flag)); }

  std::size_t add_nodes() {
    const bool has_count = flags_.node_count.is_given();
    const Nodes names = split(flags_.nodes.text(), ',');
    const std::size_t count = has_count ? flags_.node_count() : names.size();
    const maelstrom::Options naming{.first_node = has_count || names.front() == "n0" ? 0 : 1};
    if (count < 1 || count > 100) refuse(has_count ? flags_.node_count : flags_.nodes, "give 1 to 100 nodes");
    if (!has_count && names != naming.node_names(count))
      refuse(flags_.nodes, "name them n0,n1,… or n1,n2,…, or use --node-count");
    add("nodes", std::to_string(count));
    add("maelstrom", fmt::format("first-node={}", naming.first_node));
    return count;
  }

  void add_clients(std::size_t nodes) {
    const std::string text = flags_.concurrency.text();
    std::uint32_t count = 0;
    const std::string_view unit = std::from_chars(text.data(), text.data() + text.size(), count).ptr;
    if (count == 0 || !(unit.empty() || unit == "n"))
      refuse(flags_.concurrency, "give a number of clients, such as 10 or 2n");
    add("concurrency", std::to_string(unit.empty() ? count : count * nodes));
  }

  // Maelstrom accepts a partition of one node, which does nothing.
  void add_faults(std::size_t nodes) {
    std::vector<std::string> groups = flags_.nemesis();
    std::erase(groups, "none");
    if (nodes == 1) std::erase(groups, "partition");
    add("nemesis", groups.empty() ? "none" : join(groups, ","));
    const std::string interval = seconds(flags_.nemesis_interval);
    for (const std::string& group : groups) add("set", fmt::format("nemesis.{}.interval={}", group, interval));
  }

  // As in Maelstrom, the other workloads ignore it.
  void add_level() {
    if (!flags_.workload().starts_with("txn-") || !flags_.consistency_models.is_given()) return;
    std::vector<const Level*> asked;
    for (const std::string& name : flags_.consistency_models()) {
      if (asked.emplace_back(find_level(name)) == nullptr)
        return refuse(flags_.consistency_models, "docs/checking/consistency.md lists the levels");
    }
    for (const Level* level : asked) {
      if (std::ranges::all_of(asked, [&](const Level* other) { return implies(*level, *other); }))
        return add("consistency", std::string(level->name));
    }
    refuse(flags_.consistency_models, "none of these levels implies the others, so run a test for each");
  }

  // Some users write the arguments into --bin.
  void add_program() {
    const std::string program = flags_.bin();
    std::error_code ignored;
    const std::size_t end = std::filesystem::exists(program, ignored) ? std::string::npos : program.find(' ');
    add("bin", program.substr(0, end));
    std::vector<std::string> arguments(flags_.arguments.begin() + 1, flags_.arguments.end());
    for (const std::string& word : arguments) {
      if (word.empty() || word.find(' ') != std::string::npos)
        problem_ =
            Error::bad_input(fmt::format("the node's argument '{}' is empty or has a space", escape_controls(word)),
                             "start the node from a script");
    }
    if (end != std::string::npos) arguments.insert(arguments.begin(), program.substr(end + 1));
    add("server-flags", join(arguments, " "));
  }

  const Request& flags_;
  std::vector<std::string> words_{"--target=maelstrom", "--replace-after=0s"};
  std::optional<Error> problem_;
};

void print_requested_logs(const Request& flags, const RunInfo& run, Console& console) {
  if (flags.log_stderr()) {
    for (const NodeLog& log : run.logs) {
      for (const LogLine& line : log.lines) console.note(log.node + ": " + escape_controls(line.text));
    }
  }
  if (!flags.log_net_send() && !flags.log_net_recv()) return;
  for (const char* name : live::message_files) {
    std::ifstream file(std::filesystem::path(run.directory) / name);
    for (std::string line; std::getline(file, line);) {
      if (flags.log_net_send() || line.find(R"("fate":"lost")") == std::string::npos) console.note(line);
    }
  }
}

}  // namespace

int maelstrom_command(const Request& request, Console& console) {
  const std::string& command = request.arguments.front();
  if (command == "serve") {
    const auto serve = Request::parse(*find_verb("serve"), {request.out()});
    return serve ? serve_command(serve.value(), console) : fail(serve.error(), console);
  }
  if (command != "test")
    return fail(Error::bad_input("faultline maelstrom has no command '" + escape_controls(command) + "'",
                                 "it has test and serve"),
                console);
  const auto run = MaelstromTest(request).translate();
  if (!run) return fail(run.error(), console);
  // Many copies of the exercises' commands have this typing error, with which Maelstrom silently injects no faults.
  for (const std::string& word : request.arguments) {
    if (word.starts_with("–"))
      console.note(escape_controls(word) + " begins with an en dash, so it goes to the node; a flag begins with --");
  }
  const auto print_logs = [&](const ReportInput& report) {
    if (report.run) print_requested_logs(request, *report.run, console);
    return std::string();
  };
  int code = 0;
  for (std::uint64_t left = request.test_count(); left > 0 && code == 0; --left)
    code = run_and_print(run.value(), console, nullptr, print_logs);
  return code;
}

}  // namespace faultline::cli
