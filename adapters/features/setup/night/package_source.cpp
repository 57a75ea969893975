#include "package_source.hpp"

#include <fstream>

#include "adapters/options/shipped.hpp"

namespace faultline::cli {
namespace {

// A runner has no SSH key, but these hosts serve each repository over HTTPS too.
std::string over_https(const std::string& url) {
  for (const std::string host : {"github.com", "gitlab.com"}) {
    for (const std::string& start : {"git@" + host + ":", "ssh://git@" + host + "/"}) {
      if (url.starts_with(start)) return "https://" + host + "/" + url.substr(start.size());
    }
  }
  return url;
}

bool has_login(std::string_view url) {
  if (url.starts_with("git+")) url.remove_prefix(4);
  if (!url.starts_with("https://") && !url.starts_with("http://")) return false;
  url.remove_prefix(url.find("//") + 2);
  return url.substr(0, url.find('/')).find('@') != std::string_view::npos;
}

Result<std::string> with_commit(const std::string& package, const std::string& own_commit) {
  const char* const remedy = "write --package git+URL@COMMIT, with all 40 digits of the commit";
  // An @ that comes before a host belongs to the URL.
  const std::size_t last = package.find_last_of("@/:");
  if (last == std::string::npos || package[last] != '@') {
    if (own_commit.empty()) return Error::bad_input("this program was not built from a git checkout", remedy);
    return package + "@" + own_commit;
  }
  const std::string commit = package.substr(last + 1);
  if (commit.size() == 40 && commit.find_first_not_of("0123456789abcdef") == std::string::npos) return package;
  return Error::bad_input("--package: " + commit + " is not the whole name of a commit", remedy);
}

}  // namespace

BuildSource source_of_this_build() {
  BuildSource source;
  std::ifstream file(ci_template("source"));
  std::getline(file, source.url);
  std::getline(file, source.commit);
  return source;
}

Result<std::string> package_for(const std::string& named, const BuildSource& source, bool is_github) {
  const std::string package = named.empty() ? "git+" + over_https(source.url) : named;
  if (has_login(package))
    return Error::bad_input("--package has a login, which would be committed", "name a URL that needs none");
  if (package.starts_with("git+")) return with_commit(package, source.commit);
  const bool is_archive = package.ends_with(".tar.gz"), is_url = package.find("://") != std::string::npos;
  if ((is_archive && is_url) || (is_github && (is_archive || package.ends_with(".deb")))) return package;
  return Error::bad_input("--package " + package + " is neither a git URL nor the URL of an archive",
                          "write git+URL, or the URL of faultline-linux-amd64.tar.gz");
}

bool is_private_source(std::string_view package) {
  return package.starts_with("git+") && !package.starts_with("git+http") && !package.starts_with("git+git://");
}

}  // namespace faultline::cli
