#include "inheritance.hpp"

#include "options.hpp"

namespace faultline::cli {
namespace {

// A key such as mvcc.compaction goes with its option.
Heirs heirs_of(std::string_view name) {
  if (name.starts_with("parameters.")) return Heirs::all_runs;
  // These also hold for faults that the parent chooses. A run ignores those that it does not use.
  if (name.starts_with("nemesis.")) return Heirs::planned_runs;
  const OptionSpec* option = find_option(*find_verb("run"), name.substr(0, name.find('.')));
  return option == nullptr ? Heirs::planned_runs : option->heirs;
}

}  // namespace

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
