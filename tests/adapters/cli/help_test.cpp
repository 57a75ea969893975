// What --help, --help-all, the man page and the completions show.
#include <gtest/gtest.h>

#include <algorithm>
#include <regex>
#include <string>
#include <vector>

#include "adapters/options/options.hpp"
#include "adapters/options/request.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

std::vector<std::string> usual_helps() {
  std::vector<std::string> helps{help_text()};
  for (const VerbSpec& verb : verbs()) helps.push_back(help_text(verb));
  return helps;
}

std::ptrdiff_t widest_line(const std::string& text) {
  std::ptrdiff_t widest = 0;
  for (const std::string& line : split(text, '\n'))
    widest = std::max(widest, std::ranges::count_if(line, [](char c) { return (c & 0xC0) != 0x80; }));
  return widest;
}

std::string entry_in_help(const OptionSpec& option) {
  return (option.help.empty() ? ", --" : "\n  --") + std::string(option.name) + " ";
}

TEST(Help, FitsFiftyLinesOfAHundredColumns) {
  for (const std::string& help : usual_helps()) {
    EXPECT_LE(std::ranges::count(help, '\n'), 50) << help;
    EXPECT_LE(widest_line(help), 100) << help;
  }
}

TEST(Help, LeadsWithTheFourMainSubcommandsAndNamesEachTaskOnce) {
  const std::string help = help_text();
  EXPECT_TRUE(std::regex_search(help, std::regex("^.*\n\n.*:\n  run .*\n  suite .*\n  campaign .*\n  check .*\n\n")));
  for (const VerbSpec& verb : verbs()) {
    const std::string title = "\n" + std::string(verb.task) + ":\n";
    EXPECT_EQ(help.find(title), help.rfind(title)) << verb.task;
    EXPECT_LT(help.find(title), help.find("\n  " + std::string(verb.name) + " ")) << verb.name;
  }
}

TEST(Help, LeavesTheTermsOfTheDetailsToTheReference) {
  const std::regex terms(
      "\\b(problem|failure|harm|anomal|violation|propert|audit|episode|walk|pattern|scenario|strike|variant|decisive|"
      "cell|signature|undecided|blocked|preset|fault group|catalogue)");
  for (const std::string& help : usual_helps()) {
    std::smatch found;
    EXPECT_FALSE(std::regex_search(help, found, terms)) << found.str() << " in\n" << help;
  }
}

TEST(Help, ShowsTheUsualOptionsAndSaysHowToListAll) {
  for (const VerbSpec& verb : verbs()) {
    const std::string help = help_text(verb);
    EXPECT_NE(help.find("`faultline " + std::string(verb.name) + " --help-all`"), help.npos) << verb.name;
    for (const OptionSpec& option : options_with_set(verb))
      EXPECT_EQ(help.find(entry_in_help(option)) != help.npos, option.use == Use::usual) << verb.name << option.name;
  }
}

TEST(Help, TheFullHelpListsEachOptionOnceAndExplainsTheFaults) {
  for (const VerbSpec& verb : verbs()) {
    const std::string help = full_help_text(verb);
    EXPECT_LE(widest_line(help), 100) << verb.name;
    EXPECT_EQ(help.find("\n  pause         pauses daemons") != help.npos, find_option(verb, "nemesis") != nullptr);
    for (const OptionSpec& option : options_with_set(verb)) {
      const std::string entry = entry_in_help(option);
      EXPECT_NE(help.find(entry), help.npos) << verb.name << entry;
      EXPECT_EQ(help.find(entry), help.rfind(entry)) << verb.name << entry;
      EXPECT_TRUE(verb.options.size() <= 10 || option.section != OptionSpec().section) << verb.name << entry;
    }
  }
}

// The part of the text from `start` to the next `end`.
std::string passage_of(const std::string& text, const std::string& start, std::string_view end) {
  const std::size_t at = text.find(start);
  return at == text.npos ? "" : text.substr(at, text.find(end, at + start.size()) - at);
}

TEST(Help, TheManPageAndTheCompletionsHaveEveryOption) {
  const std::string man = man_page();
  const std::string bash = completion_script("bash");
  const std::string fish = completion_script("fish");
  for (const VerbSpec& verb : verbs()) {
    const std::string name(verb.name);
    for (const OptionSpec& option : options_with_set(verb)) {
      const std::string flag = "--" + std::string(option.name);
      const std::regex word(flag + "[ ,\n]");
      EXPECT_TRUE(std::regex_search(passage_of(man, ".SH " + name + "\n", ".SH "), word)) << name << flag;
      EXPECT_TRUE(std::regex_search(passage_of(bash, " " + name + ":*)", "\n"), word)) << name << flag;
      EXPECT_NE(fish.find("from " + name + "' -l " + flag.substr(2) + " "), fish.npos) << name << flag;
    }
  }
}

TEST(Help, TheExamplesAreValidCommandLines) {
  for (const VerbSpec& verb : verbs()) {
    EXPECT_FALSE(verb.examples.empty()) << verb.name;
    for (const HelpExample& example : verb.examples) {
      const std::vector<std::string> words = split(example.command, ' ');
      EXPECT_EQ(words.at(1), verb.name);
      EXPECT_TRUE(Request::parse(verb, {words.begin() + 2, words.end()}).ok()) << example.command;
    }
  }
}

}  // namespace
}  // namespace faultline::cli
