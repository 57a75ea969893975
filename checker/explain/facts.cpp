#include "facts.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "history/client_names.hpp"
#include "history/difference.hpp"
#include "models/plain.hpp"

namespace faultline {

namespace {
constexpr std::size_t clip_limit = 200;
}

std::string shown(const Value& value, std::size_t difference) {
  return around_difference(value, difference, clip_limit).value_or(clip(value.to_string(), clip_limit));
}

std::string bare(const Value& value) {
  return value.is_string() || value.is_keyword() ? clip(escape_controls(value.as_text()), clip_limit) : shown(value);
}

std::string phrase(const Call& call, std::size_t difference) {
  std::string text = clip(escape_controls(call.f), clip_limit);
  if (call.f == "cas" && call.input.is_pair()) {
    return fmt::format("{} {}→{}", text, shown(call.input.as_list()[0], difference),
                       shown(call.input.as_list()[1], difference));
  }
  const bool asks = call.f == "read" || call.f == "get" || call.input.is_null();
  return asks ? text : fmt::format("{} {}", text, shown(call.input, difference));
}

std::string phrase_of(const History& history, EventIndex invoked, const Call& call, std::size_t difference) {
  const std::string& f = history.functions()[history.function(invoked)];
  const Value& asked = history.value(invoked);
  const bool only_answered = asked.is_null() && call.result_known && call.input == call.output;
  if (f == call.f && !only_answered && !is_timed(call)) return phrase(call, difference);
  return phrase({.f = f, .input = asked, .output = {}, .result_known = false}, difference);
}

std::string place(const History& history, EventIndex event) {
  const std::uint32_t line = history.line(event);
  return line != 0 ? fmt::format("line {}", line) : fmt::format("event {}", event);
}

std::string client(const History& history, EventIndex event) {
  const std::string text = client_text(history, event);
  return text.starts_with("client") ? text : "client " + text;
}

std::string capital(std::string text) {
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - 'a' + 'A');
  return text;
}

Facts::Facts(const History& history, const Items& items, const Core& core)
    : history_(history),
      difference_(first_difference(history, core.operations)),
      since_(core.since),
      was_right_before_(core.was_right_before),
      stop_(core.stop) {
  FL_ASSERT(!items.empty());
  const std::uint32_t key = history.key_id(history.invoked(items.front().operation));
  key_ = history.keys()[key];
  std::vector<OperationIndex> sorted = core.operations;
  std::sort(sorted.begin(), sorted.end());
  facts_.reserve(items.size());
  for (const Item& item : items) {
    const bool kept = item.completed != none && std::binary_search(sorted.begin(), sorted.end(), item.operation);
    facts_.push_back({.operation = item.operation,
                      .process = history.process(item.invoked),
                      .outcome = history.outcome(item.operation),
                      .invoked = item.invoked,
                      .returned = item.completed,
                      .call = item.call,
                      .kept = kept,
                      .is_context = std::ranges::binary_search(core.context, item.operation)});
  }
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const EventIndex invoked = history.invoked(o);
    if (history.key_id(invoked) != key || history.outcome(o) != Outcome::fail) continue;
    const bool item = std::binary_search(items.begin(), items.end(), Item{.invoked = invoked, .call = {}},
                                         [](const Item& a, const Item& b) { return a.invoked < b.invoked; });
    if (item) continue;  // a failed cas that counts as an observation
    facts_.push_back({.operation = o,
                      .process = history.process(invoked),
                      .outcome = Outcome::fail,
                      .invoked = invoked,
                      .call = {.f = history.functions()[history.function(invoked)],
                               .input = history.value(invoked),
                               .output = {},
                               .result_known = false}});
  }
  std::inplace_merge(facts_.begin(), facts_.begin() + std::ssize(items), facts_.end(),
                     [](const Fact& a, const Fact& b) { return a.invoked < b.invoked; });
}

const std::vector<Fact>& Facts::all() const {
  constexpr std::size_t least_free_passes = 400, free_visits = 1'000'000;
  if (++passes_ > least_free_passes + free_visits / facts_.size() && stop_ && stop_()) throw OutOfTime();
  return facts_;
}

const Fact& Facts::of(OperationIndex operation) const {
  return *std::ranges::lower_bound(facts_, history_.invoked(operation), {}, &Fact::invoked);
}

const Fact* Facts::since() const { return since_ == none ? nullptr : &of(since_); }

std::vector<const Fact*> Facts::core() const {
  std::vector<const Fact*> core;
  for (const Fact& fact : facts_) {
    if (fact.kept) core.push_back(&fact);
  }
  std::sort(core.begin(), core.end(), [](const Fact* a, const Fact* b) { return a->returned < b->returned; });
  return core;
}

std::string Facts::text(const Value& value) const { return shown(value, difference_); }

std::string Facts::key_is(const Value& value) const {
  return key_.is_null() ? text(value) : fmt::format("{} = {}", bare(key_), text(value));
}

std::string Facts::key_name(std::string_view otherwise) const {
  return key_.is_null() ? std::string(otherwise) : bare(key_);
}

std::optional<std::string> Facts::node(const Fact& fact) const {
  const Value& node = history_.operation_extra(fact.operation, "node");
  return node.is_null() ? std::nullopt : std::optional(bare(node));
}

std::string Facts::from_node(const Fact& fact) const {
  const auto name = node(fact);
  return name ? " from " + *name : "";
}

std::optional<Duration> Facts::duration(EventIndex earlier, EventIndex later) const {
  const Instant from = history_.time(earlier), to = history_.time(later);
  // Clocks of several recorders may disagree; order never does.
  if (from == no_time || to == no_time || to <= from) return std::nullopt;
  return to - from;
}

std::string Facts::apart(EventIndex earlier, EventIndex later, std::string_view word) const {
  const auto known = duration(earlier, later);
  return known ? fmt::format("{} {}", to_text(*known), word) : std::string(word);
}

std::string Facts::who(const Fact& fact) const { return client(history_, fact.invoked); }

std::string Facts::where(const Fact& fact) const {
  const EventIndex completed = history_.completed(fact.operation);
  return place(history_, completed != none ? completed : fact.invoked);
}

std::string Facts::act(const Fact& fact) const {
  return fmt::format("{} by {} ({})", phrase_of(history_, fact.invoked, fact.call, difference_), who(fact),
                     where(fact));
}

std::string Facts::saw(const Fact& read) const {
  return fmt::format("{} read {}{} ({})", who(read), key_is(read.call.output), from_node(read), where(read));
}

std::string Facts::had_failed(const Fact& fact) const {
  const Value& error = history_.operation_extra(fact.operation, "error");
  return fmt::format("{} had failed{}", act(fact), error.is_null() ? "" : fmt::format(" ({})", shown(error)));
}

std::string Facts::had_completed_before(const Fact& fact, const Fact& other) const {
  return fmt::format("{} had completed {}", act(fact), apart(fact.returned, other.invoked, "before"));
}

}  // namespace faultline
