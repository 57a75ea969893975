// The reader of configurations (run.toml). It takes a path, so the bytes go into a file in memory.
#include "adapters/options/request.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include "fuzz.hpp"

namespace faultline::fuzz {

namespace {

class MemoryFile {
 public:
  MemoryFile() : fd_(::memfd_create("configuration", MFD_CLOEXEC)), path_("/proc/self/fd/" + std::to_string(fd_)) {
    FL_ASSERT(fd_ >= 0);
  }
  ~MemoryFile() { ::close(fd_); }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  const std::string& holding(std::string_view bytes) {
    FL_ASSERT(::ftruncate(fd_, 0) == 0);
    FL_ASSERT(::pwrite(fd_, bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size()));
    return path_;
  }

 private:
  int fd_;
  std::string path_;
};

// Validated once, reading a value cannot fail.
void read_all(const cli::Request& request) {
  const auto read = [](const auto&... options) { (static_cast<void>(options.maybe()), ...); };
  read(request.online, request.seed, request.nodes, request.time_limit, request.silence, request.memory_limit,
       request.value_size, request.rate, request.max_clock_drift, request.nemesis);
}

}  // namespace

void settings(std::string_view bytes) {
  static MemoryFile file;
  const cli::VerbSpec& run = *cli::find_verb("run");
  const auto first = cli::Request::from_file(file.holding(bytes));
  if (!first) {
    require(first.error().kind == ErrorKind::bad_input, "what is wrong with a file is bad input",
            first.error().message);
    require(first.error().message.find(": error: ") != std::string::npos, "an error names its place",
            first.error().message);
    return;
  }
  read_all(first.value());
  const std::string text = first.value().to_toml();
  const auto back = cli::Request::from_file(file.holding(text));
  if (!back) broken("a configuration written reads", back.error().to_string() + "\n" + text);
  require(back.value().to_toml() == text, "a configuration written comes back equal",
          text + "\n" + back.value().to_toml());
  for (const cli::OptionSpec& option : run.options) {
    if (option.name == "nemesis") continue;  // compared with its parameters, above
    require(back.value()[option.name].text() == first.value()[option.name].text(), "a setting written comes back equal",
            std::string(option.name) + "\n" + text);
  }
  require(back.value().fault_keys == first.value().fault_keys, "parameters of the nemesis come back equal", text);
}

}  // namespace faultline::fuzz
