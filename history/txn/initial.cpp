// The part of StepReader that knows the initial values of keys.
#include <fmt/format.h>

#include <map>

#include <faultline/text.hpp>

#include "steps.hpp"
#include "value_parts.hpp"

namespace faultline::txn {
namespace {

// JSON has only strings as keys of a map, so 1, "1" and :1 name the same key.
std::string key_name(const Value& key) { return bare_text(key); }

struct KeyUse {
  bool is_list = false, is_register = false;
  OperationIndex first = none;
};

std::map<Token, KeyUse> key_uses(const StepReader& reader) {
  std::map<Token, KeyUse> uses;
  for (OperationIndex o = 0; o < reader.history().operation_count(); ++o) {
    for (const Step& step : steps_in(reader.steps(o))) {
      if (step.kind == Step::read && !reader.is_ok(o)) continue;
      KeyUse& use = uses.try_emplace(step.key, KeyUse{.first = o}).first->second;
      const bool is_list = step.kind == Step::append || step.form == Step::list;
      use.is_list |= is_list;
      use.is_register |= !is_list && step.form == Step::one;
    }
  }
  return uses;
}

}  // namespace

Result<void> StepReader::apply_initial(const Value& initial) {
  if (initial.is_null()) return {};
  std::map<std::string, Value> by_name;
  for (const auto& [key, value] : entries_in(initial)) by_name[key_name(key)] = value;
  std::unordered_map<Token, Initial> initials;
  for (const auto& [key, use] : key_uses(*this)) {
    const Value value = initial.is_map() ? by_name[key_name(value_of(key))] : initial;
    const bool fits = value.is_list() ? !use.is_register : !use.is_list;
    if (!value.is_null() && !fits && initial.is_map()) {
      return error_at(
          use.first,
          fmt::format("the key {} is used as a {}, but --initial gives it {}", clip(value_of(key).to_string(), 60),
                      use.is_list ? "list" : "register", clip(value.to_string(), 60)),
          "give a list for a key that is appended to, and a single value for one that is written");
    }
    if (value.is_null() || !fits || (value.is_list() && value.as_list().empty())) continue;
    Initial& its = initials[key] = {value, token_of(value)};
    for (const Value& element : items_in(value)) put_number(its.elements, token_of(element));
  }
  if (initials.empty()) return {};
  std::vector<std::string_view> recorded;
  for (OperationIndex o = 0; o < events_.size(); ++o) recorded.push_back(steps(o));
  initials_ = std::move(initials);
  missing_ = token_of(Value());
  std::string rewritten;
  own_ends_.assign(1, 0);
  for (OperationIndex o = 0; o < events_.size(); ++o) {
    for (const Step& step : steps_in(recorded[o])) put_step(rewritten, is_ok(o) ? relative_to_initial(step) : step);
    own_ends_.push_back(rewritten.size());
  }
  own_ = std::move(rewritten);
  return {};
}

Step StepReader::relative_to_initial(Step step) const {
  const auto found = initials_.find(step.key);
  if (step.kind != Step::read || step.form == Step::one || found == initials_.end()) return step;
  const Initial& initial = found->second;
  if (step.form == Step::nothing || !step.elements.starts_with(initial.elements))
    return {.form = Step::one, .key = step.key, .value = missing_};
  step.elements.remove_prefix(initial.elements.size());
  step.count -= static_cast<std::uint32_t>(initial.value.as_list().size());
  return step;
}

bool StepReader::is_initial(const Step& read) const {
  const auto found = initials_.find(read.key);
  return read.form == Step::one && found != initials_.end() && found->second.token == read.value;
}

Value StepReader::initial_of(Token key) const {
  const auto found = initials_.find(key);
  return found == initials_.end() ? Value() : found->second.value;
}

std::vector<Token> StepReader::recorded_elements(const Step& read) const {
  const auto found = initials_.find(read.key);
  return elements_in((found == initials_.end() ? "" : found->second.elements) + std::string(read.elements));
}

Value StepReader::value_of(std::string_view steps) const {
  if (initials_.empty()) return unpacked(steps, others_);
  std::string recorded;
  for (Step step : steps_in(steps)) {
    std::string elements;
    if (step.form == Step::list) {
      for (const Token element : recorded_elements(step)) put_number(elements, element);
    }
    step.elements = elements;
    put_step(recorded, step);
  }
  return unpacked(recorded, others_);
}

}  // namespace faultline::txn
