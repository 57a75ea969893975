#include "outputs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "read_file.hpp"
#include "system.hpp"

namespace faultline {
namespace {

namespace fs = std::filesystem;

Error refusal(const fs::path& path, std::string_view why) {
  return Error::bad_input(fmt::format("{}: error: {}", path.string(), why), "name another output, or move it away");
}

std::string head_of(const fs::path& file) {
  std::error_code ignored;
  std::string head(fs::is_regular_file(file, ignored) ? 64 << 10 : 0, '\0');
  if (head.empty()) return head;
  std::ifstream in(file, std::ios::binary);
  head.resize(static_cast<std::size_t>(in.read(head.data(), std::ssize(head)).gcount()));
  return head;
}

bool contains(const fs::path& file, std::string_view text) {
  std::error_code ignored;
  const auto bytes = fs::is_regular_file(file, ignored) ? read_file(file) : std::string();
  return bytes && bytes.value().contains(text);
}

bool is_earlier_file(const fs::path& file, Output kind) {
  const std::string head = head_of(file);
  switch (kind) {
    case Output::page: return head.starts_with("<!DOCTYPE html>\n") && contains(file, R"( id="faultline-data">)");
    // That is also how a recorded history begins; see adapters/run/results/minimal_file.hpp for the rest of the check.
    case Output::minimal_history: return head.starts_with(R"({"index":0,)");
    case Output::certificate: return head.starts_with(R"({"format":"faultline-certificate",)");
    // One that was written by hand has no story.
    case Output::scenario: return head.starts_with("{\"scenario\":1,\n") && head.contains(",\n \"story\":[");
    default: return false;
  }
}

Result<void> check_inputs(const fs::path& replaced, const std::vector<fs::path>& inputs) {
  std::error_code ignored;
  const auto is_replaced = [&](const fs::path& input) { return fs::equivalent(replaced, input, ignored); };
  if (std::ranges::any_of(inputs, is_replaced)) return refusal(replaced, "this is an input, and it would be replaced");
  return {};
}

Result<void> check_file(const fs::path& file, Output kind, const std::vector<fs::path>& inputs) {
  std::error_code ignored;
  if (fs::is_directory(file, ignored))
    return Error::bad_input(file.string() + ": error: this is a directory", "name a file");
  if (!is_present(file) || is_stream(file)) return {};
  if (auto spared = check_inputs(file, inputs); !spared) return spared;
  if (fs::is_symlink(file, ignored)) return refusal(file, "this is a link, and it would be replaced");
  // An empty file has nothing to lose, and may come from mktemp.
  return fs::is_empty(file, ignored) || is_earlier_file(file, kind) ? Result<void>() : foreign_output(file);
}

bool is_earlier_directory(const fs::path& directory, Output kind) {
  std::error_code ignored;
  if (kind == Output::suite)
    return (contains(directory / "suite.json", R"("schema":)") && contains(directory / "suite.json", R"("tests":)")) ||
           is_present(directory / unfinished_suite_file);
  // A campaign creates this file first, and may be killed before it has written the header.
  const fs::path results = directory / "results.jsonl";
  const bool is_just_begun = fs::is_regular_file(results, ignored) && fs::is_empty(results, ignored) &&
                             !is_present(directory / "index.html") && is_present(directory / "runs");
  return is_just_begun || head_of(results).starts_with(R"({"schema":1,"campaign":)");
}

Result<void> check_results(const fs::path& directory, Output kind) {
  if (is_earlier_directory(directory, kind)) return {};
  for (const char* name :
       {"index.html", "summary.md", "junit.xml", "annotations.txt", "badge.svg", "findings.md", "campaign.toml",
        "campaign.json", "results.jsonl", "hunt.json", "suite.json", "shard.json", "history.jsonl"}) {
    if (is_present(directory / name)) return foreign_output(directory / name);
  }
  for (const char* name : {"runs", "work", "findings"}) {
    std::error_code ignored;
    const bool is_empty = fs::is_directory(directory / name, ignored) && fs::is_empty(directory / name, ignored);
    if (is_present(directory / name) && !is_empty) return foreign_output(directory / name);
  }
  return {};
}

Result<void> check_shrunk_run(const fs::path& run, const std::vector<fs::path>& inputs) {
  if (!is_present(run)) return {};
  if (auto spared = check_inputs(run, inputs); !spared) return spared;
  return is_present(run / "run.toml") && is_present(run / "history.jsonl") ? Result<void>() : foreign_output(run);
}

}  // namespace

Error foreign_output(const fs::path& path) {
  return refusal(path, "this is not an earlier output, and it would be replaced");
}

bool is_present(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(fs::symlink_status(path, ignored));
}

Result<void> make_output_directory(const fs::path& directory) {
  std::error_code error;
  fs::create_directories(directory, error);
  if (!error) return {};
  return Error::environment(directory.string() + ": cannot create the directory: " + error.message(),
                            "choose a writable one with --out");
}

bool holds_results(const fs::path& directory) {
  return std::ranges::any_of(std::array{"results.jsonl", "suite.json", unfinished_suite_file},
                             [&](const char* name) { return is_present(directory / name); });
}

std::string index_page_above(const fs::path& run) {
  std::error_code ignored;
  std::string link = "../";
  for (fs::path at = fs::canonical(run, ignored); at.has_relative_path(); at = at.parent_path(), link += "../") {
    const bool holds_runs = at.filename() == "runs" || at.filename() == "findings";
    if (holds_runs && holds_results(at.parent_path())) return link + "index.html";
  }
  return {};
}

// The link leads to NAME/20270108T071735Z, perhaps with a suffix.
bool may_replace_latest(const fs::path& runs) {
  std::error_code is_no_link;
  const std::string time = fs::read_symlink(runs / "latest", is_no_link).filename().string();
  return is_no_link ? !is_present(runs / "latest") : time.size() >= 16 && time[8] == 'T' && time[15] == 'Z';
}

bool has_copied_latest(const fs::path& runs) {
  std::error_code ignored;
  return !fs::is_symlink(runs / "latest", ignored) && is_present(runs / "latest/run.toml");
}

Result<void> check_output(const fs::path& path, Output kind, const std::vector<fs::path>& inputs) {
  if (kind == Output::nothing || kind == Output::checked_later) return {};
  if (kind < Output::runs) return check_file(path, kind, inputs);
  if (std::error_code ignored; fs::exists(path, ignored) && !fs::is_directory(path, ignored))
    return Error::bad_input(path.string() + ": error: this is not a directory", "name a directory");
  switch (kind) {
    case Output::runs:
      return may_replace_latest(path) || has_copied_latest(path) ? Result<void>() : foreign_output(path / "latest");
    case Output::campaign:
    case Output::suite: return check_results(path, kind);
    case Output::shrunk_run: return check_shrunk_run(path / "shrunk", inputs);
    default: return {};
  }
}

}  // namespace faultline
