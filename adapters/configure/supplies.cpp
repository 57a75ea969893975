#include "supplies.hpp"

#include <fmt/format.h>

#include "adapters/options/feature_options.hpp"
#include "adapters/platform/launcher.hpp"

namespace faultline::cli {
namespace {

using NamedSupplies = std::pair<std::string_view, Supplies>;

std::vector<NamedSupplies>& features_of_program() {
  static std::vector<NamedSupplies> features;
  return features;
}

}  // namespace

void add_feature(std::string_view name, std::shared_ptr<const Supplies> supplies) {
  features_of_program().emplace_back(name, supplies ? *supplies : Supplies());
}

const Supplies& supplies_of(std::string_view feature) {
  static const Supplies nothing;
  const auto found = std::ranges::find(features_of_program(), feature, &NamedSupplies::first);
  return found == features_of_program().end() ? nothing : found->second;
}

std::vector<std::shared_ptr<const runner::RunExtension>> extensions_of_features() {
  std::vector<std::shared_ptr<const runner::RunExtension>> extensions;
  for (const auto& [name, supplies] : features_of_program()) extensions.push_back(supplies.extension);
  return extensions;
}

Result<void> require_feature(std::string_view name) {
  if (name.empty() || std::ranges::contains(features_of_program(), name, &NamedSupplies::first)) return {};
  ask_launcher_for(name);
  return Error::environment(fmt::format("this program is built without the feature '{}'", name),
                            "use `faultline`, which has all features");
}

Result<void> require_features(const Request& asked) {
  for (const auto& [feature, options] : feature_options) {
    const auto is_used = [&](const std::string& option) { return asked[option].is_chosen(); };
    if (std::ranges::none_of(split(options, '|'), is_used)) continue;
    if (auto present = require_feature(feature); !present) return present;
  }
  return asked.target.is_given() ? require_feature(target_row(asked).facts.feature) : Result<void>();
}

}  // namespace faultline::cli
