#include "library.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <span>
#include <system_error>
#include <type_traits>
#include <utility>

#include "adapters/platform/child.hpp"
#include "adapters/platform/system.hpp"
#include "checker/program/loaded_model.hpp"
#include "history/base/descriptor.hpp"
#include "model_output.hpp"
#include "packing.hpp"

namespace faultline::model {
namespace {

constexpr std::uint32_t interface_version = 1;
constexpr const char* building_advice = "build it as docs/checking/model-programs.md describes";

// What the child tells its parent through shared memory.
struct ChildProgress {
  std::atomic<std::uint64_t> calls = 0;  // It grows before and after each call of the library, so it is odd during one.
  std::atomic<bool> has_answered = false;
};

class Library final : public LoadedModel {
 public:
  explicit Library(ChildProgress& progress) : progress_(progress) {}

  // The library stays loaded until the child ends, because Go's runtime cannot be unloaded.
  Result<void> load(const std::string& path) {
    if (auto opened = open(path); !opened) return opened;
    std::uint32_t (*version)() = nullptr;
    find("version", version);
    if (const std::uint32_t its = version == nullptr ? interface_version : call(version); its != interface_version) {
      return Error::environment(
          fmt::format("the model program {} has version {} of the interface, and this release has {}",
                      escape_controls(path), its, interface_version),
          building_advice);
    }
    find("ask", ask_);
    find("reset", reset_);
    find("add", add_);
    find("step", step_);
    find("preview", preview_);
    find("state", state_);
    find("forget", forget_);
    if (missing_.empty()) return {};
    return Error::environment(
        fmt::format("the model program {} lacks the function {}", escape_controls(path), missing_), building_advice);
  }

  Result<std::string> exchange(const std::string& line) override { return text_of(call(ask_, line.c_str())); }
  void restart() override {}
  std::uint32_t reset(bool is_verifying) override { return call(reset_, is_verifying ? 1U : 0U); }
  void add(const char* f, const char* value, const char* result) override { call(add_, f, value, result); }
  std::uint32_t step(std::uint32_t state, std::uint32_t operation, bool merges) override {
    return call(step_, state, operation, merges ? 1U : 0U);
  }
  void preview(std::span<Listed> operations) override {
    call(preview_, operations.data(), static_cast<std::uint32_t>(operations.size()));
  }
  std::string json_of(std::uint32_t state) override { return text_of(call(state_, state)); }
  void forget(std::uint32_t state) override { call(forget_, state); }

 private:
  static std::string text_of(const char* text) { return text == nullptr ? "" : text; }

  template <class Function, class... Arguments>
  std::invoke_result_t<Function, Arguments...> call(Function function, Arguments... arguments) {
    const auto count = [](ChildProgress* progress) { progress->calls.fetch_add(1, std::memory_order_relaxed); };
    count(&progress_);
    const std::unique_ptr<ChildProgress, decltype(count)> counts_again(&progress_);
    return function(arguments...);
  }

#ifdef FAULTLINE_IS_STATIC
  static Result<void> open(const std::string& path) {
    return Error::environment("this build of Faultline is static, so it cannot load " + escape_controls(path),
                              "run the model as a program, or install Faultline's package");
  }
  static void* symbol(const std::string& /*name*/) { return nullptr; }
#else
  Result<void> open(const std::string& path) {
    // The loader would look for a bare name among the system's libraries.
    std::error_code ignored;
    handle_ = call(&::dlopen, std::filesystem::absolute(path, ignored).c_str(), RTLD_NOW | RTLD_LOCAL);
    if (handle_ != nullptr) return {};
    // NOLINTNEXTLINE(concurrency-mt-unsafe): No other thread of the child loads a library.
    return Error::environment("the model program cannot be loaded: " + escape_controls(::dlerror()), building_advice);
  }
  [[nodiscard]] void* symbol(const std::string& name) const { return ::dlsym(handle_, name.c_str()); }

  void* handle_ = nullptr;
#endif

  template <class Function>
  void find(const char* name, Function*& function) {
    const std::string whole_name = std::string("faultline_model_") + name;
    function = reinterpret_cast<Function*>(symbol(whole_name));
    if (function == nullptr && missing_.empty()) missing_ = whole_name;
  }

