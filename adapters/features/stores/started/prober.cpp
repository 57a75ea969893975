#include "prober.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>

#include <fmt/format.h>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/live/http/connection.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

using boost::system::error_code;

// Connects and sends the text, if there is one. The reply ends when the server closes the connection, or with `wanted`.
Result<std::string> exchange_text(const live::Endpoint& port, const std::string& text, const std::string& wanted,
                                  Duration limit) {
  constexpr std::size_t longest_reply = 1 << 20;
  asio::io_context loop(1);
  asio::ip::tcp::socket socket(loop);
  std::string reply;
  error_code error = asio::error::timed_out;
  const auto read = [&](error_code sent, std::size_t) {
    if (sent) return void(error = sent);
    asio::async_read_until(socket, asio::dynamic_buffer(reply, longest_reply), wanted,
                           [&](error_code outcome, std::size_t) { error = outcome; });
  };
  socket.async_connect({asio::ip::make_address(port.host), port.port}, [&](error_code outcome) {
    outcome || text.empty() ? void(error = outcome) : asio::async_write(socket, asio::buffer(text), read);
  });
  loop.run_for(limit);
  if (error && reply.empty()) return Error::environment(port.to_string() + ": " + error.message());
  return reply;
}

}  // namespace

Question question_of(const Probe& probe, const Texts& values) {
  return {.f = probe.client, .value = filled_value(probe.value, values), .is_probe = true};
}

Result<std::string> text_in(const Answer& answer, const Probe& probe) {
  if (answer.is_ok()) return answer.value.is_string() ? std::string(answer.value.as_text()) : to_json(answer.value);
  return Error::environment(fmt::format(
      "`{}`: {}", probe.client, answer.mistake.empty() ? escape_controls(without_nuls(answer.error)) : answer.mistake));
}

Result<void> says_it(const Result<std::string>& said, const Probe& probe, const Texts& values) {
  if (!said) return said.error();
  const auto matches = [&](const live::LinePattern& pattern) { return pattern.matches(said.value()); };
  const bool has_pattern = probe.matches.empty() || std::ranges::any_of(probe.matches, matches);
  if (has_pattern && said.value().find(filled(probe.says, values)) != std::string::npos) return {};
  std::string answer = live::mask_secrets(without_nuls(said.value()));
  answer.erase(answer.find_last_not_of("\r\n") + 1);
  return Error::environment("it says: " + escape_controls(clip(answer, 200)));
}

Result<std::string> answer_of_server(const Probe& probe, const http::Server& server, const Texts& values,
                                     Duration limit) {
  if (!probe.http)
    return exchange_text(server.endpoint, filled(probe.send, values),
                         probe.says.empty() ? "\n" : filled(probe.says, values), limit);
  const HttpRequest request = request_of(*probe.http, {}, values);
  auto reply = http::call(server, request.bytes(http::host_header(server)), limit);
  if (!reply) return reply.error();
  if (reply.value().status / 100 != 2)
    return Error::environment(fmt::format("HTTP {} for {} {}", reply.value().status, request.method,
                                          escape_controls(request.path.substr(0, request.path.find('?')))));
  return std::move(reply.value().body);
}

Result<std::string> Prober::run(const Command& command, const Texts& values, Duration limit) const {
  return run_beside(clients_.system(), layout_.words_of(command, values), limit, clients_.options().is_stopping);
}

Result<std::string> Prober::answer_without_client(const Probe& probe, const live::NodePlace& node, const Texts& values,
                                                  Duration limit) const {
  if (!probe.run.empty()) return run(probe.run, values, limit);
  return answer_of_server(probe, {layout_.port_of(node, probe.port)}, values, limit);
}

Result<std::string> Prober::answer_to(const Probe& probe, const live::NodePlace& node, Duration limit) {
  // A status request is sent many times a second, and seldom has a placeholder.
  const bool is_constant = probe.http && probe.http->path.find('{') == std::string::npos &&
                           probe.http->headers.empty() && probe.http->body.empty() && probe.http->json.is_null();
  const bool is_constant_text = !probe.send.empty() && (probe.send + probe.says).find('{') == std::string::npos;
  const Texts values = is_constant || is_constant_text ? Texts() : layout_.values_of(node);
  if (probe.client.empty()) return answer_without_client(probe, node, values, limit);
  return text_in(programs_.ask({.values = values}, question_of(probe, values), limit), probe);
}

Result<void> Prober::ask(const Probe& probe, const live::NodePlace& node, Duration limit) {
  return says_it(answer_to(probe, node, limit), probe.has_answer() ? probe : Probe(), layout_.values_of(node));
}

Result<void> Prober::perform(const Probe& step, const live::NodePlace& node, Duration limit) {
  const Texts values = layout_.values_of(node, /*from_outside=*/true);
  if (step.client.empty()) return says_it(answer_without_client(step, node, values, limit), step, values);
  Desk desk(clients_.options());
  const auto program = clients_.probe_channel(desk.executor(), {.values = values}, step.client, limit);
  return says_it(text_in(desk.finish(desk.begin(program, question_of(step, values), limit)), step), step, values);
}

Result<void> Prober::repeat(const std::function<Result<void>()>& attempt, Duration limit) const {
  const Deadline until = std::chrono::steady_clock::now() + limit;
  for (;;) {
    Result<void> done = attempt();
    if (done || clients_.options().is_stopping()) return done;
    if (std::chrono::steady_clock::now() >= until)
      return Error::environment(
          fmt::format("no success within {}; last answer: {}", to_text(limit), done.error().message));
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

}  // namespace faultline::systems
