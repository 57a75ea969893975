#include "features.hpp"

#include <sys/prctl.h>

#include <fmt/format.h>

#include "adapters/options/feature_options.hpp"
#include "adapters/platform/launcher.hpp"
#include "history/base/phrases.hpp"
#include "targets/targets.hpp"

namespace faultline::cli {
namespace {

struct Program {
  std::vector<Feature> features;
  std::vector<const FeatureHooks*> hooks;
};

Program& this_program() {
  static Program only;
  return only;
}

}  // namespace

int run_with_features(int argc, char** argv, std::vector<Feature> features) {
  Program& program = this_program();
  program.features = std::move(features);
  Commands commands{{"run", run_command}, {"check", check_command}, {"verify", verify_command}};
  for (const Feature& feature : program.features) {
    if (const auto code = feature.start ? feature.start(argc, argv) : std::nullopt) return *code;
    if (feature.hooks) program.hooks.push_back(feature.hooks.get());
    for (const auto& [name, command] : feature.commands) commands[name] = command;
  }
  ::prctl(PR_SET_NAME, "faultline");  // for `killall faultline`, whatever the name of the file
  return run_program(argc, argv, commands);
}

const std::vector<const FeatureHooks*>& feature_hooks() { return this_program().hooks; }

Result<void> require_feature(std::string_view name) {
  if (name.empty() || std::ranges::count(this_program().features, name, &Feature::name) > 0) return {};
  ask_launcher_for(name);
  return Error::environment(fmt::format("this program is built without the feature '{}'", name),
                            "use `faultline`, which has all features");
}

Result<void> require_features(const Settings& settings) {
  for (const auto& [feature, options] : feature_options) {
    const auto is_used = [&](const std::string& option) { return is_chosen(settings, option); };
    if (std::ranges::none_of(split(options, '|'), is_used)) continue;
    if (auto present = require_feature(feature); !present) return present;
  }
  return settings.given("target") ? require_feature(target_row(settings).facts.feature) : Result<void>();
}

Result<bool> confirm_run(const runner::RunConfig& config, bool says_yes, Console& console) {
  for (const FeatureHooks* hooks : feature_hooks()) {
    if (auto starts = hooks->confirm(config, says_yes, console); !starts || !starts.value()) return starts;
  }
  return true;
}

bool is_chosen(const Settings& settings, std::string_view name) {
  if (!settings.given(name)) return false;
  const OptionSpec& option = *find_option(*find_verb("run"), name);
  return option.kind == OptionKind::flag ? settings.flag(name) : settings.text(name) != option.fallback;
}

}  // namespace faultline::cli
