#include "inheritance.hpp"

#include "options.hpp"

namespace faultline::cli {
namespace {

Heirs heirs_of(std::string_view name) {
  if (name.starts_with("parameters.")) return Heirs::all_runs;
  const OptionSpec* option = find_option(*find_verb("run"), option_of_key(name));
  // The keys of faults also hold for those that the parent chooses. A run ignores the keys that it does not use.
  return option == nullptr ? Heirs::planned_runs : option->heirs;
}

}  // namespace

std::string_view option_of_key(std::string_view name) {
  if (name.starts_with("etcd.")) return "server-flags";
  return name.starts_with("mvcc.") || name.starts_with("maelstrom.") ? name.substr(0, name.find('.')) : name;
}

bool inherits(ChildRun child, std::string_view workload, std::string_view name) {
  const bool is_of_hunt = child == ChildRun::sampled || child == ChildRun::fixed_faults;
  switch (heirs_of(name)) {
    case Heirs::all_runs: return true;
    case Heirs::planned_runs: return child != ChildRun::regression;
    case Heirs::outside_suite: return is_of_hunt || child == ChildRun::trial;
    case Heirs::mvcc_runs: return is_of_hunt && workload == "mvcc";
    case Heirs::free_faults: return child == ChildRun::sampled || child == ChildRun::trial;
    case Heirs::preset_runs: return child == ChildRun::sampled;
    case Heirs::no_runs: return false;
  }
  return false;
}

OptionTexts inherited_options(const OptionTexts& given, ChildRun child, std::string_view workload) {
  OptionTexts options = given;
  std::erase_if(options, [&](const auto& option) { return !inherits(child, workload, option.first); });
  return options;
}

bool is_set_by_campaign(std::string_view name) {
  const auto is_without_heirs = [name](std::string_view verb) {
    const OptionSpec* option = find_option(*find_verb(verb), name);
    return option != nullptr && option->heirs == Heirs::no_runs;
  };
  return is_without_heirs("run") || is_without_heirs("sim");
}

}  // namespace faultline::cli
