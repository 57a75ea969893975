#include "duties.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "digest.hpp"
#include "history/client_names.hpp"
#include "models/plain.hpp"
#include "models/words.hpp"

namespace faultline {

namespace {

// Nanoseconds; nullopt: no time to live.
std::optional<std::int64_t> lifetime(const Value& ttl) {
  constexpr double most = 1e9;
  if (ttl.is_string()) {
    const auto parsed = parse_duration(ttl.as_text());
    return parsed ? std::optional(parsed.value().count()) : std::nullopt;
  }
  if (!ttl.is_integer() && !ttl.is_real()) return std::nullopt;
  const double seconds = ttl.is_integer() ? static_cast<double>(ttl.as_integer()) : ttl.as_real();
  return seconds >= 0 && seconds <= most ? std::optional(static_cast<std::int64_t>(seconds * 1e9)) : std::nullopt;
}

}  // namespace

Duties::Duties(const History& history, const Certificate& certificate, std::span<const FunctionSpec> functions)
    : history_(history),
      certificate_(certificate),
      set_answers_(certificate.model == "set" ? SetAnswers(history) : SetAnswers()),
      deleted_(certificate.model == "kv" ? deleted_text(history) : Value()) {
  for (const std::string& f : history.functions()) specs_.push_back(find_function(functions, f));
  for (OperationIndex o = 0; certificate.model == "kv" && o < history.operation_count(); ++o) {
    mortal_ = mortal_ || !history.operation_extra(o, "ttl").is_null();
  }
}

const FunctionSpec* Duties::spec(OperationIndex operation) const {
  return specs_[history_.function(history_.invoked(operation))];
}

std::optional<std::string> Duties::objection() const {
  for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
    const FunctionSpec* known = spec(o);
    if (known == nullptr) return fmt::format("the model {} does not support the {}", certificate_.model, name(o));
    if (history_.outcome(o) == Outcome::fail && !observed_failure(o)) continue;
    if (known->argument != Argument::nothing && !fits(known->input, argument(o))) {
      return fmt::format("the {} has no argument that {} can take", name(o), certificate_.model);
    }
    if (history_.outcome(o) != Outcome::ok) continue;
    if (was_denied(o)) return fmt::format("the {} answered that it was not done", name(o));
    const bool any_result = known->reads && answer(o).is_null() && certificate_.nil_read == NilRead::unknown;
    const bool is_missing = answer(o).is_null() && !models::result_if_missing(*known).is_null();
    if (known->returns && !any_result && !is_missing && !fits(known->output, answer(o))) {
      return fmt::format("the {} has a result that {} never gives", name(o), certificate_.model);
    }
    const Value& asked = history_.value(history_.invoked(o));
    if (known->output == Shape::transaction && !asked.is_null() && !answers_transaction(asked, answer(o))) {
      return fmt::format("the {} did something other than what was requested", name(o));
    }
  }
  return mortal_ ? untimed() : std::nullopt;
}

// Of keys that end, every event must say when it was, and no operation may leave open whether they had ended.
std::optional<std::string> Duties::untimed() const {
  for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
    const EventIndex completed = history_.completed(o);
    const Value& ttl = history_.operation_extra(o, "ttl");
    const bool known = history_.time(history_.invoked(o)) != no_time &&
                       (completed == none || history_.time(completed) != no_time) &&
                       (ttl.is_null() || lifetime(ttl).has_value());
    if (!known || spec(o)->f == "append") return fmt::format("the {} cannot be checked where keys end", name(o));
  }
  return std::nullopt;
}

Duty Duties::of(OperationIndex operation) const {
  const Outcome outcome = history_.outcome(operation);
  const FunctionSpec& known = *spec(operation);
  Duty duty{.invoked = history_.invoked(operation), .call = meant(operation)};
  const bool ok = outcome == Outcome::ok;
  const bool any_result = ok && known.reads && answer(operation).is_null() && certificate_.nil_read == NilRead::unknown;
  const bool was_refused = outcome == Outcome::fail && observed_failure(operation);
  if (was_refused || (ok && !any_result)) {
    duty.obligation = Obligation::must;
    duty.returned = history_.completed(operation);
  } else if (outcome != Outcome::fail) {
    duty.obligation = Obligation::may;
    duty.call.result_known = false;
  }
  return duty;
}

const Value& Duties::answer(OperationIndex operation) const {
  static const Value nothing;
  return history_.outcome(operation) == Outcome::ok ? history_.value(history_.completed(operation)) : nothing;
}

Value Duties::argument(OperationIndex operation) const {
  const FunctionSpec& known = *spec(operation);
  if (known.argument == Argument::nothing) return {};
  const Value& asked = history_.value(history_.invoked(operation));
  const bool nil_is_meant = known.argument == Argument::asked || tells_replaced(operation);
  return asked.is_null() && !nil_is_meant ? answer(operation) : asked;
}

// Its answer is the value before. A cas says by itself what that was.
bool Duties::tells_replaced(OperationIndex operation) const {
  const FunctionSpec& known = *spec(operation);
  return certificate_.returns == Returns::previous && known.answer == Answer::replaced && known.f != "cas";
}

