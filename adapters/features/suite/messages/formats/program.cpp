#include "program.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>

#include "adapters/platform/child.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/base64.hpp"
#include "history/base/descriptor.hpp"
#include "history/base/phrases.hpp"
#include "history/base/sha256.hpp"
#include "json.hpp"

namespace faultline::wire::formats {
namespace {

// The first answer may have to wait for a compiler.
constexpr std::chrono::seconds program_start_limit{60};

// Its stdin and stdout are one socket, because writing to a socket need not raise SIGPIPE.
class DecoderProcess {
 public:
  explicit DecoderProcess(const FormatOptions& options) {
    const std::string log_path = options.program_log.empty() ? "/dev/null" : options.program_log.string();
    const auto log = open_output_file(log_path, O_APPEND);
    auto ends = log ? open_socket_pair() : log.error();
    if (!ends) unreadable(ends.error().message);
    socket_ = std::move(ends.value().reading);
    auto child = Child::start({.words = options.program,
                               .directory = options.directory,
                               .input = ends.value().writing.get(),
                               .output = ends.value().writing.get(),
                               .errors = log.value().get()});
    if (!child) unreadable(child.error().message);
    child_ = std::move(child).value();
  }

  std::string exchange(std::string_view request, std::chrono::seconds limit) {
    const Stopwatch since;
    const auto interrupts_before = interrupts();
    std::string answer;
    while (true) {
      if (!request.empty()) {
        const ssize_t sent = ::send(socket_.get(), request.data(), request.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (sent > 0) request.remove_prefix(sent);
      }
      // The clock is read first, so that a stall of this process is not blamed on the program.
      const bool is_late = since.elapsed() > limit;
      pollfd watched{socket_.get(), static_cast<short>(request.empty() ? POLLIN : POLLIN | POLLOUT), 0};
      if (::poll(&watched, 1, 20) > 0) receive(answer);
      if (request.empty() && answer.ends_with('\n')) return answer;
      if (is_late)
        unreadable(
            fmt::format("it did not answer within {} s; answer each line with one line, and flush it", limit.count()));
      if (limit == program_start_limit && interrupts() > interrupts_before) unreadable("it was interrupted");
    }
  }

 private:
  void receive(std::string& answer) {
    const ssize_t count = ::recv(socket_.get(), chunk_.data(), chunk_.size(), MSG_DONTWAIT);
    if (count > 0) checked_size(answer.append(chunk_.data(), count).size());
    if (count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR))) return;
    const ChildEnd end = child_.end();
    unreadable(end.signal != 0 ? "it crashed or closed its output"
                               : fmt::format("it exited with status {}", end.exit_code));
  }

  Child child_;
  Descriptor socket_;
  std::array<char, 65536> chunk_{};
};

WireMessage answered_message(const Value& item) {
  if (!item.is_map()) unreadable("a message is not an object");
  WireMessage message;
  for (const auto& [key, value] : item.as_map()) {
    const std::string_view name = key.as_text();
    if (name == "body") {
      message.body = value;
    } else if (name == "name" && value.is_string()) {
      message.name = text_of_bytes(value.as_text());
    } else if (name == "call" && value.is_integer()) {
      message.call = value.as_integer();
    } else if (name == "error" && value.is_boolean()) {
      message.is_error = value.as_boolean();
    } else if (name == "role" && (value == "request" || value == "reply")) {
      message.role = value == "request" ? Role::request : Role::reply;
    } else if (!value.is_null() && (name != "role" || value != "one-way")) {
      unreadable(fmt::format("the key `{}` of a message is unknown or has a wrong value", text_of_bytes(name)));
    }
  }
  if (message.role != Role::one_way && !item.get("call").is_integer()) unreadable("a request or reply has no `call`");
  return message;
}

Decoded decoded_answer(std::string_view line) try {
  const Value answer = json_value(line);
  if (!answer.get("messages").is_list()) unreadable("it has no list `messages`");
  Decoded decoded;
  for (const Value& item : answer.get("messages").as_list()) decoded.messages.push_back(answered_message(item));
  const Value& problem = answer.get("problem");
  if (!problem.is_null()) decoded.problem = text_of_bytes(text_key(problem).as_text());
  return decoded;
} catch (const Unreadable& error) {
  unreadable("its answer is wrong: " + error.problem +
             "; print only answers to stdout, as in docs/your-store/messages.md");
}

std::string closing_request(std::uint64_t connection) {
  return fmt::format("{{\"connection\":{},\"closed\":true}}\n", connection);
}

class ProgramFormats final : public Formats {
 public:
  explicit ProgramFormats(const FormatOptions& options)
      : answer_limit_(options.answer_limit), process_(std::make_unique<DecoderProcess>(options)) {
    decoded_answer(process_->exchange(closing_request(0), program_start_limit));
  }

