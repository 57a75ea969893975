#include "process.hpp"

#include <faultline/text.hpp>

#include <fcntl.h>
#include <poll.h>

#include <array>
#include <type_traits>
#include <utility>

#include "adapters/platform/system.hpp"
#include "command.hpp"
#include "library.hpp"
#include "packing.hpp"

namespace faultline::model {
namespace {

// The first answer may have to wait for a compiler, as with `go run`.
constexpr Duration first_answer_limit = std::chrono::seconds(60);
constexpr Duration exit_limit = std::chrono::seconds(10);
constexpr int poll_milliseconds = 50;
constexpr std::size_t longest_answer = std::size_t{16} << 20U;

std::function<bool()> when_interrupted() {
  return [before = interrupts()] { return interrupts() > before; };
}

// Calls `ask` with the program or the library that the command names.
template <class Ask>
std::invoke_result_t<Ask, ModelChannel&> with_model(const std::string& command, std::function<bool()> gives_up,
                                                    const Ask& ask, Duration answer_limit = usual_answer_limit) {
  auto words = words_of(command);
  if (!words) return words.error();
  if (!is_library(words.value())) {
    ModelProcess process(std::move(words).value(), std::move(gives_up), answer_limit);
    return ask(process);
  }
  const auto bytes = run_with_library(words.value().front(), gives_up, answer_limit,
                                      [&ask](ModelChannel& library) { return packed(ask(library)); });
  if (!bytes) return bytes.error();
  return unpacked<std::invoke_result_t<Ask, ModelChannel&>>(bytes.value());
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
  for (const Descriptor* own : {&input_.writing, &output_, &errors.value().reading})
    ::fcntl(own->get(), F_SETFL, O_NONBLOCK);
  log_.open(std::move(errors.value().reading));
  return {};
}

void ModelProcess::end() {
  child_.end();
  log_.close();
  for (Descriptor* own : {&input_.reading, &input_.writing, &output_}) own->reset();
  received_.clear();
  outgoing_.clear();
  sent_ = announced_ = 0;
}

Error ModelProcess::failure(const std::string& what, std::string remedy) {
  end();
  return log_.failure(what, std::move(remedy));
}

// A program may close its output a moment before it exits, and its status is worth waiting for.
Error ModelProcess::ended() {
  const Stopwatch since;
  bool has_exited = false;
  while (!has_exited && since.elapsed() < exit_limit && !gives_up_()) {
    log_.read();
    has_exited = child_.exits_within(std::chrono::milliseconds(poll_milliseconds));
  }
  const char* const remedy = "it has to answer every request, until its input ends";
  if (!has_exited) return failure("closed its standard output", remedy);
  const ChildEnd exit = child_.end();
  return failure(end_text(exit), remedy);
}

bool ModelProcess::transfer() {
  if (!outgoing_.empty()) {
    const ssize_t count = ::write(input_.writing.get(), outgoing_.data() + sent_, outgoing_.size() - sent_);
    if (count > 0) sent_ += static_cast<std::size_t>(count);
    // Erasing after every write would take quadratic time for a line that holds a whole history.
    if (2 * sent_ >= outgoing_.size()) outgoing_.erase(0, std::exchange(sent_, 0));
  }
  std::array<pollfd, 3> pipes{{{.fd = output_.get(), .events = POLLIN, .revents = 0},
                               {.fd = log_.descriptor(), .events = POLLIN, .revents = 0},
                               {.fd = outgoing_.empty() ? -1 : input_.writing.get(), .events = POLLOUT, .revents = 0}}};
  if (::poll(pipes.data(), pipes.size(), poll_milliseconds) <= 0) return true;
  if (pipes[1].revents != 0) log_.read();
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
  const auto ask = [&](ModelChannel& model) {
    CheckOptions own = options;
    // The process of a library does not have the terminal.
    if (dynamic_cast<ModelProcess*>(&model) == nullptr) own.progress = {};
    return check_with_program(history, model, std::move(own), wants_certificate);
  };
  bool has_given_up = false;
  auto checked = with_model(command, [&] { return has_given_up = is_overdue(options); }, ask);
  if (!checked && has_given_up) return stopped_verdict(history, options);
  return checked;
}

Result<Verification> verify(const std::string& command, const History& history, const Certificate& certificate) {
  return with_model(command, when_interrupted(),
                    [&](ModelChannel& model) { return verify_with_program(history, certificate, model); });
}

Result<ProgramAbilities> abilities(const std::string& command, Duration time_limit) {
  const Stopwatch since;
  const auto is_interrupted = when_interrupted();
  return with_model(command, [&] { return is_interrupted() || since.elapsed() > time_limit; }, &abilities_of_program);
}

Result<std::vector<PropertyResult>> check_properties(const std::string& command, const History& history,
                                                     const Verdict& verdict, std::function<bool()> gives_up) {
  const auto ask = [&](ModelChannel& model) { return check_properties_with_program(history, verdict, model); };
  return with_model(command, std::move(gives_up), ask, Duration::max());
}

Result<Proposal> propose(const std::string& command, std::uint64_t seed, std::uint64_t wanted) {
  return with_model(command, when_interrupted(),
                    [&](ModelChannel& model) { return propose_operations(model, seed, wanted); });
}

}  // namespace faultline::model
