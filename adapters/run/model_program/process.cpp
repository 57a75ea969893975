#include "process.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>

#include <array>
#include <utility>

#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "command.hpp"
#include "history/base/phrases.hpp"

namespace faultline::model {
namespace {

// The first answer may have to wait for a compiler, as with `go run`.
constexpr Duration first_answer_limit = std::chrono::seconds(60);
constexpr Duration exit_limit = std::chrono::seconds(10);
constexpr int poll_milliseconds = 50;
constexpr std::size_t longest_answer = std::size_t{16} << 20U;
constexpr std::size_t longest_log = 2000;

// Appends what can be read without waiting. False at the end of the stream.
bool read_into(std::string& text, const Descriptor& from) {
  std::array<char, std::size_t{64} << 10U> chunk;  // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it.
  const ssize_t count = ::read(from.get(), chunk.data(), chunk.size());
  if (count > 0) text.append(chunk.data(), static_cast<std::size_t>(count));
  return count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR));
}

std::function<bool()> when_interrupted() {
  return [before = interrupts()] { return interrupts() > before; };
}

}  // namespace

Result<void> ModelProcess::start() {
  auto input = open_pipe(), output = open_pipe(), errors = open_pipe();
  if (!input || !output || !errors) return Error::environment("cannot be given pipes: " + errno_text(errno));
  auto child = Child::start({.words = words_,
                             .input = input.value().reading.get(),
                             .output = output.value().writing.get(),
                             .errors = errors.value().writing.get(),
                             .group = ChildCommand::Group::own,
                             .death_signal = 0,
                             .inherits_descriptors = true});
  if (!child) {
    return Error::environment("did not start: " + escape_controls(child.error().message),
                              R"(give the whole command, as in --model-program "python3 model.py")");
  }
  child_ = std::move(child).value();
  input_ = std::move(input).value();
  output_ = std::move(output.value().reading);
  errors_ = std::move(errors.value().reading);
  for (const Descriptor* own : {&input_.writing, &output_, &errors_}) ::fcntl(own->get(), F_SETFL, O_NONBLOCK);
  return {};
}

void ModelProcess::end() {
  child_.end();
  read_log();
  for (Descriptor* own : {&input_.reading, &input_.writing, &output_, &errors_}) own->reset();
  received_.clear();
  outgoing_.clear();
  sent_ = announced_ = 0;
}

void ModelProcess::read_log() {
  if (errors_ && !read_into(log_, errors_)) errors_.reset();
  if (log_.size() > longest_log) log_.erase(0, log_.size() - longest_log);
}

Error ModelProcess::failure(const std::string& what, std::string remedy) {
  end();
  std::string message = what;
  for (const std::string& line : split(log_, '\n')) {
    if (!line.empty()) message += "\n  | " + harmless_line(line);
  }
  return Error::environment(std::move(message), std::move(remedy));
}

// A program may close its output a moment before it exits, and its status is worth waiting for.
Error ModelProcess::ended() {
  const Stopwatch since;
  bool has_exited = false;
  while (!has_exited && since.elapsed() < exit_limit && !gives_up_()) {
    read_log();
    has_exited = child_.exits_within(std::chrono::milliseconds(poll_milliseconds));
  }
  const char* const remedy = "it has to answer every request, until its input ends";
  if (!has_exited) return failure("closed its standard output", remedy);
  const ChildEnd exit = child_.end();
  if (exit.signal != 0) return failure(fmt::format("was killed by signal {}", exit.signal), remedy);
  return failure(fmt::format("exited with status {}", exit.exit_code), remedy);
}

bool ModelProcess::transfer() {
  if (!outgoing_.empty()) {
    const ssize_t count = ::write(input_.writing.get(), outgoing_.data() + sent_, outgoing_.size() - sent_);
    if (count > 0) sent_ += static_cast<std::size_t>(count);
    // Erasing after every write would take quadratic time for a line that holds a whole history.
    if (2 * sent_ >= outgoing_.size()) outgoing_.erase(0, std::exchange(sent_, 0));
  }
  std::array<pollfd, 3> pipes{{{.fd = output_.get(), .events = POLLIN, .revents = 0},
                               {.fd = errors_.get(), .events = POLLIN, .revents = 0},
                               {.fd = outgoing_.empty() ? -1 : input_.writing.get(), .events = POLLOUT, .revents = 0}}};
  if (::poll(pipes.data(), pipes.size(), poll_milliseconds) <= 0) return true;
  if (pipes[1].revents != 0) read_log();
  return pipes[0].revents == 0 || read_into(received_, output_);
}

void ModelProcess::announce(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) outgoing_.append(line).push_back('\n');
  announced_ += lines.size();
}

Result<std::string> ModelProcess::exchange(const std::string& line) {
  const bool is_first = child_.pid() == 0;
  if (auto started = is_first ? start() : Result<void>(); !started) return started.error();
  const Duration limit = is_first ? first_answer_limit : answer_limit_;
  if (announced_ == 0) {
    outgoing_.append(line).push_back('\n');
  } else {
    --announced_;
  }
  const Stopwatch since;
  for (std::size_t searched = 0;;) {
    if (const std::size_t line_end = received_.find('\n', searched); line_end != std::string::npos) {
      std::string answer = received_.substr(0, line_end);
      received_.erase(0, line_end + 1);
      return answer;
    }
    searched = received_.size();
    if (searched > longest_answer)
      return failure("printed more than 16 MiB without a line break", "keep its answers smaller");
    if (gives_up_()) return failure("was interrupted", {});
    if (since.elapsed() > limit)
      return failure("did not answer within " + to_text(limit),
                     "it has to answer each line with one line, and flush it");
    if (!transfer()) return ended();
  }
}

Result<VerifiedVerdict> check(const std::string& command, const History& history, const CheckOptions& options,
                              bool wants_certificate) {
  auto words = words_of(command);
  if (!words) return words.error();
  ModelProcess process(std::move(words).value(), [&options] { return is_overdue(options); });
  return check_with_program(history, process, options, wants_certificate);
}

Result<Verification> verify(const std::string& command, const History& history, const Certificate& certificate) {
  auto words = words_of(command);
  if (!words) return words.error();
  ModelProcess process(std::move(words).value(), when_interrupted());
  return verify_with_program(history, certificate, process);
}

Result<ProgramAbilities> abilities(const std::string& command, Duration time_limit) {
  auto words = words_of(command);
  if (!words) return words.error();
  const Stopwatch since;
  const auto is_interrupted = when_interrupted();
  ModelProcess process(std::move(words).value(), [&] { return is_interrupted() || since.elapsed() > time_limit; });
  return abilities_of_program(process);
}

Result<std::vector<PropertyResult>> check_properties(const std::string& command, const History& history,
                                                     const Verdict& verdict, std::function<bool()> gives_up) {
  auto words = words_of(command);
  if (!words) return words.error();
  ModelProcess process(std::move(words).value(), std::move(gives_up), Duration::max());
  return check_properties_with_program(history, verdict, process);
}

Result<Proposal> propose(const std::string& command, std::uint64_t seed, std::uint64_t wanted) {
  auto words = words_of(command);
  if (!words) return words.error();
  ModelProcess process(std::move(words).value(), when_interrupted());
  return propose_operations(process, seed, wanted);
}

}  // namespace faultline::model