  ChildProgress& progress_;
  std::string missing_;  // The first function that was not found.
  const char* (*ask_)(const char*) = nullptr;
  std::uint32_t (*reset_)(std::uint32_t) = nullptr;
  void (*add_)(const char*, const char*, const char*) = nullptr;
  std::uint32_t (*step_)(std::uint32_t, std::uint32_t, std::uint32_t) = nullptr;
  void (*preview_)(Listed*, std::uint32_t) = nullptr;
  const char* (*state_)(std::uint32_t) = nullptr;
  void (*forget_)(std::uint32_t) = nullptr;
};

// The child begins with the pipe for its answer as its standard output, and gives the model its standard error for both.
int answer_in_child(const std::string& path, const std::function<std::string(ModelChannel&)>& task,
                    ChildProgress& progress) {
  std::FILE* const answer = ::fdopen(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3), "w");
  if (answer == nullptr || ::dup2(STDERR_FILENO, STDOUT_FILENO) < 0) return 1;
  Library library(progress);
  const Result<void> loaded = library.load(path);
  const std::string bytes = packed(loaded ? Result<std::string>(task(library)) : loaded.error());
  progress.has_answered =
      std::fwrite(bytes.data(), 1, bytes.size(), answer) == bytes.size() && std::fflush(answer) == 0;
  return progress.has_answered ? 0 : 1;
}

Result<std::string> await_answer(Child& child, const Descriptor& answer, ErrorLog& log, const ChildProgress& progress,
                                 const std::function<bool()>& gives_up, Duration call_limit) {
  constexpr int poll_milliseconds = 50;
  const auto failure = [&](const std::string& what, std::string remedy) {
    child.end();
    log.close();
    return log.failure("the model program " + what, std::move(remedy));
  };
  std::string bytes;
  std::uint64_t calls = 0;
  Stopwatch since_call;
  while (read_into(bytes, answer)) {
    if (const std::uint64_t now = progress.calls; std::exchange(calls, now) != now) since_call = Stopwatch();
    if (calls % 2 == 1 && since_call.elapsed() > call_limit)
      return failure("did not answer within " + to_text(call_limit), "each of its functions has to return");
    if (gives_up()) return failure("was interrupted", {});
    std::array<pollfd, 2> pipes{{{.fd = answer.get(), .events = POLLIN, .revents = 0},
                                 {.fd = log.descriptor(), .events = POLLIN, .revents = 0}}};
    ::poll(pipes.data(), pipes.size(), poll_milliseconds);
    if (pipes[1].revents != 0) log.read();
  }
  if (progress.has_answered) return unpacked<Result<std::string>>(bytes);
  (void)child.exits_within(std::chrono::seconds(10));
  return failure(end_text(child.end()), {});
}

}  // namespace

Result<std::string> run_with_library(const std::string& path, const std::function<bool()>& gives_up,
                                     Duration call_limit, const std::function<std::string(ModelChannel&)>& task) {
  auto answer = open_pipe(), errors = open_pipe();
  if (!answer || !errors) return answer ? errors.error() : answer.error();
  void* const page = ::mmap(nullptr, sizeof(ChildProgress), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) return Error::environment("cannot map memory for the model program: " + errno_text(errno));
  const auto unmap = [](ChildProgress* mapped) { ::munmap(mapped, sizeof(ChildProgress)); };
  const std::unique_ptr<ChildProgress, decltype(unmap)> progress(std::construct_at(static_cast<ChildProgress*>(page)));
  // A model that calls exit() would write what is buffered here once more.
  (void)std::fflush(nullptr);
  auto child = Child::start({.words = {path},
                             .output = answer.value().writing.get(),
                             .errors = errors.value().writing.get(),
                             .function = [&] { return answer_in_child(path, task, *progress); }});
  if (!child) return child.error();
  for (StreamEnds* ends : {&answer.value(), &errors.value()}) {
    ends->writing.reset();
    ::fcntl(ends->reading.get(), F_SETFL, O_NONBLOCK);
  }
  ErrorLog log;
  log.open(std::move(errors.value().reading));
  return await_answer(child.value(), answer.value().reading, log, *progress, gives_up, call_limit);
}

}  // namespace faultline::model