// Its answer is that there was no room, and not a repetition of what was asked.
bool Duties::tells_full(OperationIndex operation) const {
  const Value& said = answer(operation);
  const bool word = (said.is_string() || said.is_keyword()) && said.as_text() == "full";
  return spec(operation)->answer == Answer::room && (word || said == Value(false)) && said != argument(operation);
}

// Recorded as done, and answered otherwise.
bool Duties::was_denied(OperationIndex operation) const {
  const FunctionSpec& known = *spec(operation);
  if (known.returns || tells_replaced(operation)) return false;
  if (!set_answers_.of(operation).is_null()) return false;
  if (tells_full(operation)) return !certificate_.capacity;
  const Value& said = answer(operation);
  const Value asked =
      known.argument == Argument::nothing ? history_.value(history_.invoked(operation)) : argument(operation);
  return said == Value(false) && said != asked && known.answer != Answer::presence;
}

Call Duties::recorded(OperationIndex operation) const {
  const FunctionSpec& known = *spec(operation);
  return {.f = known.alias_of.empty() ? known.f : known.alias_of,
          .input = argument(operation),
          .output = known.returns ? answer(operation) : Value(),
          .result_known = history_.outcome(operation) == Outcome::ok || history_.outcome(operation) == Outcome::fail,
          .failed = history_.outcome(operation) == Outcome::fail};
}

// In the plain words of the model: a value that is replaced and known is a cas from it.
Call Duties::meant(OperationIndex operation) const {
  const FunctionSpec& known = *spec(operation);
  const bool ok = history_.outcome(operation) == Outcome::ok;
  const bool tells = ok && !(answer(operation).is_null() && certificate_.nil_read == NilRead::unknown);
  const bool kv = certificate_.model == "kv";
  const Value& gone = deleted_;
  const std::string_view store = kv ? "put" : "write";
  Call call = recorded(operation);
  const auto exchange = [&](const Value& before, const Value& after) {
    return Call{.f = "cas",
                .input = Value::list({before, after}),
                .output = {},
                .result_known = call.result_known,
                .failed = call.failed};
  };
  if (known.sense == Sense::deletes) {
    call = {.f = store, .input = gone, .output = {}, .result_known = call.result_known, .failed = call.failed};
    const Value& was_there = answer(operation);
    if (was_there.is_boolean() && certificate_.returns != Returns::previous) {
      call.output = was_there;
      if (!was_there.as_boolean()) call = exchange(gone, gone);
    }
  } else if (certificate_.model == "counter-with-total" && certificate_.returns == Returns::previous) {
    if (call.f == "add" || call.f == "inc") call.f = "fetch_add";
    if (call.f == "dec") call.f = "fetch_sub";
  } else if (known.sense == Sense::compares_deletes) {
    call = exchange(call.input, gone);
  } else if (known.sense == Sense::swaps || tells_replaced(operation)) {
    call.f = store;
    if (tells) call = exchange(answer(operation), call.input);
  } else if (known.sense == Sense::tries) {
    const bool held = answer(operation) == Value(false);
    call.f = held ? "try_acquire" : "acquire";
    call.failed = held;
    if (!call.output.is_integer()) call.output = {};
  } else if (set_answers_.exist() && !known.returns) {
    call.output = set_answers_.of(operation);
  } else if (known.reads && tells && call.output.is_null()) {
    call.output = models::result_if_missing(known);
  } else if (tells_full(operation)) {
    call.failed = true;
  } else if (certificate_.nil_read == NilRead::unknown &&
             (known.output == Shape::transaction || known.output == Shape::snapshot)) {
    call.output = without_nil_reads(call.output);
  }
  return mortal_ ? timed(std::move(call), operation) : call;
}

Call Duties::timed(Call call, OperationIndex operation) const {
  const Instant invoked = history_.time(history_.invoked(operation));
  const Instant returned = call.result_known ? history_.time(history_.completed(operation)) : Instant::max();
  const auto lives = lifetime(history_.operation_extra(operation, "ttl"));
  const Instant expires = lives ? invoked + Duration(*lives - *lives / 50) : Instant::max();
  return with_timing(std::move(call), {.invoked = invoked, .returned = returned, .expires = expires});
}

bool Duties::observed_failure(OperationIndex operation) const {
  if (spec(operation)->f != "cas" && spec(operation)->f != "cad") return false;
  return certificate_.failed_cas == FailedCas::observe ||
         says_precondition_failed(history_.extra(history_.completed(operation)));
}

std::string Duties::name(OperationIndex operation) const {
  const EventIndex invoked = history_.invoked(operation);
  const EventIndex completed = history_.completed(operation);
  const EventIndex shown = completed != none ? completed : invoked;
  const std::string f = clip(escape_controls(history_.functions()[history_.function(invoked)]), 40);
  const std::uint32_t line = history_.line(shown);
  return fmt::format("{} by client {} ({} {})", f, client_text(history_, invoked), line != 0 ? "line" : "event",
                     line != 0 ? line : shown);
}

Call without_result(Call call) {
  call.output = {};
  call.result_known = false;
  call.failed = false;
  return call;
}

}  // namespace faultline
