#include "night_files.hpp"

#include <faultline/assert.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <sstream>

#include "adapters/options/units.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

// A JSON string is a valid string of TOML and of YAML.
std::string in_quotes(const std::string& text) { return nlohmann::json(text).dump(); }

// Each service would expand its own variables in a user's text.
std::string github_value(const std::string& text) { return in_quotes(replace_each(text, "${{", "${{ '${{' }}")); }
std::string gitlab_value(const std::string& text) { return in_quotes(replace_each(text, "$", "$$")); }

// A template, edited by lines so that its comments stay. A key is written with its indentation, as in "  BUILD".
// REQUIRES: the template has each key that is named.
class TemplateText {
 public:
  // The comment at the top says how to fill the template in, so it is dropped.
  explicit TemplateText(const std::string& text) {
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) {
      if (!lines_.empty() || !line.starts_with('#')) lines_.push_back(line);
    }
  }

  void set(const std::string& key, const std::string& value) { *find(key) = key + ": " + value; }

  void insert_after(const std::string& key, const std::string& line) { lines_.insert(find(key) + 1, line); }

  void rename(const std::string& key, const std::string& name) { find(key)->replace(0, key.size(), name); }

  // Removes the key with the comment above it, and all that is nested in it.
  void remove(const std::string& key) {
    const std::string indentation(key.find_first_not_of(' '), ' ');
    auto first = find(key);
    const auto last = std::find_if(first + 1, lines_.end(), [&](const std::string& line) {
      return !line.empty() && !line.starts_with(indentation + " ");
    });
    while (first != lines_.begin() && first[-1].starts_with(indentation + "#")) --first;
    lines_.erase(first, last);
  }

  [[nodiscard]] std::string text() const { return join(lines_, "\n") + "\n"; }

 private:
  std::vector<std::string>::iterator find(const std::string& key) {
    const auto found = std::ranges::find_if(lines_, [&](const auto& line) { return line.starts_with(key + ":"); });
    FL_ASSERT(found != lines_.end());
    return found;
  }

  std::vector<std::string> lines_;
};

// Paths in a campaign are relative to its file.
std::string from_campaign(const std::string& path) { return in_quotes(path.starts_with('/') ? path : "../" + path); }

std::string running_cluster_campaign(const Night& night) {
  std::string text = fmt::format(
      "# A nightly test of a running cluster. Any other option of `faultline run` is a key of the target too,\n"
      "# such as cacert, cert and key with the paths of these files on the runner.\n"
      "name = \"cluster\"\n\n[targets.cluster]\n{}\nendpoints = {}\n",
      night.description.empty() ? "target = \"etcd\"" : "system = " + from_campaign(night.description),
      in_quotes(join(night.endpoints, ",")));
  if (night.lists_members) text += "cluster = true\n";
  if (!night.via.empty()) text += "via = " + in_quotes(night.via) + "\n";
  if (!night.with.empty()) text += "with = " + in_quotes(night.with) + "\n";
  text += "time-limit = \"2m\"\nmax-outage = \"30s\" # Writes must never stop for longer.\n";
  if (!night.faults.empty())
    text +=
        "fails-over-within = \"15s\" # A connected majority must serve writes again by then.\n"
        "yes = true # your consent to the faults below\n";
  return text + fmt::format("\n[[matrix]]\ntarget = \"cluster\"\nnemesis = {}\nruns = 2 # each with a fresh seed\n",
                            in_quotes(night.faults.empty() ? "none" : join(night.faults, ",")));
}

std::string purpose_of(const Night& night) {
  return fmt::format("# Faultline runs {} every night{}.\n", campaign_path,
                     night.has_suite ? ", and the Raft suite for each change" : "");
}

}  // namespace

std::string campaign_text(const Night& night, const std::string& etcd_template) {
  if (!night.endpoints.empty()) return running_cluster_campaign(night);
  if (!night.description.empty()) {
    return fmt::format(
        "# A nightly hunt. To accept a finding for now, add the [[known]] table that its page offers.\n"
        "hunt.target = \"{0}\"\ntargets.{0}.system = {1}\nbudget.total = \"25m\"\n",
        night.name, from_campaign(night.description));
  }
  std::string text =
      "# A nightly hunt of etcd. It fails only for a finding that matches no known bug of that release.\n" +
      TemplateText(etcd_template).text();
  if (!night.binary.empty())
    text.insert(text.find("\n[[known]]"), "targets.etcd.binary = " + from_campaign(night.binary) + "\n");
  return text;
}

