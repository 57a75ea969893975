#include <ctime>
#include <fstream>
#include <thread>

#include "adapters/live/local/ports.hpp"
#include "history/base/hex.hpp"
#include "node_survey.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

std::string bytes_at(const fs::path& file, std::uintmax_t offset) {
  std::string bytes(1 << 20, '\0');
  std::ifstream in(file, std::ios::binary);
  bytes.resize(static_cast<std::size_t>(
      in.seekg(static_cast<std::streamoff>(offset)).read(bytes.data(), std::ssize(bytes)).gcount()));
  return bytes;
}

// A refusal has crossed the link both ways, too.
Json probe(const Json& request) {
  const auto until = std::chrono::steady_clock::now() + Duration(request.at("limit_ns").get<std::int64_t>());
  Json silent = Json::array();
  for (const Json& target : request.at("targets")) {
    const Endpoint there{target.at(0).get<std::string>(), target.at(1).get<std::uint16_t>()};
    for (int error = 0; (error = knock(there, std::chrono::milliseconds(500))) != 0 &&
                        (error != ECONNREFUSED || request.contains("open"));) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
      if (std::chrono::steady_clock::now() < until) continue;
      silent.push_back(there.to_string());
      break;
    }
  }
  return {{"silent", silent}};
}

// One attempt at each target, all at the same time.
Json knock_at_all(const Json& request) {
  const Duration limit(request.at("limit_ns").get<std::int64_t>());
  const auto targets = request.at("targets").get<std::vector<std::pair<std::string, std::uint16_t>>>();
  std::vector<std::string> outcomes(targets.size());
  std::vector<std::jthread> threads;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    threads.emplace_back([&, i] {
      const int error = knock({targets[i].first, targets[i].second}, limit);
      outcomes[i] = error == 0              ? "connected"
                    : error == ECONNREFUSED ? "refused"
                    : error == ETIMEDOUT    ? "silent"
                                            : "failed";
    });
  }
  threads.clear();
  return {{"outcomes", outcomes}};
}

Json list_logs(const Json& request) {
  auto paths = request.at("files").get<std::vector<std::string>>();
  for (const auto& entry : fs::directory_iterator(request.value("folder", ""))) paths.push_back(entry.path());
  Json files = Json::array();
  for (const std::string& path : paths) {
    if (std::error_code unseen; fs::is_regular_file(path, unseen))
      files.push_back(Json::array({path, fs::file_size(path)}));
  }
  return {{"files", files}};
}

Json zone(const Json& request) {
  if (request.contains("TZ")) ::setenv("TZ", request.value("TZ", "").c_str(), 1);
  ::tzset();
  const auto now = std::chrono::system_clock::now();
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  std::tm local{};
  ::localtime_r(&seconds, &local);
  return {{"zone_seconds", local.tm_gmtoff}, {"wall_ns", Duration(now.time_since_epoch()).count()}};
}

}  // namespace

std::optional<Json> NodeSurvey::perform(const std::string& what, const Json& request) {
  if (what == "probe") return probe(request);
  if (what == "knock") return knock_at_all(request);
  if (what == "logs") return list_logs(request);
  if (what == "zone") return zone(request);
  if (what == "read")
    return Json{{"hex", to_hex(bytes_at(request.value("file", ""), request.at("offset").get<std::uintmax_t>()))}};
  if (what != "listen") return std::nullopt;
  const bool is_local = static_cast<bool>(listen_at({request.value("address", ""), 0}));
  for (const Json& port : request.at("ports"))
    listeners_.push_back(listen_at({is_local ? request.value("address", "") : "::", port.get<std::uint16_t>()}));
  return Json{{"is_local", is_local}};
}

std::string word_of_full_disk(const fs::path& log) {
  constexpr std::uintmax_t longest_trace = 32 << 10;
  std::error_code missing;
  const std::uintmax_t size = fs::file_size(log, missing);
  return !missing &&
                 bytes_at(log, size - std::min(size, longest_trace)).find("o space left on device") != std::string::npos
             ? "No space left on device\n"
             : "";
}

}  // namespace faultline::live::agent
