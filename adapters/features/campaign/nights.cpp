#include "nights.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

std::map<fs::path, PastCampaign> read_nights(const fs::path& directory, const std::string& campaign,
                                             Progress* console) {
  std::map<fs::path, PastCampaign> nights;
  std::error_code ignored;
  for (fs::directory_iterator at(directory, ignored), end; !ignored && at != end; at.increment(ignored)) {
    if (at->path().extension() != ".json") continue;
    const auto text = read_file(at->path());
    auto night = text ? past_from(text.value()) : text.error();
    if (!night && console != nullptr)
      console->note(fmt::format("{}: passed over: {}", at->path().string(), night.error().message));
    if (night && night.value().name == campaign) nights.emplace(at->path(), std::move(night).value());
  }
  return nights;
}

bool shares_part(const PastCampaign& night, const std::set<std::uint64_t>& parts) {
  return std::ranges::find_first_of(night.parts, parts) != night.parts.end();
}

}  // namespace

std::string compact_utc(std::string utc) {
  std::erase_if(utc, [](char c) { return c < '0' || c > '9'; });
  return utc.insert(std::min<std::size_t>(8, utc.size()), "T") + "Z";
}

std::vector<PastCampaign> nights_before(const ResultsHeader& tonight, const fs::path& directory,
                                        const std::string& campaign, Progress* console) {
  std::vector<PastCampaign> earlier;
  for (auto& [file, night] : read_nights(directory, campaign, console)) {
    if (night.counts.utc < tonight.began && !shares_part(night, tonight.parts())) earlier.push_back(std::move(night));
  }
  return earlier;
}

// The file keeps its name, because a CI that stores the history may only add and replace files.
Result<void> store_night(PastCampaign night, std::uint32_t id, const fs::path& directory) {
  std::vector<fs::path> files;
  for (const auto& [file, stored] : read_nights(directory, night.name, nullptr)) {
    if (!shares_part(stored, night.parts)) continue;
    night = with_earlier_merge(std::move(night), stored);
    files.push_back(file);
  }
  const std::string own = id == 0 ? "" : fmt::format("-{:08x}", id);
  if (files.empty())
    files.push_back(directory / fmt::format("{}{}-{}.json", compact_utc(night.counts.utc), own, night.name));
  std::error_code ignored;
  fs::create_directories(directory, ignored);
  if (auto written = write_file(files.front(), to_json(night)); !written) return written;
  for (const fs::path& other : std::span(files).subspan(1)) fs::remove(other, ignored);
  return {};
}

}  // namespace faultline::campaign
