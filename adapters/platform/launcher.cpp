#include "launcher.hpp"

#include <unistd.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "history/base/phrases.hpp"

namespace faultline::inline platform {
namespace {

constexpr const char* launcher_variable = "FAULTLINE_LAUNCHER_COMMAND";
constexpr const char* feature_variable = "FAULTLINE_LAUNCHED_FOR";

struct Launch {
  std::vector<std::string> command;  // empty without a launcher
  std::string feature;
};

Launch& launch() {
  static Launch only;
  return only;
}

std::string take_variable(const char* name) {
  const char* const value = std::getenv(name);
  std::string text = value == nullptr ? "" : value;
  ::unsetenv(name);
  return text;
}

}  // namespace

void remember_launcher(int argc, char** argv) {
  launch() = {split(take_variable(launcher_variable), '\n'), take_variable(feature_variable)};
  if (!launch().command.empty()) launch().command.insert(launch().command.end(), argv + 1, argv + argc);
}

void ask_launcher_for(std::string_view feature) {
  if (launch().command.empty() || launch().feature == feature) return;
  std::vector<char*> words;
  for (std::string& word : launch().command) words.push_back(word.data());
  words.push_back(nullptr);
  ::setenv(feature_variable, std::string(feature).c_str(), 1);
  ::execv(words.front(), words.data());
}

}  // namespace faultline::inline platform
