#include "advice.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include "run_options.hpp"

namespace faultline::campaign {

std::string with_keys_for_options(const std::string& message) {
  const std::size_t semicolon = message.rfind("; ");
  if (semicolon == std::string::npos) return message;
  const std::vector<std::string> words = split(message.substr(semicolon + 2), ' ');
  std::vector<std::string> advice;
  bool has_option = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const std::size_t equals = i + 1 < words.size() ? words[i + 1].find('=') : std::string::npos;
    const std::size_t end = std::min(word.find_first_of(",.)"), word.size());
    if (word == "--set" && equals != std::string::npos) {
      const std::string& setting = words[++i];
      advice.push_back(fmt::format(R"(`set.{} = "{}"`)", setting.substr(0, equals), setting.substr(equals + 1)));
    } else if (word.starts_with("--") && find_option(*find_verb("run"), word.substr(2, end - 2)) != nullptr) {
      advice.push_back(fmt::format("`{}`{}", word.substr(2, end - 2), word.substr(end)));
    } else {
      advice.push_back(word);
      continue;
    }
    has_option = true;
  }
  if (!has_option) return message;
  return fmt::format("{}; in the target's table, {}", message.substr(0, semicolon), join(advice, " "));
}

void advise_keys(CampaignReport& report) {
  const auto respell = [](std::string& message) { message = with_keys_for_options(message); };
  for (CampaignGoals& cell : report.tested) {
    for (TestGoal& goal : cell.goals) respell(goal.reason);
  }
  for (Property& property : report.properties) respell(property.lack);
  for (auto* notes : {&report.unknowns, &report.broken}) {
    for (CampaignRunNote& note : *notes) respell(note.text);
  }
}

}  // namespace faultline::campaign
