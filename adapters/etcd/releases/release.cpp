#include "release.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "history/base/parse_number.hpp"

namespace faultline::etcd {

Release Release::parse(std::string_view text) {
  Release release;
  if (!text.starts_with("3.")) return release;
  const char* const end = text.data() + text.size();
  const char* const dot = std::from_chars(text.data() + 2, end, release.minor).ptr;
  if (dot != end && *dot == '.') std::from_chars(dot + 1, end, release.patch);
  return release;
}

std::map<std::string, std::string> describe_versions(const std::set<std::string>& versions) {
  constexpr Release newest_tested{.minor = 7};
  std::map<std::string, std::string> entries;
  entries["etcd"] = versions.empty() ? "unknown" : fmt::format("{}", fmt::join(versions, ", "));
  for (const std::string& version : versions) {
    const int major = leading_number<int>(version).value_or(0);
    if (major <= 3 && Release::parse(version).minor <= newest_tested.minor) continue;
    entries["note on the release"] = fmt::format(
        "etcd {} is newer than {}, the last release that faultline knows; its settings and guarantees may differ",
        escape_controls(clip(version, 40)), newest_tested.series());
  }
  return entries;
}

Release Releases::of(std::size_t version) {
  const std::lock_guard lock(mutex_);
  if (known_.contains(version)) return known_.at(version);
  if (programs_[version].empty()) return {};
  constexpr std::string_view label = "etcd Version: ";
  const auto ran = live::run_command({programs_[version], "--version"}, "", "");
  const std::size_t at = ran ? ran.value().output.find(label) : std::string::npos;
  Release& release = known_[version];
  if (at != std::string::npos) release = Release::parse(ran.value().output.substr(at + label.size()));
  return release;
}

std::vector<Release> Releases::all() {
  std::vector<Release> releases;
  while (releases.size() < programs_.size()) releases.push_back(of(releases.size()));
  return releases;
}

void Releases::note_reported(const std::string& version) {
  if (version.empty()) return;
  const std::lock_guard lock(mutex_);
  reported_.insert(version);
  known_.try_emplace(0, Release::parse(version));
}

std::set<std::string> Releases::reported() const {
  const std::lock_guard lock(mutex_);
  return reported_;
}

}  // namespace faultline::etcd
