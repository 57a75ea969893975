// Prints the checker's table of figures, in Markdown: the times and the memory of each row.
//
//   checker_table [--json FILE] [--only TEXT]      measures the rows whose name contains TEXT
//                 [--command PROGRAM]              only the whole command, of this build of faultline-check or another
//   checker_table --compare OLD.json NEW.json      two results of --json side by side
//
// Each step has a process of its own: writing the history to a temporary file, simdjson alone, the library's stages, and
// the whole of `faultline check`. So each peak of resident memory is the row's own.
// Exits 1 if a verdict is wrong or a check crashes.
#include "checker_table.hpp"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <string_view>

#include <faultline/formats.hpp>

namespace faultline::bench {

namespace {

constexpr double megabyte = 1e6;

// What the child writes to the pipe; nothing if it died.
std::optional<Outcome> in_child(const std::function<Outcome()>& work) {
  int ends[2];
  if (pipe(ends) != 0) return std::nullopt;
  std::fflush(stdout);
  const pid_t child = fork();
  if (child == 0) {
    const Outcome mine = work();
    const bool sent = write(ends[1], &mine, sizeof mine) == static_cast<ssize_t>(sizeof mine);
    _exit(sent ? 0 : 1);
  }
  close(ends[1]);
  Outcome theirs;
  const bool got = child > 0 && read(ends[0], &theirs, sizeof theirs) == static_cast<ssize_t>(sizeof theirs);
  close(ends[0]);
  if (child > 0) waitpid(child, nullptr, 0);
  return got ? std::optional(theirs) : std::nullopt;
}

// An empty `program` stands for this build's, together with the library's stages.
Outcome measure(const Row& row, const std::string& program) {
  std::vector<std::string> files = row.files;
  std::string made;
  if (row.make) {
    made = (std::filesystem::temp_directory_path() / fmt::format("checker-table-{}.jsonl", getpid())).string();
    in_child([&] {
      row.make(made);
      return Outcome();
    });
    files = {made};
  }
  Outcome outcome{.verdict = "-"};
  if (program.empty()) outcome = in_child([&] { return measure_here(row, files); }).value_or(Outcome());
  if (made.empty()) return outcome;
  if (program.empty()) {
    const auto parsed = in_child([&] { return Outcome{.seconds_simdjson = simdjson_seconds(made)}; });
    outcome.seconds_simdjson = parsed.value_or(Outcome()).seconds_simdjson;
  }
  const auto own = std::filesystem::canonical("/proc/self/exe").parent_path() / "../../bin/faultline-check";
  const auto command = measure_command(program.empty() ? own.string() : program, row, made);
  outcome.command = command.value_or(CommandCost());
  if (!command || !program.empty())
    std::snprintf(outcome.verdict, sizeof outcome.verdict, "%s", command ? row.expected.c_str() : "crashed");
  std::filesystem::remove(made);
  return outcome;
}

double operations_per_second(const Outcome& o) {
  const double seconds = o.seconds_parse + o.seconds_check;
  return seconds > 0 ? static_cast<double>(o.operations) / seconds : 0;
}

bool is_right(const Row& row, const Outcome& o) {
  return std::strcmp(o.verdict, "crashed") != 0 && (row.expected.empty() || row.expected == o.verdict);
}

std::string json(const Row& row, const Outcome& o) {
  return fmt::format(
      R"({{"row":"{}","verdict":"{}","engine":"{}","operations":{},"bytes":{},"seconds_parse":{:.6f},"seconds_check":{:.6f},)"
      R"("seconds_verify":{:.6f},"seconds_explain":{:.6f},"operations_per_second":{:.0f},"speedup":{:.2f},"peak_rss_bytes":{},)"
      R"("baseline_rss_bytes":{},"seconds_simdjson":{:.6f},"seconds_command":{:.6f},"command_peak_rss_bytes":{}}})",
      row.name, o.verdict, o.engine, o.operations, o.bytes, o.seconds_parse, o.seconds_check, o.seconds_verify,
      o.seconds_explain, operations_per_second(o), o.speedup, o.peak_bytes, o.baseline_bytes, o.seconds_simdjson,
      o.command.seconds, o.command.peak_bytes);
}

void print(const Row& row, const Outcome& o) {
  const auto seconds = [](double value) { return value > 0 ? fmt::format("{:.4f}", value) : "-"; };
  const auto threads = o.speedup > 0 ? fmt::format(" (with 4 threads {:.1f} times as fast)", o.speedup) : "";
  const auto megabytes = [](std::uint64_t bytes) {
    return bytes > 0 ? fmt::format("{:.0f}", static_cast<double>(bytes) / megabyte) : "-";
  };
  fmt::print("| {}{} | {}{} | {} | {} | {} | {} | {} | {} | {} | {} |\n", row.name, threads, o.verdict,
             is_right(row, o) ? "" : ", WRONG", o.engine, seconds(o.seconds_simdjson), seconds(o.seconds_parse),
             seconds(o.seconds_check), seconds(o.seconds_verify), seconds(o.seconds_explain),
             seconds(o.command.seconds), megabytes(o.command.peak_bytes));
}

struct TableOptions {
  std::string only, json_file, program;
};

int run_table(const TableOptions& options) {
  const auto& [only, json_file, program] = options;
  Table table;
  add_register_rows(table);
  add_object_rows(table);
  fmt::print(
      "| history | verdict | engine | simdjson s | read s | check s | verify s | explain s | command s | command MB "
      "|\n");
  fmt::print("|---|---|---|---|---|---|---|---|---|---|\n");
  std::string objects;
  bool all = true;
  for (const Row& row : table) {
    if (row.name.find(only) == std::string::npos) continue;
    const Outcome o = measure(row, program);
    print(row, o);
    objects += (objects.empty() ? "[\n" : ",\n") + json(row, o);
    all = all && is_right(row, o);
  }
  if (!json_file.empty()) std::ofstream(json_file) << (objects.empty() ? "[" : objects) << "\n]\n";
  return all ? 0 : 1;
}

std::optional<Value> load(const std::string& path) {
  std::ifstream file(path);
  const std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  auto parsed = parse_json(text);
  if (!parsed || !parsed.value().is_list()) {
    fmt::print(stderr, "{}: error: expected a result of --json\n", path);
    return std::nullopt;
  }
  return std::move(parsed).value();
}

double number(const Value& row, std::string_view field) {
  const Value& value = row.get(field);
  return value.is_real() ? value.as_real() : value.is_integer() ? static_cast<double>(value.as_integer()) : 0;
}

int compare(const std::string& old_file, const std::string& new_file) {
  const auto before = load(old_file);
  const auto after = load(new_file);
  if (!before || !after) return 64;
  fmt::print("{:70} {:>9} {:>9} {:>6}  {:>9} {:>9} {:>6}  {:>8} {:>8}  {:>9} {:>9} {:>6}\n", "history", "check", "new",
             "x", "parse", "new", "x", "MB", "new", "command", "new", "x");
  for (const Value& now : after->as_list()) {
    for (const Value& then : before->as_list()) {
      if (!(then.get("row") == now.get("row"))) continue;
      const auto ratio = [&](std::string_view field) {
        return number(then, field) > 0 ? number(now, field) / number(then, field) : 0;
      };
      // Older results have only the peak up to the verdict.
      const bool has_command = number(then, "command_peak_rss_bytes") > 0;
      const std::string_view peak = has_command ? "command_peak_rss_bytes" : "peak_rss_bytes";
      fmt::print(
          "{:70} {:>9.4f} {:>9.4f} {:>6.2f}  {:>9.4f} {:>9.4f} {:>6.2f}  {:>8.1f} {:>8.1f}  {:>9.4f} {:>9.4f} "
          "{:>6.2f}\n",
          now.get("row").as_text(), number(then, "seconds_check"), number(now, "seconds_check"), ratio("seconds_check"),
          number(then, "seconds_parse"), number(now, "seconds_parse"), ratio("seconds_parse"),
          number(then, peak) / megabyte, number(now, peak) / megabyte, number(then, "seconds_command"),
          number(now, "seconds_command"), ratio("seconds_command"));
    }
  }
  return 0;
}

int run(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.size() == 3 && arguments[0] == "--compare") return compare(arguments[1], arguments[2]);
  TableOptions options;
  const std::map<std::string, std::string*> flags{
      {"--json", &options.json_file}, {"--only", &options.only}, {"--command", &options.program}};
  for (std::size_t i = 0; i < arguments.size(); i += 2) {
    if (!flags.contains(arguments[i]) || i + 1 == arguments.size()) {
      fmt::print(
          stderr,
          "usage: checker_table [--json FILE] [--only TEXT] [--command PROGRAM] | --compare OLD.json NEW.json\n");
      return 64;
    }
    *flags.at(arguments[i]) = arguments[i + 1];
  }
  return run_table(options);
}

}  // namespace
}  // namespace faultline::bench

int main(int argc, char** argv) { return faultline::bench::run(argc, argv); }
