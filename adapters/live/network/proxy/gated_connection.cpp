#include "gated_connection.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <sys/resource.h>

#include <algorithm>
#include <utility>

namespace faultline::live {

namespace asio = boost::asio;

GatedConnection::GatedConnection(asio::io_context& context, Gate& gate, suite::GatedMessage request, std::uint16_t port,
                                 Handshakes handshakes)
    : context_(context),
      gate_(gate),
      request_(std::move(request)),
      handshakes_(std::move(handshakes)),
      forth_{.timer = asio::steady_timer(context)},
      back_{.timer = asio::steady_timer(context)} {
  if (gate.reader() != nullptr) tap_ = gate.reader()->open_connection(request_.from, request_.to, port);
}

asio::awaitable<void> GatedConnection::await_admission() {
  while (gate_.holds_new_connections()) {
    forth_.timer.expires_after(std::chrono::milliseconds(5));
    co_await forth_.timer.async_wait(asio::as_tuple(asio::use_awaitable));
  }
}

std::size_t GatedConnection::read(bool forth, std::string_view bytes) {
  if (tap_) (forth ? forth_ : back_).last_read = tap_(forth, bytes);
  return handshakes_.read(forth, bytes);
}

asio::awaitable<bool> GatedConnection::await_fate(bool forth, std::size_t size, std::function<void()> reset_sender) {
  constexpr Duration longest_delay_of_end = std::chrono::milliseconds(50);
  Direction& direction = forth ? forth_ : back_;
  suite::GatedMessage message = request_;
  if (!forth) std::swap(message.from, message.to);
  const bool is_reply = !forth && last_went_forth_;
  message.is_reply = is_reply;
  message.size = size;
  const auto submitted = std::chrono::steady_clock::now();
  direction.timer.expires_at(asio::steady_timer::time_point::max());
  const auto decided = [&context = context_, &direction](bool passes) {
    asio::post(context, [&direction, passes] {
      direction.passes = passes;
      direction.timer.cancel();
    });
  };
  gate_.submit(std::move(message), decided, std::move(reset_sender), direction.last_read);
  ++waiting_;
  co_await direction.timer.async_wait(asio::as_tuple(asio::use_awaitable));
  --waiting_;
  const auto now = std::chrono::steady_clock::now();
  const auto end = now + std::min<Duration>(now - submitted, longest_delay_of_end);
  // After a reply, a late end would only make the opener send its next request in vain.
  if (direction.passes && !is_reply) direction.earliest_end = std::max(direction.earliest_end, end);
  co_return direction.passes;
}

void GatedConnection::ended(bool forth) {
  // An empty read tells the reader that this end will take no further reply.
  if (tap_) tap_(forth, {});
  if (waiting_ > 0) gate_.note_closed(request_.connection, forth ? request_.from : request_.to);
}

void GatedConnection::delivered(bool forth, bool has_message) {
  std::exchange((forth ? forth_ : back_).last_read, {}).delivered();
  if (!has_message) return;
  last_used_ = steady_now();
  last_went_forth_ = forth;
  if (forth) handshakes_.request_delivered();
}

asio::awaitable<void> GatedConnection::delay_end(bool forth) {
  Direction& direction = forth ? forth_ : back_;
  if (direction.earliest_end <= std::chrono::steady_clock::now()) co_return;
  direction.timer.expires_at(direction.earliest_end);
  co_await direction.timer.async_wait(asio::as_tuple(asio::use_awaitable));
}

std::size_t affordable_connections() {
  constexpr rlim_t wanted = 4 * Gate::most_waiting;
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const rlimit raised{.rlim_cur = std::min(wanted, limit.rlim_max), .rlim_max = limit.rlim_max};
  if (limit.rlim_cur < wanted && ::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  return std::min(wanted, limit.rlim_cur) / 4;
}

}  // namespace faultline::live
