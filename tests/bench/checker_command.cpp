// What a row's file costs outside the library: in the whole of `faultline check`, and in simdjson alone.
#include <fcntl.h>
#include <simdjson.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <ctime>

#include "checker_table.hpp"

namespace faultline::bench {

std::optional<CommandCost> measure_command(const std::string& program, const Row& row, const std::string& file) {
  const pid_t child = fork();
  if (child == 0) {
    dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
    execl(program.c_str(), program.c_str(), "check", file.c_str(), "--model", row.model.c_str(), "--failed-cas",
          "observe", "--threads", "1", "--quiet", nullptr);
    _exit(127);
  }
  int status = 0;
  rusage usage{};
  if (child < 0 || wait4(child, &status, 0, &usage) != child || !WIFEXITED(status)) return std::nullopt;
  if (WEXITSTATUS(status) != (row.expected == "invalid" ? 1 : 0)) return std::nullopt;
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) * 1e-6;
  };
  return CommandCost{.seconds = seconds(usage.ru_utime) + seconds(usage.ru_stime),
                     .peak_bytes = static_cast<std::uint64_t>(usage.ru_maxrss) * 1024};
}

double simdjson_seconds(const std::string& file) {
  constexpr std::size_t longest_line = 1 << 22;
  const std::clock_t begun = std::clock();
  simdjson::dom::parser parser;
#ifdef SIMDJSON_THREADS_ENABLED
  parser.threaded = false;
#endif
  simdjson::dom::document_stream lines;
  if (parser.load_many(file, longest_line).get(lines) != simdjson::SUCCESS) return 0;
  for (const auto line : lines) {
    if (line.error() != simdjson::SUCCESS) return 0;
  }
  return static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC;
}

}  // namespace faultline::bench
