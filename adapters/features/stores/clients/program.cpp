// A client that is a program: a line to its standard input, a line back.
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <fcntl.h>
#include <sys/ioctl.h>

#include <faultline/live/leftovers.hpp>
#include <faultline/text.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/live/leftovers/run_processes.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/live/secrets/masking.hpp"
#include "channel.hpp"
#include "history/read/bytes/input.hpp"
#include "history/read/json/json.hpp"

namespace faultline::systems {
namespace {

constexpr std::size_t longest_line = 16 << 20;

class Program final : public Channel, public std::enable_shared_from_this<Program> {
 public:
  Program(const asio::any_io_executor& executor, const Description& system, Site site, std::filesystem::path log)
      : system_(system), site_(std::move(site)), log_(std::move(log)), output_(executor), timer_(executor) {}
  ~Program() override { end(); }

  asio::awaitable<Answer> ask(Question question, Deadline deadline) override {
    if (auto started = child_.pid() == 0 ? start() : Result<void>(); !started)
      co_return broken(started.error().message);
    // A pipe has room for hundreds of questions: if it is full, nobody reads them.
    const std::string line = line_of(++id_, question, site_.values.at("name"));
    if (::write(input_.get(), line.data(), line.size()) != std::ssize(line)) co_return ended();
    deadline_ = deadline;
    watch();
    while (std::chrono::steady_clock::now() < deadline) {
      const auto [error, bytes] = co_await output_.async_read_some(asio::buffer(chunk_), awaited);
      if (error && error != asio::error::operation_aborted) co_return ended();
      auto answer = hear({chunk_.data(), bytes}, question);
      if (!answer) continue;
      has_started_ = true;
      mask_own_log();
      answer->error = live::mask_error(std::move(answer->error));
      co_return std::move(*answer);
    }
    if (!has_started_ && take_back(line))
      co_return Answer{.type = EventType::fail,
                       .error = "the client did not answer in time: it has not begun to read",
                       .is_starting = true};
    has_started_ = true;
    unanswered_.insert(id_);
    if (!system_.client.reconnects) end();
    co_return Answer{.error = "the client did not answer in time"};
  }

 private:
  void mask_own_log() { masked_bytes_ = live::mask_log(log_, masked_bytes_); }

  // Takes the request out of the pipe if the program has not touched it. Such a program is still starting, and another
  // in its place would take as long.
  bool take_back(const std::string& line) {
    int unread = 0;
    if (::ioctl(input_.get(), FIONREAD, &unread) != 0 || unread != std::ssize(line)) return false;
    const Descriptor pipe(
        ::open(("/proc/self/fd/" + std::to_string(input_.get())).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    std::string taken(line.size(), '\0');
    const ssize_t bytes = pipe ? ::read(pipe.get(), taken.data(), taken.size()) : 0;
    if (bytes > 0 && bytes < std::ssize(line)) end();  // it has just read a part of the line
    return bytes == std::ssize(line);
  }

  Result<void> start() {
    has_started_ = false;
    auto in = open_pipe(), out = open_pipe();
    if (!in || !out) return in ? out.error() : in.error();
    const auto log = open_output_file(log_, O_APPEND, 0600);
    if (!log) return log.error();
    const std::filesystem::path folder = system_.file.parent_path();
    ChildCommand plan{.words = filled(system_.client.run, site_.values),
                      .environment = filled(system_.client.environment, site_.values),
                      .directory = folder,
                      .input = in.value().reading.get(),
                      .output = out.value().writing.get(),
                      .errors = log.value().get()};
    if (plan.words[0].find('/') != std::string::npos) plan.words[0] = (folder / plan.words[0]).lexically_normal();
    for (const auto& [name, text] : site_.environment) plan.environment[name] = text;
    live::mark_as_part_of_run(plan, site_.values.at("run"));
    auto child = live::spawn(plan);
    if (!child) return child.error();
    child_ = std::move(child).value();
    input_ = std::move(in.value().writing);
    ::fcntl(input_.get(), F_SETFL, O_NONBLOCK);
    output_.assign(out.value().reading.release());
    return {};
  }

  ChildEnd end() {
    if (child_.pid() == 0) return {};
    const ChildEnd status = child_.end();
    mask_own_log();
    boost::system::error_code ignored;
    output_.close(ignored);
    input_.reset();
    heard_ = {};
    unanswered_.clear();
    return status;
  }

  Answer ended() {
    const ChildEnd status = end();
    return {.error = status.signal == 0 ? "the client exited with status " + std::to_string(status.exit_code)
                                        : "the client ended"};
  }

  Answer broken(std::string mistake) {
    end();
    return {.error = "the client does not work", .mistake = live::mask_secrets(std::move(mistake))};
  }

  // One wait of the timer serves all questions that are answered before it is over.
  void watch() {
    if (is_watched_ && timer_.expiry() <= deadline_) return;
    is_watched_ = true;
    timer_.expires_at(deadline_);
    timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
      const auto self = weak.lock();
      if (error || !self) return;
      self->is_watched_ = false;
      std::chrono::steady_clock::now() < self->deadline_ ? self->watch() : void(self->output_.cancel(error));
    });
  }

  std::optional<Answer> hear(std::string_view bytes, const Question& question) {
    std::optional<Answer> answer;
    for (std::size_t newline = 0; (newline = bytes.find('\n')) != bytes.npos; bytes.remove_prefix(newline + 1)) {
      const std::size_t length = heard_.append(bytes.substr(0, newline)).size();
      const std::string_view line(heard_.append(ChunkReader::padding, '\0').data(), length);
      const std::string mistake = line.find_first_not_of(" \r") == line.npos ? "" : take(line, question, answer);
      if (!mistake.empty()) return broken("it printed `" + escape_controls(clip(line, 120)) + "`: " + mistake);
      heard_.clear();
    }
    if (heard_.append(bytes).size() > longest_line) return broken("it printed more than 16 MiB without a newline");
    return answer;
  }

  // What is wrong with the line; empty: it is the answer, or one that comes too late.
  std::string take(std::string_view line, const Question& question, std::optional<Answer>& answer) {
    const auto parsed = json_.value(line);
    const Value* said = std::get_if<Value>(&parsed);
    if (said == nullptr || !said->get("id").is_integer())
      return R"(that is not a JSON object with the "id" of its request; logs belong on standard error)";
    const std::int64_t id = said->get("id").as_integer();
    if (unanswered_.erase(id) > 0) return {};
    if (id != id_ || answer) return "that request is not pending; each request gets one answer";
    return answer.emplace(answer_of(*said, question)).mistake;
  }

  const Description& system_;
  const Site site_;
  const std::filesystem::path log_;
  std::uint64_t masked_bytes_ = 0;  // of the log
  Child child_;
  Descriptor input_;
  asio::posix::stream_descriptor output_;
  asio::steady_timer timer_;
  Deadline deadline_;
  bool is_watched_ = false;
  bool has_started_ = false;  // it has read a request
  std::int64_t id_ = 0;
  std::set<std::int64_t> unanswered_;  // in time
  std::array<char, 16 << 10> chunk_;
  std::string heard_;  // of the line under way
  JsonReader json_;
};

}  // namespace

std::shared_ptr<Channel> program_channel(asio::any_io_executor executor, const Description& system, Site site,
                                         std::filesystem::path log) {
  return std::make_shared<Program>(executor, system, std::move(site), std::move(log));
}

}  // namespace faultline::systems
