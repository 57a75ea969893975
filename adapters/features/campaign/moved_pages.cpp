#include "moved_pages.hpp"

#include <fmt/format.h>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/phrases.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

bool is_plain_path(const std::string& path) { return path.size() > 1 && path[0] == '/' && shell_word(path) == path; }

// The directory that the commands of a page name. It is empty if the page does not say.
std::string directory_named_by(const std::string& page) {
  constexpr std::string_view attribute = "<main data-folder=\"";
  const std::size_t found = page.find(attribute);
  if (found == std::string::npos) return {};
  const std::size_t begin = found + attribute.size();
  return page.substr(begin, page.find('"', begin) - begin);
}

Result<void> readdress_run(const fs::path& run) {
  const auto page = read_file(run / "report.html");
  if (!page) return page.error();
  const std::string was = directory_named_by(page.value()), is = whole_path(run);
  if (was == is || !is_plain_path(was) || !is_plain_path(is)) return {};
  // The page comes last, so that a merge which was interrupted can be repeated.
  for (const char* name : {"summary.md", "junit.xml", "verdict.json", "report.json", "report.html"}) {
    if (std::error_code ignored; !fs::is_regular_file(fs::symlink_status(run / name, ignored))) continue;
    auto text = read_file(run / name);
    if (!text) return text.error();
    if (auto written = write_file(run / name, replace_each(std::move(text).value(), was, is)); !written) return written;
  }
  return {};
}

Result<void> link_run(const fs::path& run, const fs::path& index) {
  constexpr std::string_view opening = R"(<nav aria-label="Results">)";
  auto page = read_file(run / "report.html");
  if (!page) return page.error();
  const std::size_t header = page.value().find("<header class=");
  if (header == std::string::npos || page.value().rfind(opening, header) != std::string::npos) return {};
  const std::string link = index.lexically_relative(run).string();
  page.value().insert(header, fmt::format(R"({}<a href="{}">← All results</a></nav>)", opening, link));
  return write_file(run / "report.html", page.value());
}

std::vector<fs::path> runs_with_pages(const fs::path& directory) {
  std::vector<fs::path> runs;
  for (const char* part : {"runs", "findings"}) {
    std::error_code error;
    for (fs::recursive_directory_iterator at(directory / part, error), end; !error && at != end; at.increment(error)) {
      if (at->path().filename() == "report.html") runs.push_back(at->path().parent_path());
    }
  }
  return runs;
}

}  // namespace

CampaignReport with_relative_commands(CampaignReport report) {
  const std::string relative = path_from_here(report.folder);
  if (relative.starts_with('-')) return report;
  for (CampaignFinding& finding : report.findings) {
    for (const char* word_start : {" ", " '"}) {
      for (std::string* text : {&finding.repro, &finding.story})
        *text = replace_each(*text, word_start + report.folder + "/", word_start + relative + "/");
    }
  }
  report.folder = relative;
  return report;
}

Result<void> readdress_reports(const fs::path& directory) {
  for (const fs::path& run : runs_with_pages(directory)) {
    if (auto done = readdress_run(run); !done) return done;
  }
  return {};
}

Result<void> link_reports_to_index(const fs::path& directory) {
  for (const fs::path& run : runs_with_pages(directory)) {
    if (auto done = link_run(run, directory / "index.html"); !done) return done;
  }
  return {};
}

}  // namespace faultline::campaign
