#include "steps.hpp"

#include <fmt/format.h>

#include <memory>

#include <faultline/text.hpp>

#include "completion.hpp"

namespace faultline {

void detail::PackedValues::add(EventIndex event, std::string_view bytes) {
  constexpr std::size_t chunk = std::size_t{1} << chunk_bits;
  if (chunks_.empty() || chunks_.back().size() + 2 + bytes.size() >= chunk) chunks_.emplace_back().reserve(chunk - 1);
  std::string& last = chunks_.back();
  while (places_.size() < event) places_.push_back(none);
  places_.push_back(static_cast<std::uint32_t>((chunks_.size() - 1) << chunk_bits | last.size()));
  last += static_cast<char>(bytes.size());
  last += static_cast<char>(bytes.size() >> 8);
  last += bytes;
  while (unpacked_.size() <= event / block) unpacked_.emplace_back();
  unpacked_.back().forget();
}

const Value& detail::PackedValues::value(EventIndex event) const {
  std::atomic<Value*>& kept = unpacked_[event / block].values;
  Value* values = kept.load();
  if (values == nullptr) {
    auto made = std::make_unique<Value[]>(block);
    for (EventIndex i = event / block * block, n = 0; n < block; ++i, ++n) {
      if (has(i)) made[n] = txn::unpacked(bytes(i));
    }
    if (kept.compare_exchange_strong(values, made.get())) values = made.release();
  }
  return values[event % block];
}

namespace txn {

namespace {

Value meaning_of(Token token, std::span<const Value> others) {
  return token % 2 == 0 ? Value(static_cast<std::int64_t>(token / 2)) : others[token / 2];
}

}  // namespace

std::vector<Step> steps_in(std::string_view bytes) {
  std::vector<Step> steps;
  while (!bytes.empty()) steps.push_back(take_step(bytes));
  return steps;
}

std::vector<Token> elements_in(std::string_view bytes) {
  std::vector<Token> elements;
  while (!bytes.empty()) elements.push_back(take_number(bytes));
  return elements;
}

void put_step(std::string& out, const Step& step) {
  out += static_cast<char>(step.kind + 4 * step.form);
  put_number(out, step.key);
  if (step.form == Step::one) put_number(out, step.value);
  if (step.form != Step::list) return;
  put_number(out, step.count);
  put_number(out, step.elements.size());
  out += step.elements;
}

Value unpacked(std::string_view bytes, std::span<const Value> others) {
  static const std::array<Value, 3> words{"r", "w", "append"};
  std::vector<Value> steps;
  for (const Step& step : steps_in(bytes)) {
    std::vector<Value> elements;
    for (const Token element : elements_in(step.elements)) elements.push_back(meaning_of(element, others));
    const Value value = step.form == Step::list  ? Value::list(std::move(elements))
                        : step.form == Step::one ? meaning_of(step.value, others)
                                                 : Value();
    steps.push_back(Value::list({words[step.kind], meaning_of(step.key, others), value}));
  }
  return Value::list(std::move(steps));
}

Value StepReader::value_of(Token token) const { return meaning_of(token, others_); }

std::optional<Token> StepReader::find(const Value& value) const {
  if (value.is_integer() && value.as_integer() >= 0) return 2 * static_cast<Token>(value.as_integer());
  const auto found = tokens_.find(value);
  return found == tokens_.end() ? std::nullopt : std::optional(found->second);
}

Token StepReader::token_of(const Value& value) {
  if (const auto known = find(value)) return *known;
  others_.push_back(value);
  return tokens_[value] = 2 * others_.size() - 1;
}

std::string StepReader::place(OperationIndex o) const {
  const std::uint32_t line = history_->line(events_[o]);
  return line != 0 ? fmt::format("line {}", line) : fmt::format("event {}", events_[o]);
}

Error StepReader::error_at(OperationIndex o, std::string problem, std::string remedy) const {
  const std::uint32_t line = history_->line(events_[o]);
  return line != 0 ? Error::at_line(line, std::move(problem), std::move(remedy))
                   : Error::bad_input(place(o) + ": " + problem, std::move(remedy));
}

// `object`: the key of the whole operation; transactions on different ones have nothing in common.
std::string StepReader::add_step(const Value& written, const Value& object) {
  const auto parts = written.is_list() ? written.as_list() : std::span<const Value>();
  const auto found = [&] { return clip(written.to_string(), 80); };
  if (parts.size() < 2 || parts.size() > 3) return "expected a step [kind, key, value], found " + found();
  const std::string_view word = parts[0].is_string() || parts[0].is_keyword() ? parts[0].as_text() : "";
  const Value value = parts.size() == 3 ? parts[2] : Value();
  Step step{.kind = word == "append"                 ? Step::append
                    : word == "w" || word == "write" ? Step::write
                                                     : Step::read,
            .key = token_of(object.is_null() ? parts[1] : Value::list({object, parts[1]}))};
  if (step.kind == Step::read && word != "r" && word != "read")
    return "expected a step of the kind r, w or append, found " + found();
  if (step.kind != Step::read && (value.is_null() || (step.kind == Step::write && value.is_list())))
    return "expected a value that identifies this write and is not a list, found " + found();
  std::string elements;
  if (step.kind == Step::read && value.is_list()) {
    for (const Value& element : value.as_list()) put_number(elements, token_of(element));
    step.form = Step::list;
    step.count = static_cast<std::uint32_t>(value.as_list().size());
    step.elements = elements;
  } else if (!value.is_null()) {
    step.form = Step::one;
    step.value = token_of(value);
  }
  put_step(own_, step);
  return {};
}

// Jepsen's test for write skew (jepsen.tests.adya): `insert [key [a b]]` finds neither of two rows, and adds the one whose id it has.
void StepReader::add_insert(const Value& key, const Value& ids) {
  const std::array rows{token_of(Value::list({key, "a"})), token_of(Value::list({key, "b"}))};
  for (const Token row : rows) put_step(own_, {.key = row});
  const std::size_t side = ids.as_list()[0].is_null() ? 1 : 0;
  put_step(own_, {.kind = Step::write, .form = Step::one, .key = rows[side], .value = token_of(ids.as_list()[side])});
}

std::string StepReader::add(OperationIndex o) {
  const Value& asked = history_->value(history_->invoked(o));
  const Value& answer = history_->value(events_[o]);
  const Value& object = history_->key(events_[o]);
  if (history_->functions()[history_->function(events_[o])] == "insert" && asked.is_pair()) {
    asked.as_list()[1].is_pair() ? add_insert(asked.as_list()[0], asked.as_list()[1]) : add_insert(object, asked);
    return {};
  }
  const Value& steps = answer.is_list() ? answer : asked;
  if (!steps.is_list()) return "expected a list of steps, found " + clip(steps.to_string(), 80);
  for (const Value& step : steps.as_list()) {
    const std::size_t begin = own_.size();
    if (std::string problem = add_step(step, object); !problem.empty()) return problem;
    if (!answer.is_list() && own_[begin] % 4 == Step::read)
      return "the transaction reads, and its completion does not say what";
  }
  return {};
}

Result<StepReader> StepReader::of(const History& history, const Value& initial) {
  StepReader reader;
  reader.history_ = &history;
  reader.events_.reserve(history.operation_count());
  reader.outcomes_.reserve(history.operation_count());
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    reader.outcomes_.push_back(history.outcome(o));
    const auto [event, dropped] = compare_with_invocation(history, o);
    reader.events_.push_back(event);
    if (!dropped.is_null()) {
      return reader.error_at(
          o, fmt::format("the completion lacks the step {} of its invocation", clip(dropped.to_string(), 80)),
          "a completion must repeat every write of its invocation, in the same order for each key");
    }
    if (!history.packed(event).empty()) continue;
    reader.own_ends_.resize(o + 1, reader.own_.size());
    if (const std::string problem = reader.add(o); !problem.empty())
      return reader.error_at(o, problem,
                             R"(a transaction is a list like [["r", "x", null], ["append", "y", 1], ["w", "z", 2]])");
    reader.own_ends_.push_back(reader.own_.size());
  }
  if (auto applied = reader.apply_initial(initial); !applied) return applied.error();
  return reader;
}

}  // namespace txn

}  // namespace faultline
