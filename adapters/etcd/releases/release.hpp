// Releases of etcd, and which of them a run has. Private to adapters/etcd.
#pragma once

#include <compare>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::etcd {

// A release of etcd 3. Anything else is unknown, and has the minor version 0.
struct Release {
  int minor = 0, patch = 0;

  // Reads "3.6.17", with any suffix.
  static Release parse(std::string_view text);
  [[nodiscard]] bool is_known() const { return minor > 0; }
  // Returns "3.6".
  [[nodiscard]] std::string series() const { return "3." + std::to_string(minor); }
  [[nodiscard]] std::string text() const { return series() + "." + std::to_string(patch); }
  friend auto operator<=>(const Release&, const Release&) = default;
};

// Returns the entries of Target::describe() for the versions that members reported.
std::map<std::string, std::string> describe_versions(const std::set<std::string>& versions);

// The programs of a run: --binary first, then those of --upgrade-to. Any thread may use it.
class Releases {
 public:
  // An empty name stands for a program on another machine, whose release is the first that a member reports.
  explicit Releases(std::vector<std::string> programs) : programs_(std::move(programs)) {}

  [[nodiscard]] const std::vector<std::string>& programs() const { return programs_; }
  // Runs the program with --version, once.
  Release of(std::size_t version);
  std::vector<Release> all();
  void note_reported(const std::string& version);
  [[nodiscard]] std::set<std::string> reported() const;

 private:
  const std::vector<std::string> programs_;
  mutable std::mutex mutex_;  // guards the rest
  std::map<std::size_t, Release> known_;
  std::set<std::string> reported_;
};

}  // namespace faultline::etcd
