// Commands and channels.
#include <unistd.h>

#include <array>
#include <utility>

#include "handles.hpp"

namespace faultline::live::ssh {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::size_t most_output = 1 << 20;
constexpr std::size_t most_errors = 1 << 14;
constexpr std::size_t longest_line = 16 << 20;

int milliseconds_until(Clock::time_point until) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now()).count();
  return static_cast<int>(std::max<decltype(left)>(0, left));
}

// How many bytes came, 0 if none did in time; negative: the connection is broken. Since 0.11 libssh tells a timeout by SSH_AGAIN.
int read_within(ssh_channel channel, char* into, std::uint32_t size, int stream, int milliseconds) {
  const int bytes = ssh_channel_read_timeout(channel, into, size, stream, milliseconds);
  return bytes == SSH_AGAIN ? 0 : bytes;
}

// False if the command takes none of it for `limit`. If it has ended or the connection is broken, reading will show that.
bool write_input(ssh_channel channel, std::string_view input, Duration limit) {
  for (auto until = Clock::now() + limit; !input.empty() && ssh_channel_is_open(channel) != 0;) {
    if (Clock::now() >= until) return false;
    const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(input.size(), 1 << 16));
    const int written = ssh_channel_write(channel, input.data(), size);
    if (written == SSH_ERROR) break;
    if (written <= 0) continue;  // The session's timeout has passed.
    input.remove_prefix(static_cast<std::size_t>(written));
    until = Clock::now() + limit;
  }
  return true;
}

// -1: there is none yet.
int exit_status_of(ssh_channel channel) {
#if LIBSSH_VERSION_INT >= SSH_VERSION_INT(0, 11, 0)
  std::uint32_t status = 0;
  return ssh_channel_get_exit_state(channel, &status, nullptr, nullptr) == SSH_OK ? static_cast<int>(status) : -1;
#else
  return ssh_channel_get_exit_status(channel);
#endif
}

}  // namespace

struct Channel::Impl {
  ChannelHandle channel;
  std::string name;    // of the node, for messages
  std::string buffer;  // of stdout, not asked for yet
  std::string errors;
};

Channel::Channel(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Channel::~Channel() = default;
Channel::Channel(Channel&&) noexcept = default;
Channel& Channel::operator=(Channel&&) noexcept = default;

Result<void> Channel::send(std::string_view line) {
  FL_ASSERT(line.find('\n') == std::string_view::npos);
  std::string whole(line);
  whole += '\n';
  std::string_view rest = whole;
  while (!rest.empty()) {
    const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(rest.size(), 1 << 16));
    const int n = ssh_channel_write(impl_->channel.get(), rest.data(), size);
    if (n <= 0) return Error::environment(impl_->name + ": the connection is broken");
    rest.remove_prefix(static_cast<std::size_t>(n));
  }
  return {};
}

Result<std::string> Channel::read(Duration limit) {
  const auto until = Clock::now() + limit;
  for (;;) {
    if (const auto end = impl_->buffer.find('\n'); end != std::string::npos) {
      std::string line = impl_->buffer.substr(0, end);
      impl_->buffer.erase(0, end + 1);
      return line;
    }
    if (impl_->buffer.size() > longest_line) return Error::environment(impl_->name + ": a reply is too long");
    const int left = milliseconds_until(until);
    if (left == 0) return Error::environment(impl_->name + ": no reply within " + to_text(limit));
    std::array<char, 1 << 14> chunk{};
    const int n = read_within(impl_->channel.get(), chunk.data(), chunk.size(), 0, left);
    if (n < 0) return Error::environment(impl_->name + ": the connection is broken");
    impl_->buffer.append(chunk.data(), static_cast<std::size_t>(n));
    if (n > 0) continue;
    // Words on stderr that nobody reads would keep the channel open.
    if (ssh_channel_poll(impl_->channel.get(), 1) > 0) {
      const int said = read_within(impl_->channel.get(), chunk.data(), chunk.size(), 1, 0);
      if (said > 0 && impl_->errors.size() < most_errors)
        impl_->errors.append(chunk.data(), static_cast<std::size_t>(said));
    }
    if (ssh_channel_is_eof(impl_->channel.get()) == 0 && ssh_channel_is_closed(impl_->channel.get()) == 0) continue;
    while (!impl_->errors.empty() && impl_->errors.back() == '\n') impl_->errors.pop_back();
    return Error::environment(impl_->name + ": " + (impl_->errors.empty() ? "the command ended" : impl_->errors));
  }
}

Session::Session(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Session::~Session() = default;

Result<std::unique_ptr<Session>> Session::connect(const Address& address) {
  auto session = log_in(address);
  if (session)
    return std::unique_ptr<Session>(new Session(std::make_unique<Impl>(Impl{address, std::move(session).value()})));
  Error error = session.error();
  if (!address.unsupported.empty()) error.message += "; libssh cannot use " + address.unsupported;
  return error;
}

Result<ChannelHandle> Session::Impl::start(const std::string& command) {
  ChannelHandle channel(ssh_channel_new(connection->session()));
  if (!channel || ssh_channel_open_session(channel.get()) != SSH_OK) return failed("cannot open a channel");
  if (ssh_channel_request_exec(channel.get(), command.c_str()) != SSH_OK) return failed("cannot run a command");
  return channel;
}

Result<Channel> Session::open(const std::string& command) {
  auto channel = impl_->start(command);
  if (!channel) return channel.error();
  auto opened = std::make_unique<Channel::Impl>();
  opened->channel = std::move(channel).value();
  opened->name = impl_->address.to_string();
  return Channel(std::move(opened));
}

Result<CommandResult> Session::run(const std::string& command, Duration limit, std::string_view input) {
  auto started = impl_->start(command);
  if (!started) return started.error();
  ssh_channel channel = started.value().get();
  if (!write_input(channel, input, limit))
    return Error::environment(impl_->address.to_string() + ": a command took no input for " + to_text(limit));
  ssh_channel_send_eof(channel);
  CommandResult result;
  const auto until = Clock::now() + limit;
  // Both streams in turn: one that is not read fills its window, and the command waits.
  while (ssh_channel_is_eof(channel) == 0 || ssh_channel_poll(channel, 0) > 0 || ssh_channel_poll(channel, 1) > 0) {
    if (Clock::now() >= until)
      return Error::environment(impl_->address.to_string() + ": a command did not end within " + to_text(limit));
    for (const int stream : {0, 1}) {
      std::array<char, 1 << 14> chunk{};
      const int n = read_within(channel, chunk.data(), chunk.size(), stream, stream == 0 ? 20 : 0);
      if (n < 0) return impl_->failed("the connection is broken");
      std::string& into = stream == 0 ? result.output : result.errors;
      into.append(chunk.data(), std::min(static_cast<std::size_t>(n), most_output - into.size()));
    }
  }
  // The exit status comes in a message of its own, perhaps after the end of the output.
  while (exit_status_of(channel) == -1 && ssh_channel_is_closed(channel) == 0 && Clock::now() < until) {
    std::array<char, 1> nothing{};
    if (read_within(channel, nothing.data(), 1, 0, 20) < 0) break;
    if (ssh_channel_poll_timeout(channel, 20, 0) == SSH_ERROR) break;
  }
  result.status = exit_status_of(channel);
  return result;
}

}  // namespace faultline::live::ssh
