#include "sidecar.hpp"

#include <thread>

#include <faultline/live/daemon.hpp>

#include "adapters/live/local/spawn.hpp"
#include "history/base/hex.hpp"

namespace faultline::live::remote {

using Json = nlohmann::json;

Result<void> Sidecar::start(const std::string& name, const std::filesystem::path& agent,
                            std::vector<std::string> arguments) {
  follow_log();
  auto stream = container_->start_agent({name, std::move(arguments), agent, journal_});
  if (!stream) return stream.error();
  stream_ = std::move(stream).value();
  return {};
}

// The runtime may have a logging driver that cannot be read, and a Role may lack that right.
void Sidecar::follow_log() {
  if (log_.empty() || !run_checked(container_->log_command(/*follows=*/false), "", "")) return;
  std::error_code reported_below;
  std::filesystem::create_directories(log_.parent_path(), reported_below);
  auto follower = CommandStream::start(container_->log_command(/*follows=*/true), log_);
  has_log_ = follower.ok();
  if (follower) log_follower_ = std::move(follower).value();
}

Result<Json> Sidecar::ask_agent(const Json& request, Duration limit) {
  if (!stream_) return Error::environment("its sidecar has ended");
  const auto sent = stream_->send(request.dump() + "\n", limit);
  const auto line = sent ? stream_->read_line(limit) : sent.error();
  const Json reply = line ? Json::parse(line.value(), nullptr, false) : Json();
  if (reply.is_object()) return reply;
  stream_.reset();
  const std::string why = line ? "it printed no JSON" : line.error().message;
  if (request.at("do") == "hello") return Error::environment("its sidecar did not start: " + why);
  return Error::environment("its sidecar does not answer: " + why,
                            "its faults end by themselves within 3 s; check that nothing stops the sidecar");
}

// A runtime needs a moment to notice an exit, and to pass on the last lines of a crash. The sidecar ends with the member's
// container. So if it still answers, a wrapper has outlived the member, and the runtime has no exit to report.
void Sidecar::await_exit() {
  if (std::exchange(has_awaited_exit_, true)) return;
  const Instant until = steady_now() + std::chrono::seconds(8);
  for (exit_ = container_->exit(); !exit_ && steady_now() < until; exit_ = container_->exit()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    if (!facts().outlives_container && ask_agent({{"do", "state"}}, std::chrono::seconds(1))) return;
  }
  if (exit_ && !exit_->was_stopped && log_follower_) log_follower_->finish(std::chrono::seconds(3));
}

Result<Json> Sidecar::exchange(const Json& request, Duration limit) {
  const std::string what = request.at("do");
  if (what == "log_tail") return Json{{"text", tail_of(log_, request.at("lines"))}};
  if (what == "read_log") {
    const LogChunk chunk = lines_from(log_, request.at("offset"), request.at("to_end"));
    return Json{{"hex", to_hex(chunk.text)}, {"end", chunk.end}, {"more", chunk.has_more}};
  }
  if (exit_ && what == "start") return Json{{"error", "the member is down, and faultline did not stop it"}};
  auto reply = ask_agent(request, limit);
  if (what == "hello") return reply;
  if (!reply || reply.value().value("state", NodeDaemon::State::running) == NodeDaemon::State::down) await_exit();
  if (!exit_) return reply;
  // Nothing is left to undo: the skew has gone with the process, and a cut ends by itself.
  Json merged = reply ? reply.value() : Json{{"pid", 0}, {"start_time", 0}, {"boot_id", ""}, {"bent", false}};
  merged.update({{"state", NodeDaemon::State::down}, {"end", exit_->how}, {"unasked", !exit_->was_stopped}});
  return merged;
}

void Sidecar::stop() {
  if (stream_) stream_->finish(std::chrono::seconds(10));
  stream_.reset();
  log_follower_.reset();
  container_->remove_sidecar();
}

}  // namespace faultline::live::remote
