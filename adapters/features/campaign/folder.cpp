#include "folder.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "adapters/platform/system.hpp"
#include "history/base/write_bytes.hpp"

namespace faultline::campaign {

namespace {

namespace fs = std::filesystem;

Error cannot(const fs::path& path, const char* what) {
  return Error::environment(fmt::format("{}: cannot {}: {}", path.string(), what, std::strerror(errno)),
                            "check that the directory exists, is writable and has free space");
}

Result<ResultsHeader> read_header(const fs::path& path, const std::string& line) {
  const auto object = nlohmann::json::parse(line, nullptr, false);
  if (!object.is_object() || object.value("schema", 0) != 1 || !object.contains("plan"))
    return Error::bad_input(fmt::format("{}:1: this is not the results file of a campaign", path.string()),
                            "name another directory");
  return ResultsHeader{object.value("plan", ""),   object.value("shard", ""),  object.value("began", ""),
                       object.value("tested", ""), object.value("commit", ""), object.value("id", std::uint32_t{0})};
}

Result<void> write_all(int file, const fs::path& path, std::string_view bytes) {
  if (write_bytes(file, bytes) != 0) return cannot(path, "write it");
  if (::fsync(file) != 0 && errno != EINVAL) return cannot(path, "write it to the disk");
  return {};
}

}  // namespace

void ResultsHeader::add_shard(const ResultsHeader& other) {
  matrix = other.matrix;
  id += other.id;
  if (began.empty() || other.began < began) began = other.began;
  if (commit.find(other.commit) == std::string::npos) commit += (commit.empty() ? "" : " and ") + other.commit;
}

std::string results_header(const ResultsHeader& header, const std::string& name) {
  nlohmann::ordered_json object{
      {"schema", 1}, {"campaign", name}, {"plan", header.matrix}, {"shard", header.shard}, {"began", header.began}};
  if (!header.tested.empty()) object["tested"] = header.tested;
  if (!header.commit.empty()) object["commit"] = header.commit;
  if (header.id != 0) object["id"] = header.id;
  return object.dump() + "\n";
}

Result<ResultsIndex> index_results(const fs::path& path, const Matrix& matrix) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return cannot(path, "read it");
  ResultsIndex index{.path = path, .header = {}, .entries = {}};
  std::vector<bool> seen(matrix.runs.size(), false);
  std::string line;
  for (std::size_t number = 1; std::getline(file, line) && !file.eof(); ++number) {
    const std::uint64_t size = line.size() + 1;
    if (number == 1) {
      auto header = read_header(path, line);
      if (!header) return header.error();
      index.header = std::move(header).value();
      if (index.header.matrix != matrix.hash) {
        return Error::bad_input(fmt::format("{}: these are results of another plan ({}, not {})", path.string(),
                                            index.header.matrix, matrix.hash),
                                "name another directory with --out, or restore the original campaign file");
      }
    } else {
      auto record = record_from(line);
      if (!record || record.value().index >= matrix.runs.size() ||
          matrix.runs[record.value().index].id != record.value().run)
        return Error::environment(fmt::format("{}:{}: this result does not belong to this plan", path.string(), number),
                                  "delete the line; its run is then repeated");
      if (seen[record.value().index])
        return Error::environment(
            fmt::format("{}:{}: run {} is listed twice", path.string(), number, record.value().run),
            "delete one of the lines");
      seen[record.value().index] = true;
      index.entries.push_back({record.value().index, index.whole, size});
    }
    index.whole += size;
  }
  return index;
}

Result<std::string> line_at(const ResultsIndex& index, const ResultsIndex::Entry& entry) {
  std::ifstream file(index.path, std::ios::binary);
  std::string line(entry.size, '\0');
  file.seekg(static_cast<std::streamoff>(entry.offset));
  if (!file.read(line.data(), static_cast<std::streamsize>(entry.size))) return cannot(index.path, "read it");
  return line;
}

Result<CampaignFolder> CampaignFolder::open(const fs::path& path, const Matrix& matrix, std::string_view toml,
                                            const Shard& shard, const std::string& utc) {
  std::error_code error;
  fs::create_directories(path / "runs", error);
  if (error) {
    return Error::environment(fmt::format("{}: cannot create the directory: {}", path.string(), error.message()),
                              "choose a writable one with --out");
  }
  CampaignFolder folder;
  folder.path_ = path;
  folder.done_.assign(matrix.runs.size(), false);
  const fs::path results = path / "results.jsonl";
  folder.file_ = Descriptor(::open(results.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!folder.file_) return cannot(results, "open it");
  if (::flock(folder.file_.get(), LOCK_EX | LOCK_NB) != 0)
    return Error::environment(fmt::format("{}: another campaign is using this directory", path.string()),
                              "wait for it, or name another directory with --out");
  auto index = index_results(results, matrix);
  if (!index) return index.error();
  folder.size_ = index.value().whole;
  if (::ftruncate(folder.file_.get(), static_cast<off_t>(folder.size_)) != 0)
    return cannot(results, "truncate its incomplete last line");
  if (folder.size_ == 0) {
    folder.header_ = {matrix.hash,   shard.text(),  utc,
                      matrix.tested, matrix.commit, static_cast<std::uint32_t>(random_seed())};
    if (auto copied = write_file(path / "campaign.toml", toml); !copied) return copied.error();
    const std::string line = results_header(folder.header_, matrix.name);
    if (auto written = write_all(folder.file_.get(), results, line); !written) {
      ::unlink(results.c_str());
      return written.error();
    }
    folder.size_ = line.size();
  } else {
    folder.header_ = index.value().header;
    if (folder.header_.shard != shard.text()) {
      const auto named = [](const std::string& text) {
        return text.empty() ? std::string("the whole campaign") : "shard " + text;
      };
      return Error::bad_input(fmt::format("{}: this directory belongs to {}, not to {}", path.string(),
                                          named(folder.header_.shard), named(shard.text())),
                              "name another directory with --out for each shard");
    }
  }
  if (!folder.header_.has_tested(matrix))
    return Error::bad_input(fmt::format("{}: a program or description has changed since these runs of {}",
                                        path.string(), folder.header_.began),
                            "name another directory with --out, or remove this one");
  for (const auto& entry : index.value().entries) folder.done_[entry.run] = true;
  folder.count_ = index.value().entries.size();
  return folder;
}

Result<void> CampaignFolder::append(const Record& record) {
  done_.resize(std::max(done_.size(), record.index + 1), false);  // a hunt's matrix grows
  FL_ASSERT(!done_[record.index]);
  const std::string line = to_line(record, true);
  if (auto written = write_all(file_.get(), path_ / "results.jsonl", line); !written) {
    // Best effort: a torn line is taken away by whoever opens the folder next, too.
    if (::ftruncate(file_.get(), static_cast<off_t>(size_)) != 0) return written;
    return written;
  }
  size_ += line.size();
  done_[record.index] = true;
  ++count_;
  return {};
}

fs::path new_directory_in(const fs::path& parent, const std::string& name) {
  fs::path directory = parent / name;
  std::error_code ignored;
  for (int n = 2; fs::exists(directory, ignored); ++n) directory = parent / fmt::format("{}.{}", name, n);
  return directory;
}

Error stale_pass_in(const CampaignFolder& folder) {
  return Error::bad_input(fmt::format("{}: its runs were done at {}, and say nothing about the system now",
                                      folder.path().string(), folder.header().began),
                          "name another directory with --out; `faultline merge` shows the stored result");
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
