#include "pipes.hpp"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <span>

namespace faultline::maelstrom {
namespace {

// The tag of an event that only ends the wait. Any other tag is the index of a node.
constexpr std::uint64_t no_node = UINT64_MAX;

bool watch(const Descriptor& poller, int operation, const Descriptor& watched, std::uint32_t events,
           std::uint64_t tag) {
  epoll_event event{.events = events, .data = {.u64 = tag}};
  return ::epoll_ctl(poller.get(), operation, watched.get(), &event) == 0;
}

bool make_pipe(Descriptor& reader, Descriptor& writer) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return false;
  reader = Descriptor(ends[0]);
  writer = Descriptor(ends[1]);
  return true;
}

Error pipe_error() {
  return Error::environment("cannot make the pipes of the nodes: " + errno_text(errno),
                            "raise the limit of open files (ulimit -n)");
}

}  // namespace

Result<void> Pipes::set_up() {
  poller_ = Descriptor(::epoll_create1(EPOLL_CLOEXEC));
  bell_ = Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!poller_ || !bell_ || !watch(poller_, EPOLL_CTL_ADD, bell_, EPOLLIN | EPOLLET, no_node)) return pipe_error();
  return {};
}

Result<live::DaemonStreams> Pipes::open(std::size_t node, const std::string& first_line) {
  Node& ends = nodes_[node];
  if (ends.input) close(ends);
  const bool is_open = make_pipe(ends.daemon_input, ends.input) && make_pipe(ends.output, ends.daemon_output) &&
                       ::fcntl(ends.input.get(), F_SETFL, O_NONBLOCK) == 0 &&
                       ::fcntl(ends.output.get(), F_SETFL, O_NONBLOCK) == 0 &&
                       watch(poller_, EPOLL_CTL_ADD, ends.input, EPOLLONESHOT, no_node) &&
                       watch(poller_, EPOLL_CTL_ADD, ends.output, EPOLLIN, node);
  if (!is_open) return pipe_error();
  ends.has_ended = false;
  ends.queued = first_line + "\n";
  flush(ends);
  return live::DaemonStreams{ends.daemon_input.get(), ends.daemon_output.get()};
}

void Pipes::close_daemon_ends(std::size_t node) {
  nodes_[node].daemon_input.reset();
  nodes_[node].daemon_output.reset();
}

// A child that is being forked has copies of the descriptors, so closing them would not end their events.
void Pipes::close(Node& node) {
  watch(poller_, EPOLL_CTL_DEL, node.input, 0, no_node);
  watch(poller_, EPOLL_CTL_DEL, node.output, 0, no_node);
  node = Node();
  node.has_ended = true;
}

bool Pipes::write(std::size_t node, std::string_view line) {
  Node& ends = nodes_[node];
  if (ends.queued.size() - ends.written > most_bytes) return false;
  if (!ends.has_ended) ends.queued.append(line).push_back('\n');
  return true;
}

void Pipes::flush() {
  for (Node& node : nodes_) {
    if (!node.queued.empty() && node.input) flush(node);
  }
}

void Pipes::flush(Node& node) {
  const ssize_t size = ::write(node.input.get(), node.queued.data() + node.written, node.queued.size() - node.written);
  if (size > 0) node.written += static_cast<std::size_t>(size);
  if (size < 0 && errno == EPIPE) node.written = node.queued.size();
  if (2 * node.written >= node.queued.size()) node.queued.erase(0, std::exchange(node.written, 0));
  if (!node.queued.empty()) watch(poller_, EPOLL_CTL_MOD, node.input, EPOLLOUT | EPOLLONESHOT, no_node);
}

std::vector<std::string> Pipes::read(std::size_t node) {
  Node& ends = nodes_[node];
  const ssize_t size = ::read(ends.output.get(), chunk_.data(), chunk_.size());
  ends.was_full = 2 * size > std::ssize(chunk_);
  if (size == 0) close(ends);
  if (size <= 0) return {};
  std::vector<std::string> lines;
  std::string_view rest(chunk_.data(), static_cast<std::size_t>(size));
  for (std::size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    lines.emplace_back(std::exchange(ends.partial_line, {})).append(rest.substr(0, end));
    rest.remove_prefix(end + 1);
  }
  ends.partial_line += rest;
  if (ends.partial_line.size() > most_bytes) lines.push_back(std::exchange(ends.partial_line, {}));
  return lines;
}

std::vector<std::size_t> Pipes::wait(Duration limit) const {
  std::array<epoll_event, 64> events{};
  const auto rounded =
      std::chrono::ceil<std::chrono::milliseconds>(std::clamp<Duration>(limit, {}, std::chrono::seconds(1)));
  const int count = ::epoll_wait(poller_.get(), events.data(), events.size(), static_cast<int>(rounded.count()));
  std::vector<std::size_t> nodes;
  for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(std::max(count, 0)))) {
    if (const std::uint64_t tag = event.data.u64; tag != no_node) nodes.push_back(tag);
  }
  return nodes;
}

void Pipes::wake() const { ::eventfd_write(bell_.get(), 1); }

}  // namespace faultline::maelstrom