std::string github_workflow(const Night& night, const std::string& workflow_template) {
  TemplateText workflow(workflow_template);
  workflow.set("  PACKAGE", github_value(night.package));
  workflow.set("  BUILD", github_value(night.build));
  workflow.set("  CAMPAIGN", campaign_path);
  if (night.has_suite) {
    workflow.set("  SYSTEM", github_value(night.description));
    if (!night.branch.empty() && night.branch != "main" && night.branch != "master")
      workflow.set("    branches",
                   fmt::format("[main, master, {}] # It must include your default branch.", in_quotes(night.branch)));
  } else {
    for (const char* key : {"  pull_request", "  merge_group", "  push", "  SYSTEM", "  suite", "  suite-baseline"})
      workflow.remove(key);
  }
  if (!night.endpoints.empty()) {
    workflow.set("    runs-on", "self-hosted # It must reach the cluster.");
    workflow.insert_after("          budget", R"(          sudo: false # SSH uses the settings of the runner's user.
        # If etcd has users:
        # env:
        #   ETCDCTL_USER: ${{ secrets.ETCDCTL_USER }}
        #   ETCDCTL_PASSWORD: ${{ secrets.ETCDCTL_PASSWORD }})");
  }
  return purpose_of(night) +
         "# Earlier results are kept in branches of this repository, which the first runs create.\n" + workflow.text();
}

std::string gitlab_jobs(const Night& night, const std::string& jobs_template) {
  TemplateText jobs(jobs_template);
  // Variables of the whole pipeline would reach the user's other jobs.
  std::string variables = fmt::format("  variables:\n    PACKAGE: {}\n    BUILD: {}\n    CAMPAIGN: {}",
                                      gitlab_value(night.package), gitlab_value(night.build), campaign_path);
  if (night.has_suite) {
    variables += "\n    SYSTEM: " + gitlab_value(night.description);
    jobs.rename("suite", "faultline-suite");
    jobs.rename("suite-baseline", "faultline-suite-baseline");
  } else {
    for (const char* key : {".faultline-suite", "suite", "suite-baseline"}) jobs.remove(key);
  }
  jobs.insert_after(".faultline", variables);
  if (!night.uses_ssh()) jobs.remove(".faultline-ssh");
  if (!night.endpoints.empty())
    jobs.insert_after("campaign", "  tags: [faultline] # a runner that reaches the cluster");
  // GitLab would merge a job with one of the user's that has the same name.
  jobs.rename("campaign", "faultline-night");
  // The jobs that remain have their system, so their rules need not ask for one.
  std::string text = replace_each(jobs.text(), "if: $SYSTEM && ", "if: ");
  if (night.uses_ssh()) text = replace_each(text, "    - faultline campaign", "    - *ssh\n    - faultline campaign");
  // A pipeline that someone starts by hand, perhaps on another branch, must not disrupt a cluster.
  text = replace_each(text, R"(|| $CI_PIPELINE_SOURCE == "web")", "&& $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH");
  return purpose_of(night) +
         "# Give the pipeline a schedule. Earlier results are kept in the cache, so the runners have to share it.\n"
         "# PACKAGE is git+URL@COMMIT, to build Faultline and cache it, or the URL of its static archive.\n" +
         text;
}

std::string gitlab_pipeline(const Night& night) {
  const std::string include = fmt::format("include: {}\n", gitlab_jobs_path);
  if (!night.has_suite) return include;
  return include +
         "\n# This job creates no pipeline by default, but joins those of your other jobs. Remove this once you "
         "have any.\n"
         "faultline-suite: {stage: test, rules: [{if: $CI_PIPELINE_SOURCE == \"merge_request_event\"}]}\n";
}

}  // namespace faultline::cli
