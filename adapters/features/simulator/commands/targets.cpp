#include "targets.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "adapters/options/choices.hpp"

namespace faultline::cli {
namespace {

std::vector<sim::Target>& offered() {
  static std::vector<sim::Target> targets;
  return targets;
}

}  // namespace

void offer_simulated(std::vector<sim::Target> targets) {
  offered() = std::move(targets);
  simulated_names().clear();
  for (const sim::Target& target : offered()) simulated_names().push_back(target.name);
}

Result<const sim::Target*> simulated_target(std::string_view name) {
  for (const sim::Target& target : offered()) {
    if (name.empty() || target.name == name) return &target;
  }
  return Error::bad_input(fmt::format("this program does not simulate '{}'", escape_controls(clip(name, 80))),
                          "use the program that recorded the run");
}

}  // namespace faultline::cli
