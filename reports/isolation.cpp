#include "isolation.hpp"

#include <algorithm>

#include "history/base/phrases.hpp"
#include "words.hpp"

namespace faultline::reports {

const Isolation* isolation_of(const ReportInput& input) {
  return input.verdict && input.verdict->isolation ? &*input.verdict->isolation : nullptr;
}

std::vector<LevelRow> level_rows(const Isolation& isolation) {
  std::vector<LevelRow> rows;
  for (const Level& level : levels()) {
    const LevelProof* proof = isolation.proof_of(level);
    const bool is_broken = proof != nullptr && proof->refutation;
    rows.push_back({&level,
                    proof == nullptr ? "undecided"
                    : is_broken      ? "broken"
                                     : "holds",
                    is_broken ? proof->refutation->anomaly : ""});
  }
  return rows;
}

std::string levels_text(const Isolation& isolation, std::string_view state) {
  std::vector<LevelRow> rows = level_rows(isolation);
  std::erase_if(rows, [&](const LevelRow& row) { return row.state != state; });
  std::vector<std::string> named;
  for (const LevelRow& row : rows) {
    const bool follows = std::ranges::any_of(rows, [&](const LevelRow& other) {
      const bool is_stronger = implies(*other.level, *row.level), is_weaker = implies(*row.level, *other.level);
      return is_stronger && is_weaker ? other.level < row.level : state == "holds" ? is_stronger : is_weaker;
    });
    if (!follows) named.push_back(std::string(row.level->name) + (row.anomaly.empty() ? "" : " (" + row.anomaly + ")"));
  }
  return join(named, ", ");
}

std::string steps_text(const Value& steps, std::size_t difference, const LongTexts& keys) {
  if (!steps.is_list()) return show(steps);
  std::vector<std::string> texts;
  for (const Value& step : steps.as_list()) {
    if (!step.is_list() || step.as_list().size() != 3) return show(steps);
    const Value& value = step.as_list()[2];
    const bool is_long = value.is_list() && value.as_list().size() > 3;
    const std::string shown = is_long           ? "[… " + show(value.as_list().last(2)[0], 20, difference) + " " +
                                                      show(value.as_list().back(), 20, difference) + "]"
                              : value.is_null() ? "–"
                                                : show(value, 40, difference);
    // Values are small numbers too.
    const Value& key = step.as_list()[1];
    const auto clipped = key.is_string() || key.is_keyword() ? keys.clipped(std::string(key.as_text())) : std::nullopt;
    const std::string name = clipped ? harmless(*clipped) : show_key(key, longest_key_shown);
    texts.push_back(show_key(step.as_list()[0], 10) + (key.is_integer() ? " k" : " ") + name + " " + shown);
  }
  return join(texts, ", ");
}

}  // namespace faultline::reports