  std::unique_ptr<Decoder> new_connection() override { return std::make_unique<Connection>(*this); }

 private:
  class Connection final : public Decoder {
   public:
    explicit Connection(ProgramFormats& program) : program_(program) {}
    ~Connection() override {
      if (number_ != 0) program_.close(number_);
    }

    Decoded read(bool forth, std::string_view bytes) override {
      if (bytes.empty()) return {};
      if (number_ == 0) number_ = ++program_.connections_;
      const std::string encoded = to_base64(bytes);
      Decoded decoded =
          program_.ask(fmt::format("{{\"connection\":{},\"forth\":{},\"bytes\":\"{}\"}}\n", number_, forth, encoded));
      for (WireMessage& message : decoded.messages) name_reply(message);
      return decoded;
    }

    [[nodiscard]] std::string_view format() const override { return "the output of a decoder program"; }

   private:
    void name_reply(WireMessage& message) {
      if (message.role == Role::request) names_[message.call] = message.name;
      if (names_.size() > most_open_calls) names_.erase(names_.begin());
      if (message.role != Role::reply) return;
      if (const auto request = names_.extract(message.call)) message.name = request.mapped();
    }

    ProgramFormats& program_;
    std::uint64_t number_ = 0;
    std::map<std::uint64_t, std::string> names_;  // of the open calls
  };

  Decoded ask(const std::string& request) {
    try {
      if (!process_) return {.problem = problem_};
      const Stopwatch since;
      const std::string answer = process_->exchange(request, answer_limit_);
      slow_answers_ = since.elapsed() > std::chrono::milliseconds(100) ? slow_answers_ + 1 : 0;
      if (slow_answers_ == 10) unreadable("ten answers in a row took over 100 ms, which holds up the nodes");
      return decoded_answer(answer);
    } catch (const Unreadable& error) {
      give_up(error.problem);
    }
    return {.problem = problem_};
  }

  void close(std::uint64_t connection) {
    if (!ask(closing_request(connection)).messages.empty())
      give_up("it returned a message after its connection had closed; return each with its last byte");
  }

  void give_up(const std::string& reason) {
    problem_ = "the decoder program failed: " + reason + "; its stderr is in the run's decoder.log";
    process_.reset();
  }

  std::chrono::seconds answer_limit_;
  std::unique_ptr<DecoderProcess> process_;  // null after a failure
  std::string problem_;
  std::uint64_t connections_ = 0;
  int slow_answers_ = 0;
};

}  // namespace

Result<std::unique_ptr<Formats>> open_program(const FormatOptions& options) {
  try {
    return {std::make_unique<ProgramFormats>(options)};
  } catch (const Unreadable& error) {
    const std::string command = text_of_bytes(join(options.program, " "));
    const std::string log = options.program_log.empty() ? "" : ", and read " + options.program_log.string();
    return Error::bad_input(fmt::format("the decoder program `{}` did not start: {}", command, error.problem),
                            "check the command in [messages] decoder" + log);
  }
}

}  // namespace faultline::wire::formats
