#include "deployment_words.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

const Property* deployment_row(const ReportInput& input, std::string_view id) {
  const auto found = std::ranges::find(input.properties, id, &Property::id);
  return found == input.properties.end() ? nullptr : &*found;
}

const Property* passed_row(const ReportInput& input, std::string_view id) {
  const Property* const row = deployment_row(input, id);
  return row != nullptr && row->state() == Property::State::held ? row : nullptr;
}

}  // namespace

bool is_deployment(const ReportInput& input) {
  return deployment_row(input, "command") != nullptr || deployment_row(input, "healed") != nullptr;
}

std::string deployment_headline(const ReportInput& input) {
  if (deployment_row(input, "healed") != nullptr) return "The cluster survived the faults";
  // Unlike a command, actions have to show that they reach this cluster.
  const bool has_actions = deployment_row(input, "identity") != nullptr;
  return has_actions ? "The cluster survived the actions" : "The cluster survived the command";
}

std::string deployment_sentence(const ReportInput& input) {
  std::vector<std::string> parts;
  if (const Property* voters = passed_row(input, "voters")) parts.push_back(spoken(voters->evidence));
  if (const Property* kept = passed_row(input, "durability"))
    parts.push_back(fmt::format("none of the run's {} was lost", counted(kept->count, "key")));
  if (passed_row(input, "replicas") != nullptr) parts.emplace_back("the members agree");
  if (const Property* outage = deployment_row(input, "outage"))
    parts.push_back("longest outage " + to_text(outage->slowest));
  const std::string text = join(parts, "; ");
  return text.empty() ? text : capitalised(text) + ".";
}

}  // namespace faultline::reports
