// The folder of a campaign, which is its memory. A run is done once results.jsonl has its line.
//
//   campaign.toml   the matrix, as it was given          results.jsonl   a line about the campaign, then one per finished run, synced
//   runs/ID/…       the run directories that are kept (retention.hpp)
//   index.html  campaign.json  junit.xml  summary.md  annotations.txt    written at every end, and anew by `merge`
//
// The same command again goes on: what is done stays, whatever else is in runs/ is of a run that did not finish (run_job.hpp). A last
// line without end was cut by a crash and is taken away. One campaign at a time may work in a folder (a lock on results.jsonl).
#pragma once

#include <faultline/result.hpp>

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "history/base/descriptor.hpp"
#include "ledger/attempts.hpp"
#include "ledger/shard.hpp"

namespace faultline::campaign {

std::string results_header(const ResultsHeader& header, const std::string& name);  // the first line
// The first line of a directory's results.jsonl. Its plan is empty if the file has no whole line.
Result<ResultsHeader> read_results_header(const std::filesystem::path& directory);
// The attempts that a directory's results.jsonl lists. An error names file and line. Bad input: it is of another plan.
Result<Attempts> read_results(const std::filesystem::path& directory, const Matrix& plan);

class CampaignFolder {
 public:
  // Makes the folder or goes on in it. Bad input: it is a merge, or of another plan, shard or build. Environment: another process works in
  // it, or it cannot be written.
  static Result<CampaignFolder> open(const std::filesystem::path& path, const Matrix& matrix, std::string_view toml,
                                     const Shard& shard, const std::string& utc);

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] const ResultsHeader& header() const { return found_.header; }
  // The records that it had when it was opened.
  [[nodiscard]] const std::vector<Record>& earlier_records() const { return found_.records; }
  [[nodiscard]] bool done(const RunSpec& run) const { return done_.contains(run.id); }
  [[nodiscard]] std::size_t done_count() const { return done_.size(); }

  // On the disk when it returns. After a failure (a full disk) the file is as it was before.
  Result<void> append(const Record& record);

 private:
  CampaignFolder() = default;
  Result<void> begin(const Matrix& matrix, std::string_view toml, const Shard& shard, const std::string& utc);
  [[nodiscard]] Result<void> check_resumable(const Matrix& matrix, const Shard& shard) const;

  std::filesystem::path path_;
  Attempts found_;
  std::set<std::string> done_;  // the ids of the runs
  Descriptor file_;
  std::uint64_t size_ = 0;
};

// A path that does not exist yet, although another campaign may have begun in the same second.
std::filesystem::path new_directory_in(const std::filesystem::path& parent, const std::string& name);
std::uint64_t folder_bytes(const std::filesystem::path& folder);
std::uint64_t free_bytes(const std::filesystem::path& folder);

}  // namespace faultline::campaign
