#include "prepare.hpp"

#include "models/plain.hpp"

#include <faultline/assert.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <set>

#include "cumulative/cumulative.hpp"
#include "history/read/mapping/inferences.hpp"
#include "input_error.hpp"
#include "models/concrete.hpp"
#include "models/words.hpp"

namespace faultline {

namespace {

constexpr OperationIndex polls_every = 1024;

// The version a result names, under the name of the formats or etcd's own.
std::int64_t version_in(const Value& extra) {
  if (extra.is_null()) return unversioned;
  for (const std::string_view name : {"version", "mod_revision"}) {
    if (const Value& version = extra.get(name); version.is_integer()) return version.as_integer();
  }
  return unversioned;
}

bool is_full(const Value& answer) {
  const bool word = answer.is_string() || answer.is_keyword();
  return answer == Value(false) || (word && answer.as_text() == "full");
}

// A time to live: seconds, or a text with a unit.
Result<Duration> lifetime_in(const Value& ttl) {
  constexpr double longest = 1e9;  // seconds
  const double seconds = ttl.is_integer() ? static_cast<double>(ttl.as_integer()) : ttl.is_real() ? ttl.as_real() : -1;
  if (seconds >= 0 && seconds <= longest) return Duration(static_cast<std::int64_t>(seconds * 1e9));
  if (ttl.is_string()) return parse_duration(ttl.as_text());
  return Error::bad_input("");
}

bool says_done(const Value& answer) {
  const bool word = answer.is_string() || answer.is_keyword();
  return answer == Value(true) || (word && (answer.as_text() == "OK" || answer.as_text() == "ok"));
}

// It returns what several keys hold.
bool by_keys(const FunctionSpec& spec) { return spec.output == Shape::transaction || spec.output == Shape::snapshot; }

bool adds_a_write(const Value& asked, const Value& answered) {
  const auto before = micro_operations(asked, false), after = micro_operations(answered, false);
  if (!before || !after) return false;
  std::set<std::pair<std::string, Value>> written;
  for (const MicroOperation& step : *before) {
    if (step.writes) written.emplace(step.key, step.value);
  }
  return std::ranges::any_of(
      *after, [&](const MicroOperation& step) { return step.writes && !written.contains({step.key, step.value}); });
}

std::string_view what_to_record(const FunctionSpec& spec) {
  if (spec.f == "acquire") return "record it as fail, or as try_acquire, whose false is checked";
  if (spec.answer == Answer::room)
    return "record it as fail, or pass --capacity N if that answer means that the queue was full";
  if (spec.answer == Answer::replaced)
    return "record it as fail, or pass --returns previous if that is the value that was replaced";
  return "if it was refused, record it as fail";
}

std::string many(std::size_t count, std::string_view f) {
  const std::string_view ending = count == 1 || f.ends_with('s') ? "" : f.ends_with('h') ? "es" : "s";
  return fmt::format("{} {}{} {}", count, escape_controls(f), ending, count == 1 ? "was" : "were");
}

const Value& null_value() {
  static const Value null;
  return null;
}

}  // namespace

Result<Preparation> Preparation::make(const History& history, const ModelRules& rules, const CheckOptions& options,
                                      const Budget& budget) {
  if (lacks_invocations(history)) {
    return Error::bad_input("linearizability depends on real time, but the transactions have no invocations",
                            "record each transaction twice: as invoke before it is sent, and when it ends");
  }
  Preparation made(history, rules, options);
  if (auto known = made.look_for_lifetimes(); !known) return known.error();
  if (history.operation_count() * sizeof(OperationIndex) > budget.memory_limit) {
    made.unfinished_ = stopped_by_memory;
    return made;
  }
  if (rules.model == Set::name) made.set_answers_ = SetAnswers(history);
  if (rules.model == Kv::name) made.deleted_ = deleted_text(history);
  made.fetches_ = rules.model == counter_with_total_model && options.returns == Returns::previous;
  made.sort_by_key(budget);
  if (auto judged = made.judge_all(budget); !judged) return judged.error();
  if (!made.unfinished_.empty()) made.ends_.clear();
  const auto tell = [&](std::size_t count, std::string_view what) {
    if (count > 0) made.ignored_.push_back(fmt::format("{} {}", count, what));
  };
  tell(made.failed_, "failed operations (certainly no effect)");
  tell(made.dropped_open_, "read-only operations that never returned");
  tell(made.dropped_nil_, "reads of nil, which match anything");
  made.tell_answers();
  return made;
}

void Preparation::sort_by_key(const Budget& budget) {
  const auto count = static_cast<OperationIndex>(history_->operation_count());
  by_key_.resize(count);
  if (history_->keys().size() == 1 && count > 0) {  // about one object
    ends_.push_back(count);
    return std::iota(by_key_.begin(), by_key_.end(), 0);
  }
  const auto stopped = [&](OperationIndex o) {
    if (o % polls_every == 0 && budget.stopped()) unfinished_ = budget.why_stopped();
    return !unfinished_.empty();
  };
  std::vector<std::uint32_t> number(history_->keys().size(), none);  // by key id: of the key, by first appearance
  ends_.reserve(number.size());
  for (OperationIndex o = 0; o < count && !stopped(o); ++o) {
    std::uint32_t& key = number[history_->operation_key_id(o)];
    if (key == none) {
      key = static_cast<std::uint32_t>(ends_.size());
      ends_.push_back(0);
    }
    ++ends_[key];
  }
  std::exclusive_scan(ends_.begin(), ends_.end(), ends_.begin(), OperationIndex{0});
  for (OperationIndex o = 0; o < count && !stopped(o); ++o) {  // each end moves from where its key begins
    by_key_[ends_[number[history_->operation_key_id(o)]]++] = o;
  }
}

Result<void> Preparation::judge_all(const Budget& budget) {
  specs_.resize(history_->functions().size());
  answers_.resize(history_->functions().size());
  for (OperationIndex o = 0; o < history_->operation_count() && unfinished_.empty(); ++o) {
    if (o % polls_every == 0 && budget.stopped()) unfinished_ = budget.why_stopped();
    const FunctionId id = history_->operation_function(o);
    if (!specs_[id]) {
      if (auto known = learn(id, history_->invoked(o)); !known) return known.error();
    }
    if (auto judged = judge(o, *specs_[id]); !judged) return judged;
  }
  return {};
}

// The function's rules; an error if the model does not know it.
Result<void> Preparation::learn(FunctionId id, EventIndex invoked) {
  const std::string& f = history_->functions()[id];
  const FunctionSpec* found = find_function(rules_->functions, f);
  if (found == nullptr) {
    const Error unknown = unknown_function(rules_->model, f, {});
    return input_error(*history_, invoked, unknown.message, unknown.remedy);
  }
  specs_[id] = *found;
  return {};
}

Result<void> Preparation::judge(OperationIndex o, const FunctionSpec& spec) {
  if (!spec.returns && history_->outcome(o) == Outcome::ok) {
    if (auto heard = hear(o, spec); !heard) return heard;
  }
  // Most operations of most models: nothing about their values could be wrong.
  const bool any_shape = (spec.argument == Argument::nothing || spec.input == Shape::anything) &&
                         (!spec.returns || spec.output == Shape::anything) && options_->nil_read == NilRead::value;
  if (any_shape && history_->outcome(o) == Outcome::ok) return {};
  const Meaning meaning = meaning_of(o, spec);
  if (meaning.open) ++open_;
  if (meaning.dropped) {
    ++failed_;
    return {};
  }
  if (auto shaped = check_shape(o, meaning, spec); !shaped) return shaped;
  if (meaning.open) {
    dropped_open_ += observes(o, meaning, spec) ? 1 : 0;
  } else {
    dropped_nil_ += matches_anything(meaning, spec) ? 1 : 0;
  }
  return {};
}

Preparation::Meaning Preparation::meaning_of(OperationIndex o, const FunctionSpec& spec) const {
  const EventIndex invoked = history_->invoked(o);
  const EventIndex completed = history_->completed(o);
  const Outcome outcome = history_->outcome(o);
  Meaning meaning{.open = outcome == Outcome::info || outcome == Outcome::open, .failed = outcome == Outcome::fail};
  if (meaning.failed && !observes_failure(invoked, completed)) {
    meaning.dropped = true;
    return meaning;
  }
  const Value& asked = history_->value(invoked);
  const Value& answer = outcome == Outcome::ok ? history_->value(completed) : asked;
  const bool only_asked = spec.argument == Argument::asked || judges_answer(spec);
  if (spec.argument != Argument::nothing) meaning.input = asked.is_null() && !only_asked ? &answer : &asked;
  if (spec.returns && outcome == Outcome::ok) meaning.output = &answer;
  if (meaning.output != nullptr && answer.is_null() && options_->nil_read == NilRead::value)
    meaning.output = &models::result_if_missing(spec);
  return meaning;
}

// A failed cas proves "value != expected" only if the object said so, or if the user vouches for it.
bool Preparation::observes_failure(EventIndex invoked, EventIndex completed) const {
  const std::string& f = history_->functions()[history_->function(invoked)];
  if (f != "cas" && f != "cad") return false;
  return options_->failed_cas == FailedCas::observe || is_failed_precondition(history_->extra(completed).get("error"));
}

bool Preparation::matches_anything(const Meaning& meaning, const FunctionSpec& spec) const {
  const bool nil = meaning.output == nullptr || meaning.output->is_null();
  return spec.reads && !meaning.open && nil && options_->nil_read == NilRead::unknown;
}

// Whether an open operation could only have observed; nobody saw what.
bool Preparation::observes(OperationIndex o, const Meaning& meaning, const FunctionSpec& spec) const {
  return rules_->observer ? rules_->observer(call_of(o, meaning, spec)) : spec.reads;
}

Result<void> Preparation::check_shape(OperationIndex o, const Meaning& meaning, const FunctionSpec& spec) const {
  const Value& input = meaning.input == nullptr ? null_value() : *meaning.input;
  const Value& output = meaning.output == nullptr ? null_value() : *meaning.output;
  const std::string& f = history_->functions()[history_->operation_function(o)];
  if (spec.argument != Argument::nothing && !fits(spec.input, input)) {
    return input_error(
        *history_, history_->invoked(o),
        fmt::format("{} wants {}, found {}", escape_controls(f), to_string(spec.input), clip(input.to_string(), 120)));
  }
  if (spec.output == Shape::transaction && history_->outcome(o) == Outcome::info &&
      adds_a_write(input, history_->value(history_->completed(o)))) {
    return input_error(*history_, history_->completed(o), "the completion lists a write that its invocation lacks",
                       "list every write of a transaction in its invocation");
  }
  if (!spec.returns || meaning.open || meaning.failed) return {};
  if (fits(spec.output, output)) {
    const Value& asked = history_->value(history_->invoked(o));
    if (spec.output != Shape::transaction || asked.is_null() || answers_transaction(asked, output)) return {};
    return input_error(*history_, history_->completed(o),
                       fmt::format("{} must repeat {} and differ only in what was read, found {}", escape_controls(f),
                                   clip(asked.to_string(), 120), clip(output.to_string(), 120)));
  }
  if (matches_anything(meaning, spec)) return {};
  const bool denied = output == Value(false) && !spec.reads;
  return input_error(
      *history_, history_->completed(o),
      fmt::format("{} returns {}, found {}", escape_controls(f), to_string(spec.output), clip(output.to_string(), 120)),
      denied                           ? std::string(what_to_record(spec))
      : spec.reads && output.is_null() ? "if nil stands for a value that is not known, pass --nil-read unknown"
                                       : "");
}

// --- answers -----------------------------------------------------------------------------------------------

// The completion's value is the one that was replaced.
bool Preparation::judges_answer(const FunctionSpec& spec) const {
  return options_->returns == Returns::previous && spec.answer == Answer::replaced && spec.input != Shape::pair;
}

bool Preparation::tells_presence(const FunctionSpec& spec, const Value& answer) const {
  return spec.sense == Sense::deletes && answer.is_boolean() && options_->returns != Returns::previous;
}

// What an ok completion says of a function that returns nothing: a repetition, the argument that the invocation had not, or
// an answer, which is judged, refused or counted.
Result<void> Preparation::hear(OperationIndex o, const FunctionSpec& spec) {
  const Value& answer = history_->value(history_->completed(o));
  if (answer.is_null()) return {};
  const Value& asked = history_->value(history_->invoked(o));
  has_answered_deletes_ |= tells_presence(spec, answer);
  if (answer == asked || judges_answer(spec) || tells_presence(spec, answer)) return {};
  // Where false is a refusal, true says no more than ok does.
  if (answer == Value(true) && (spec.answer == Answer::room || spec.f == "cas" || spec.f == "cad")) return {};
  if (!set_answers_.of(o).is_null()) return {};
  if (asked.is_null() && (spec.argument == Argument::invoked || spec.argument == Argument::restated)) return {};
  if (options_->returns == Returns::previous && spec.f == "cas" && !says_done(answer)) return hear_replaced(o);
  const bool full = spec.answer == Answer::room && is_full(answer);
  if (full && options_->capacity) return {};
  if (full || (answer == Value(false) && spec.answer != Answer::presence)) {
    return input_error(*history_, history_->completed(o),
                       fmt::format("{} was recorded as ok, but answered {}: it was not done", escape_controls(spec.f),
                                   answer.to_string()),
                       std::string(what_to_record(spec)));
  }
  Answers& answers = answers_[history_->operation_function(o)];
  if (answers.count++ == 0) answers.first = answer;
  if (answers.other.is_null() && answer != answers.first) answers.other = answer;
  return {};
}

// A cas that succeeded replaced what it expected; one that tells another value was refused.
Result<void> Preparation::hear_replaced(OperationIndex o) const {
  const Value& answer = history_->value(history_->completed(o));
  const Value& asked = history_->value(history_->invoked(o));
  if (!asked.is_pair() || answer == asked.as_list()[0]) return {};
  return input_error(*history_, history_->completed(o),
                     fmt::format("cas {} was recorded as ok, but replaced {}", clip(asked.to_string(), 120),
                                 clip(answer.to_string(), 120)),
                     "if it was refused, record it as fail, with error precondition-failed");
}

void Preparation::tell_answers() {
  constexpr std::size_t longest = 60;
  for (FunctionId f = 0; f < answers_.size(); ++f) {
    const auto& [count, first, other] = answers_[f];
    if (count == 0) continue;
    std::string said = clip(first.to_string(), longest);
    if (!other.is_null())
      said += fmt::format(", {}{}", clip(other.to_string(), longest), count > 2 ? " and so on" : "");
    const bool values = specs_[f]->answer == Answer::replaced && !other.is_null();
    const std::string answered = fmt::format("{} answered {}", many(count, history_->functions()[f]), said);
    const std::string remedy = values ? " (--returns previous takes them for the values that were replaced)" : "";
    ignored_.push_back(fmt::format("{}: {}{}", answered, answers_not_judged, remedy));
    unchecked_.push_back(answered + remedy);
  }
}

// --- the call as a model sees it ---------------------------------------------------------------------------

Call Preparation::call_of(OperationIndex o, const Meaning& meaning, const FunctionSpec& spec) const {
  Call call{.f = history_->functions()[history_->operation_function(o)],
            .input = meaning.input == nullptr ? Value() : *meaning.input,
            .output = meaning.output == nullptr ? Value() : *meaning.output,
            .result_known = !meaning.open,
            .failed = meaning.failed};
  if (!spec.alias_of.empty()) call.f = spec.alias_of;
  if (fetches_ && !spec.reads) call.f = call.f == "dec" || call.f == "fetch_sub" ? "fetch_sub" : "fetch_add";
  if (set_answers_.exist() && !spec.returns) call.output = set_answers_.of(o);
  const bool usual = spec.sense == Sense::plain && spec.answer != Answer::room && !judges_answer(spec) &&
                     is_mortal_.empty() && !by_keys(spec);
  return usual ? call : spelled_out(std::move(call), o, spec);
}

// Other words for what the model does anyway (Sense), and what an answer adds.
Call Preparation::spelled_out(Call call, OperationIndex o, const FunctionSpec& spec) const {
  const Value& nothing = deleted_;
  const std::string_view write = rules_->model == Kv::name ? "put" : "write";
  const auto replacing = [&](const Value& from, const Value& to) {
    call.f = "cas";
    call.input = Value::list({from, to});
    call.output = {};
  };
  const bool ok = history_->outcome(o) == Outcome::ok;
  const Value answer = ok ? history_->value(history_->completed(o)) : Value();
  const bool unknown = answer.is_null() && options_->nil_read == NilRead::unknown;
  switch (spec.sense) {
    case Sense::deletes:
      call.f = write;
      call.input = nothing;
      if (tells_presence(spec, answer)) call.output = answer;
      if (call.output == Value(false)) replacing(nothing, nothing);
      break;
    case Sense::compares_deletes: replacing(call.input, nothing); break;
    case Sense::swaps:
      if (ok && !unknown) {
        replacing(answer, Value(call.input));
      } else {
        call.f = write;
      }
      break;
    case Sense::tries:
      call.failed = ok && answer == Value(false);
      if (!call.failed) call.f = "acquire";
      if (!answer.is_integer()) call.output = {};
      break;
    case Sense::plain:
      if (ok && judges_answer(spec) && !unknown) replacing(answer, Value(call.input));
      if (ok && spec.answer == Answer::room)
        call.failed = options_->capacity && is_full(answer) && answer != call.input;
      if (options_->nil_read == NilRead::unknown && by_keys(spec)) call.output = without_nil_reads(call.output);
      break;
  }
  const bool is_mortal = !is_mortal_.empty() && is_mortal_[history_->operation_key_id(o)];
  return is_mortal ? with_lifetimes(std::move(call), o) : call;
}

// --- keys that end -----------------------------------------------------------------------------------------

// A ttl needs a kv, the times of events, and operations that an end in between cannot make ambiguous.
Result<void> Preparation::look_for_lifetimes() {
  if (rules_->model != Kv::name) return {};
  const auto ttl = [&](OperationIndex o) -> const Value& { return history_->operation_extra(o, "ttl"); };
  const auto count = static_cast<OperationIndex>(history_->operation_count());
  for (OperationIndex o = 0; o < count; ++o) {
    if (ttl(o).is_null()) continue;
    is_mortal_.resize(history_->keys().size());
    is_mortal_[history_->operation_key_id(o)] = true;
  }
  if (is_mortal_.empty()) return {};
  for (OperationIndex o = 0; o < count; ++o) {
    const EventIndex invoked = history_->invoked(o), completed = history_->completed(o);
    const auto wrong = [&](std::string_view what) { return input_error(*history_, invoked, std::string(what)); };
    if (!ttl(o).is_null() && !lifetime_in(ttl(o)).ok()) {
      return wrong(
          fmt::format("expected seconds or a string such as \"500ms\" as ttl, found {}", clip(ttl(o).to_string(), 60)));
    }
    if (history_->time(invoked) == no_time || (completed != none && history_->time(completed) == no_time)) {
      return wrong("keys with a ttl are checked by the times of events, but this one has none");
    }
    if (history_->functions()[history_->operation_function(o)] == "append") {
      return wrong("append is not checked where keys have a ttl: record what was put");
    }
  }
  return {};
}

Call Preparation::with_lifetimes(Call call, OperationIndex o) const {
  Timing timing{.invoked = history_->time(history_->invoked(o))};
  if (call.result_known) timing.returned = history_->time(history_->completed(o));
  if (const Value& ttl = history_->operation_extra(o, "ttl"); !ttl.is_null()) {
    const Duration lives = lifetime_in(ttl).value();
    timing.expires = timing.invoked + lives - lives / 50;  // clocks run apart
  }
  return with_timing(std::move(call), timing);
}

std::optional<Item> Preparation::item(OperationIndex o) const {
  const FunctionSpec& spec = *specs_[history_->operation_function(o)];
  const Meaning meaning = meaning_of(o, spec);
  if (meaning.dropped || (meaning.open && observes(o, meaning, spec)) || matches_anything(meaning, spec)) return {};
  return Item{.operation = o,
              .invoked = history_->invoked(o),
              .completed = meaning.open ? none : history_->completed(o),
              .call = call_of(o, meaning, spec),
              .version = meaning.open ? unversioned : version_in(history_->extra(history_->completed(o)))};
}

Preparation::Made Preparation::items(std::size_t key, const Budget& budget) const {
  const auto operations = this->operations(key);
  Made made;
  if (operations.size() * sizeof(Item) > budget.memory_limit) {
    made.unfinished = stopped_by_memory;
    return made;
  }
  made.items.reserve(operations.size());
  for (std::size_t i = 0; i < operations.size(); ++i) {
    if (i % polls_every == 0 && budget.stopped()) return {.items = {}, .unfinished = budget.why_stopped()};
    if (auto item = this->item(operations[i])) made.items.push_back(std::move(*item));
  }
  return made;
}

bool Preparation::names_versions(std::size_t key) const {
  for (const OperationIndex o : operations(key)) {
    if (history_->outcome(o) == Outcome::ok) return version_in(history_->extra(history_->completed(o))) != unversioned;
  }
  return false;
}

Result<Prepared> prepare(const History& history, const ModelRules& rules, const CheckOptions& options) {
  const auto preparation = Preparation::make(history, rules, options);
  if (!preparation) return preparation.error();
  const Preparation& made = preparation.value();
  Prepared prepared{.keys = {}, .failed = made.failed(), .open = made.open(), .ignored = made.ignored()};
  for (std::size_t key = 0; key < made.keys(); ++key) {
    prepared.keys.push_back(
        {.key = made.key(key), .items = made.items(key), .operations = made.operations(key).size()});
  }
  return prepared;
}

ModelRules rules_of(const AnyModel& model) {
  return {.model = with_concrete(model, [](const auto& concrete) { return std::string_view(concrete.name); }),
          .functions = known_functions(model),
          .observer = [&model](const Call& call) { return observes(model, call); }};
}

}  // namespace faultline
