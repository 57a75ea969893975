#include "folder.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <faultline/formats.hpp>
#include <faultline/text.hpp>
#include <fstream>
#include <utility>

#include "adapters/platform/outputs.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/write_bytes.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::campaign {

namespace {

namespace fs = std::filesystem;

Error cannot(const fs::path& path, const char* what) {
  return Error::environment(fmt::format("{}: cannot {}: {}", path.string(), what, std::strerror(errno)),
                            "check that the directory exists, is writable and has free space");
}

Result<void> write_all(int file, const fs::path& path, std::string_view bytes) {
  if (write_bytes(file, bytes) != 0) return cannot(path, "write it");
  if (::fsync(file) != 0 && errno != EINVAL) return cannot(path, "write it to the disk");
  return {};
}

}  // namespace

std::string results_header(const ResultsHeader& header, const std::string& name) {
  stored_fields::FieldWriter<nlohmann::ordered_json> io;
  io("schema", 1);
  io("campaign", name);
  io.all(header);
  return io.object().dump() + "\n";
}

Result<ResultsHeader> read_results_header(const fs::path& directory) {
  const fs::path path = directory / "results.jsonl";
  std::ifstream file(path, std::ios::binary);
  if (!file) return cannot(path, "read it");
  std::string line;
  if (!std::getline(file, line) || file.eof()) return ResultsHeader();
  const auto object = parse_json(line);
  if (!object || object.value().get("schema") != Value(1) || !object.value().get("plan").is_string())
    return Error::bad_input(fmt::format("{}:1: this is not the results file of a campaign", path.string()),
                            "name another directory");
  return stored_fields::read_stored<ResultsHeader>(object.value());
}

Result<Attempts> read_results(const fs::path& directory, const Matrix& plan) {
  const fs::path path = directory / "results.jsonl";
  auto header = read_results_header(directory);
  if (!header) return header.error();
  Attempts attempts{directory.string(), std::move(header).value()};
  if (const std::string& stored = attempts.header.plan; !stored.empty() && stored != plan.hash)
    return Error::bad_input(
        fmt::format("{}: these are results of another plan ({}, not {})", path.string(), stored, plan.hash),
        "name another directory with --out, or restore the original campaign file");
  const auto is_of_plan = [&plan](const Record& record) {
    return plan.hunt ? record.planned.has_value()
                     : record.index < plan.runs.size() && plan.runs[record.index].id == record.run;
  };
  std::ifstream file(path, std::ios::binary);
  std::string line;
  std::getline(file, line);
  for (std::size_t number = 2; std::getline(file, line) && !file.eof(); ++number) {
    auto record = record_from(line);
    if (!record || !is_of_plan(record.value()))
      return Error::environment(fmt::format("{}:{}: this result does not belong to this plan", path.string(), number),
                                "delete the line; its run is then repeated");
    attempts.records.push_back(std::move(record).value());
  }
  if (file.bad()) return cannot(path, "read it");
  return attempts;
}

Result<CampaignFolder> CampaignFolder::open(const fs::path& path, const Matrix& matrix, std::string_view toml,
                                            const Shard& shard, const std::string& utc) {
  if (auto made = make_output_directory(path / "runs"); !made) return made.error();
  CampaignFolder folder;
  folder.path_ = path;
  const fs::path results = path / "results.jsonl";
  folder.file_ = Descriptor(::open(results.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!folder.file_) return cannot(results, "open it");
  if (::flock(folder.file_.get(), LOCK_EX | LOCK_NB) != 0)
    return Error::environment(fmt::format("{}: another campaign is using this directory", path.string()),
                              "wait for it, or name another directory with --out");
  auto found = read_results(path, matrix);
  if (!found) return found.error();
  folder.found_ = std::move(found).value();
  for (const Record& record : folder.found_.records) folder.done_.insert(record.run);
  if (auto same = folder.check_resumable(matrix, shard); !same) return same.error();
  std::ifstream lines(results, std::ios::binary);
  for (std::string line; std::getline(lines, line) && !lines.eof();) folder.size_ += line.size() + 1;
  if (lines.bad() || !lines.is_open()) return cannot(results, "read it");
  if (::ftruncate(folder.file_.get(), static_cast<off_t>(folder.size_)) != 0)
    return cannot(results, "truncate its incomplete last line");
  if (auto begun = folder.size_ == 0 ? folder.begin(matrix, toml, shard, utc) : Result<void>(); !begun)
    return begun.error();
  return folder;
}

Result<void> CampaignFolder::check_resumable(const Matrix& matrix, const Shard& shard) const {
  const ResultsHeader& stored = header();
  if (stored.plan.empty()) return {};
  const auto refuse = [this](const std::string& why, const char* remedy) {
    return Error::bad_input(path_.string() + ": " + why, remedy);
  };
  const auto named = [](const std::string& text) { return text.empty() ? "the whole campaign" : "shard " + text; };
  if (!stored.merged.empty())
    return refuse("this directory is the output of a merge", "resume its shards, and merge them again");
  if (stored.shard != shard.text())
    return refuse(fmt::format("this directory belongs to {}, not to {}", named(stored.shard), named(shard.text())),
                  "name another directory with --out for each shard");
  if (const std::string difference = stored.build.difference_from(matrix.build); !difference.empty())
    return refuse(
        fmt::format("the system has changed since these runs of {} ({})", stored.began, escape_controls(difference)),
        "name another directory with --out, or remove this one");
  return {};
}

Result<void> CampaignFolder::begin(const Matrix& matrix, std::string_view toml, const Shard& shard,
                                   const std::string& utc) {
  found_.header = {matrix.hash, shard.text(), utc, matrix.build, static_cast<std::uint32_t>(random_seed())};
  if (auto copied = write_file(path_ / "campaign.toml", toml); !copied) return copied;
  const std::string line = results_header(header(), matrix.name);
  size_ = line.size();
  auto written = write_all(file_.get(), path_ / "results.jsonl", line);
  if (!written) ::unlink((path_ / "results.jsonl").c_str());
  return written;
}

Result<void> CampaignFolder::append(const Record& record) {
  const std::string line = to_line(record, true);
  if (auto written = write_all(file_.get(), path_ / "results.jsonl", line); !written) {
    // Best effort: a torn line is taken away by whoever opens the folder next, too.
    std::ignore = ::ftruncate(file_.get(), static_cast<off_t>(size_));
    return written;
  }
  size_ += line.size();
  done_.insert(record.run);
  return {};
}

fs::path new_directory_in(const fs::path& parent, const std::string& name) {
  fs::path directory = parent / name;
  for (int n = 2; is_present(directory); ++n) directory = parent / fmt::format("{}.{}", name, n);
  return directory;
}

std::uint64_t folder_bytes(const fs::path& folder) {
  std::error_code ignored;
  std::uint64_t bytes = 0;
  for (fs::recursive_directory_iterator at(folder, ignored), end; !ignored && at != end; at.increment(ignored)) {
    if (!at->is_regular_file(ignored) || at->is_symlink(ignored)) continue;
    const auto size = at->file_size(ignored);
    if (!ignored) bytes += size;
  }
  return bytes;
}

std::uint64_t free_bytes(const fs::path& folder) {
  struct statvfs found{};
  if (::statvfs(folder.c_str(), &found) != 0) return UINT64_MAX;
  return static_cast<std::uint64_t>(found.f_bavail) * found.f_frsize;
}

}  // namespace faultline::campaign
