// faultline init --ci: a campaign, and the workflow that runs it every night.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "adapters/features/setup/feature.hpp"
#include "adapters/features/setup/new_files.hpp"
#include "adapters/options/shipped.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "night_plan.hpp"

namespace faultline::cli {
namespace {

constexpr const char* gitlab_pipeline_path = ".gitlab-ci.yml";

Result<systems::Texts> files_of(const NightPlan& plan, bool is_github) {
  systems::Texts templates;
  for (const char* name : {"action.yml", "github-actions.yml", "gitlab-ci.yml", "etcd-nightly.toml"}) {
    auto text = read_file(ci_template(name));
    if (!text) return Error::environment(text.error().message, "install Faultline again");
    templates[name] = std::move(text).value();
  }
  systems::Texts files{{campaign_path, campaign_text(plan.night, templates["etcd-nightly.toml"])}};
  if (is_github) {
    files[github_workflow_path] = github_workflow(plan.night, templates["github-actions.yml"]);
    files[github_action_path] = templates["action.yml"];
    return files;
  }
  files[gitlab_jobs_path] = gitlab_jobs(plan.night, templates["gitlab-ci.yml"]);
  std::error_code ignored;
  if (!std::filesystem::exists(std::filesystem::symlink_status(plan.root / gitlab_pipeline_path, ignored)))
    files[gitlab_pipeline_path] = gitlab_pipeline(plan.night);
  return files;
}

std::string what_the_job_does(const Night& night) {
  std::string text =
      fmt::format("The job {} Faultline from PACKAGE: {}\n",
                  night.package.starts_with("git+") ? "builds and caches" : "installs", harmless_line(night.package));
  if (night.build != "true") text += fmt::format("It gets the system with BUILD: {}\n", harmless_line(night.build));
  if (night.endpoints.empty()) {
    return text + fmt::format("It hunts for bugs in {} for 25 minutes a night{}.\n", night.name,
                              night.has_suite ? ", and runs the Raft suite on each change" : "");
  }
  text += "It needs a runner of your own that reaches the cluster. ";
  if (night.faults.empty()) return text + "It injects no faults; --nemesis would add some.\n";
  return text + fmt::format("It injects {} over SSH every night, without asking.\n", join(night.faults, ", "));
}

std::string next_steps(const NightPlan& plan, const systems::Texts& files, bool is_github) {
  const Night& night = plan.night;
  std::string text;
  if (night.faults.empty()) {
    text = fmt::format("Try it here:\n  {} campaign {} --budget 2m\n", called_as(),
                       shell_word(path_from_here(plan.root / campaign_path)));
  } else {
    text = fmt::format(
        "Read the plan first:\n  {} run{} --endpoints {}{} --nemesis {} --dry-run\n", called_as(),
        night.description.empty() ? "" : " --system " + shell_word(path_from_here(plan.root / night.description)),
        shell_word(join(night.endpoints, ",")), night.lists_members ? " --cluster" : "", join(night.faults, ","));
  }
  if (is_github)
    return text + "Then push the files to the default branch. \"Run workflow\" under Actions starts a night at once.\n";
  if (!files.contains(gitlab_pipeline_path))
    text += fmt::format("Add {} to `include` in your {}.\n", gitlab_jobs_path, gitlab_pipeline_path);
  if (!night.description.empty() || !night.binary.empty())
    text += "The job's image is debian:12 with Python; change `image`, or let BUILD install your other tools.\n";
  return text + "Then push the files, and add a schedule under Build > Pipeline schedules.\n";
}

}  // namespace

int init_night(const Settings& settings, Console& console) {
  const auto planned = plan_night(settings);
  if (!planned) return fail(planned.error(), console);
  const NightPlan& plan = planned.value();
  const bool is_github = settings.text("ci") == "github";
  const auto files = files_of(plan, is_github);
  if (!files) return fail(files.error(), console);
  const std::string folder = path_from_here(plan.root);
  const auto paths = write_new_files(folder == "." ? "" : folder, files.value());
  if (!paths) return fail(paths.error(), console);
  if (console.json()) {
    console.result(
        nlohmann::ordered_json{{"schema", 1}, {"files", paths.value()}, {"warnings", plan.warnings}}.dump(2) + "\n");
    return 0;
  }
  console.result(fmt::format("Wrote {}.\n{}{}", join(paths.value(), ", "), what_the_job_does(plan.night),
                             next_steps(plan, files.value(), is_github)));
  for (const std::string& warning : plan.warnings) console.note(warning);
  return 0;
}

}  // namespace faultline::cli
