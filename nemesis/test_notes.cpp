#include "test_notes.hpp"

#include <algorithm>
#include <array>

#include "history/notes/stored_fields.hpp"

namespace faultline::composed {
namespace {

constexpr std::array<std::string_view, 3> reach_words{"reached", "missed", "inapplicable"};
constexpr std::array<std::string_view, 3> phase_words{"preparation", "decisive", "restart"};

}  // namespace

TestResult test_result_in(const Value& fields) {
  TestResult result{.detail = stored_fields::as_string(fields.get("detail")),
                    .is_refused = fields.get("refused") == Value(true),
                    .has_lease = fields.get("lease") == Value(true),
                    .seems_broken = fields.get("seems_broken") == Value(true)};
  const auto* const word = std::ranges::find(reach_words, stored_fields::as_string(fields.get("reach")));
  if (word != reach_words.end()) result.reach = static_cast<TestResult::Reach>(word - reach_words.begin());
  return result;
}

std::optional<StepChange> step_change_in(const Value& fields) {
  const std::string id = stored_fields::as_string(fields.get("change"));
  const auto* const words = std::ranges::find(step_change_words, id, &StepChangeWords::id);
  if (words == step_change_words.end()) return std::nullopt;
  return StepChange{static_cast<StepChange::Kind>(words - step_change_words.begin()),
                    stored_fields::strings_in<std::vector<std::string>>(fields.get("nodes")),
                    static_cast<std::int64_t>(stored_fields::as_count(fields.get("number")))};
}

TestPhase test_phase_in(const Value& fields) {
  const auto* const word = std::ranges::find(phase_words, stored_fields::as_string(fields.get("name")));
  return word == phase_words.end() ? TestPhase::preparation : static_cast<TestPhase>(word - phase_words.begin());
}

Event note_of(const char* f, Value fields) {
  return {.type = EventType::info, .process = nemesis_process, .f = f, .value = std::move(fields)};
}

Event strike_note(const StrikeRecord& strike) {
  return note_of("strike", Value::map({{"name", strike.situation},
                                       {"calls", stored_fields::count_value(strike.calls)},
                                       {"hit", strike.has_hit}}));
}

Event walk_step_note(std::size_t number, bool was_missed) {
  return note_of("walk-step", Value::map({{"number", stored_fields::count_value(number)}, {"missed", was_missed}}));
}

Event test_step_note(const std::string& text, const StepChange& change) {
  return note_of("test-step", Value::map({{"text", text},
                                          {"change", step_change_words.at(static_cast<std::size_t>(change.kind)).id},
                                          {"nodes", stored_fields::list_of_strings(change.nodes)},
                                          {"number", change.number}}));
}

Event test_phase_note(TestPhase phase) {
  return note_of("test-phase", Value::map({{"name", phase_words.at(static_cast<std::size_t>(phase))}}));
}

Event test_result_note(const TestResult& result) {
  const std::string reach(reach_words.at(static_cast<std::size_t>(result.reach)));
  std::vector<Value::Entry> fields{{"reach", reach}, {"detail", result.detail}};
  if (result.is_refused) fields.emplace_back("refused", true);
  if (result.has_lease) fields.emplace_back("lease", true);
  if (result.seems_broken) fields.emplace_back("seems_broken", true);
  return note_of("test-result", Value::map(std::move(fields)));
}

}  // namespace faultline::composed
