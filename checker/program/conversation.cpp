#include "conversation.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <span>

#include "check_request.hpp"

namespace faultline::program {

namespace {

// Null if the object has no such member, which is not the same as a member that is null.
const Value* member(const Value& object, std::string_view name) {
  for (const auto& [key, value] : object.as_map()) {
    if (key.is_string() && key.as_text() == name) return &value;
  }
  return nullptr;
}

// A request has its state last, so that a long state does not hide the call.
std::string excerpt(std::string_view line) {
  constexpr std::size_t longest = 400;
  return escape_controls(clip(line, longest));
}

std::optional<OperationKind> kind_named(const Value& word) {
  if (word == Value("read")) return OperationKind::read;
  if (word == Value("write")) return OperationKind::write;
  if (word == Value("update")) return OperationKind::update;
  return std::nullopt;
}

std::optional<PropertyResult::State> property_state_named(const Value& word) {
  if (word == Value("held")) return PropertyResult::State::held;
  if (word == Value("broken")) return PropertyResult::State::broken;
  if (word == Value("unknown")) return PropertyResult::State::unknown;
  return std::nullopt;
}

// The name identifies a finding, so it has to pass through every format and command line unchanged.
bool is_property_name(const Value& name) {
  constexpr std::size_t longest = 64;
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  const std::string_view text = name.is_string() ? name.as_text() : "";
  return !text.empty() && text.size() <= longest && text.find_first_not_of(allowed) == std::string_view::npos;
}

std::string request_line(std::int64_t id, const std::string& members) {
  return fmt::format(R"({{"id":{},{}}})", id, members);
}

constexpr const char* start_request = R"("ask":"start")";

}  // namespace

State state_of(const Value& value) {
  std::string json = to_json(value);
  const std::uint64_t hash = std::hash<std::string>{}(json);
  return std::make_shared<const StateText>(StateText{.json = std::move(json), .hash = hash});
}

EventIndex end_of_open_items(const Items& items) {
  EventIndex after_all = 0;
  for (const Item& item : items)
    after_all = std::max(after_all, (item.completed == none ? item.invoked : item.completed) + 1);
  return after_all;
}

Conversation::Conversation(ModelChannel& channel) : channel_(channel), declaration_(start()) {}

void Conversation::reject(const std::string& problem, std::string remedy) const {
  throw Failure{Error::environment(fmt::format("the model program does not work: {}\n  request: {}\n  answer:  {}",
                                               problem, excerpt(request_), excerpt(answer_)),
                                   std::move(remedy))};
}

void Conversation::contradict(std::string_view request) {
  throw Failure{Error::environment(
      fmt::format("the model program answered one request in two ways\n  request: {{{}}}", excerpt(request)),
      "an answer must depend only on its request: keep nothing between requests, use no clock and no other random "
      "numbers, and sort what comes from a set or a map")};
}

Value Conversation::ask(const std::string& members, std::initializer_list<std::string_view> allowed) {
  request_ = request_line(++id_, members);
  auto line = channel_.exchange(request_);
  if (!line) {
    const Error& error = line.error();
    throw Failure{Error::environment(
        fmt::format("the model program {}\n  request: {}", error.message, excerpt(request_)), error.remedy)};
  }
  answer_ = std::move(line).value();
  auto parsed = parse_json(answer_);
  if (!parsed || !parsed.value().is_map() || parsed.value().get("id") != Value(id_)) {
    reject(R"(its answer is not a JSON object with the "id" of the request)",
           "answer each request with one line; logs belong on standard error");
  }
  for (const auto& [name, value] : parsed.value().as_map()) {
    if (name.is_string() && (name.as_text() == "id" || std::ranges::count(allowed, name.as_text()) > 0)) continue;
    reject("its answer has the unknown member " + clip(name.to_string(), 60),
           fmt::format("this answer may have: {}", fmt::join(allowed, ", ")));
  }
  return std::move(parsed).value();
}

std::map<std::string, std::string, std::less<>> Conversation::read_claims(const Value& properties) const {
  constexpr std::size_t most_properties = 100;
  const char* const example = R"(name each property with its claim, as in {"no-loss":"No message is lost"})";
  if (!properties.is_map() || properties.as_map().empty() || properties.as_map().size() > most_properties)
    reject(fmt::format(R"("properties" is not an object with 1 to {} members)", most_properties), example);
  std::map<std::string, std::string, std::less<>> claims;
  for (const auto& [name, claim] : properties.as_map()) {
    if (!is_property_name(name))
      reject(clip(name.to_string(), 80) + " cannot be the name of a property",
             "use up to 64 letters, digits, '-', '_' and '.'");
    if (!claim.is_string() || claim.as_text().empty())
      reject(fmt::format("the property {} has no claim", name.as_text()), example);
    claims.emplace(name.as_text(), claim.as_text());
  }
  return claims;
}

Declaration Conversation::start() {
  const Value answer = ask(start_request, {"state", "operations", "keyed", "properties", "preview", "values"});
  const Value* properties = member(answer, "properties");
  const Value* initial = member(answer, "state");
  const Value& operations = answer.get("operations");
  const Value& keyed = answer.get("keyed");
  if (initial == nullptr && properties == nullptr)
    reject(R"(its answer has no "state" and no "properties")",
           "give the state before the first operation, or the properties that it checks on a whole history");
  if (!keyed.is_null() && !keyed.is_boolean()) reject(R"("keyed" is neither true nor false)");
  Declaration declared{.initial = nullptr, .operations = {}, .is_keyed = keyed != Value(false)};
  const Value& preview = answer.get("preview");
  if (!preview.is_null() && !preview.is_boolean()) reject(R"("preview" is neither true nor false)");
  declared.wants_preview = preview == Value(true);
  if (const Value& style = answer.get("values"); style == Value("plain")) {
    declared.values = ValueStyle::plain;
  } else if (!style.is_null() && style != Value("exact")) {
    reject(R"("values" is neither "plain" nor "exact")");
  }
  if (initial != nullptr) declared.initial = state_of(*initial);
  if (properties != nullptr) declared.claims = read_claims(*properties);
  if (initial == nullptr && operations.is_null()) return declared;
  const char* const example =
      R"(name each operation with its kind, as in {"get":"read","put":"write","swap":"update"})";
  if (!operations.is_map() || operations.as_map().empty()) reject(R"(its answer has no "operations")", example);
  for (const auto& [name, word] : operations.as_map()) {
    const auto kind = kind_named(word);
    if (!name.is_string() || !kind) reject("an operation is none of read, write and update", example);
    declared.operations.emplace(name.as_text(), *kind);
  }
  return declared;
}

void Conversation::restart() {
  channel_.restart();
  const Declaration again = start();
  const auto initial_json = [](const Declaration& one) { return one.initial ? one.initial->json : std::string(); };
  const bool is_same = initial_json(again) == initial_json(declaration_) && again.claims == declaration_.claims &&
                       again.operations == declaration_.operations && again.is_keyed == declaration_.is_keyed &&
                       again.wants_preview == declaration_.wants_preview && again.values == declaration_.values;
  if (!is_same) contradict(start_request);
}

bool Conversation::has_result(const Call& call) const {
  return call.result_known && !call.failed && declaration_.operations.find(call.f)->second != OperationKind::write;
}

std::string Conversation::step_request(const State& state, const Call& call) const {
  return fmt::format(R"("ask":"step",{},{}"state":{})", call_members(call, has_result(call), declaration_.values),
                     is_merging() ? R"("merge":true,)" : "", state->json);
}

std::string Conversation::preview_request(const Items& items) const {
  const EventIndex after_all = end_of_open_items(items);
  std::string text = R"("ask":"preview","operations":[)";
  for (std::size_t id = 0; id < items.size(); ++id) {
    const Call& call = items[id].call;
    const bool is_open = items[id].completed == none;
    const std::string_view completed_as = call.failed ? "fail" : "ok";
    fmt::format_to(
        std::back_inserter(text), R"({}{{"id":{},"f":{},"value":{},"type":"{}","result":{},"start":{},"end":{}}})",
        id == 0 ? "" : ",", id, to_json(Value(call.f)), value_json(call.input, declaration_.values),
        is_open ? "info" : completed_as, has_result(call) ? value_json(call.output, declaration_.values) : "null",
        items[id].invoked, is_open ? after_all : items[id].completed);
  }
  return text + ']';
}

std::vector<bool> Conversation::preview(const Items& items) {
  const std::string request = preview_request(items);
  const std::uint64_t hash = std::hash<std::string>{}(request) | 1U;
  const Value answer = ask(request, {"skip"});
  const Value& skipped = answer.get("skip");
  const char* const remedy = R"(list the "id" of each operation of the type info that no legal order needs)";
  if (!skipped.is_null() && !skipped.is_list()) reject(R"("skip" is not a list)", remedy);
  std::vector<bool> is_skipped(items.size(), false);
  for (const Value& id : skipped.is_list() ? skipped.as_list() : std::span<const Value>()) {
    const bool exists = id.is_integer() && id.as_integer() >= 0 && id.as_integer() < std::ssize(items);
    const std::size_t position = exists ? static_cast<std::size_t>(id.as_integer()) : 0;
    if (!exists || items[position].completed != none)
      reject(fmt::format("it skips {}, which is no operation of the type info", clip(id.to_string(), 60)), remedy);
    is_skipped[position] = true;
  }
  preview_hash_ = hash;
  return is_skipped;
}

void Conversation::announce(std::vector<std::string> requests) {
  std::int64_t id = id_;
  for (std::string& request : requests) request = request_line(++id, request);
  channel_.announce(requests);
}

Transition Conversation::step(const State& state, const Call& call) {
  const Value answer = ask(step_request(state, call), {"state", "result", "accepted", "refused"});
  const OperationKind kind = declaration_.operations.find(call.f)->second;
  const Value* next = member(answer, "state");
  const Value* result = member(answer, "result");
  const Value* accepted = member(answer, "accepted");
  if (const Value* refusal = member(answer, "refused")) {
    if (!refusal->is_string() || next != nullptr || result != nullptr || accepted != nullptr)
      reject(R"("refused" must be a text, and stand alone)");
    return {.next = nullptr, .refusal = std::string(refusal->as_text()), .result = {}, .bytes = answer_.size()};
  }
  if (accepted != nullptr && (*accepted != Value(true) || result != nullptr))
    reject(R"("accepted" must be true, and takes the place of "result")", R"(to refuse a call, answer with "refused")");
  if (kind == OperationKind::write && result != nullptr)
    reject("it gave a result for an operation that it declares as a write", "declare the operation as an update");
  // Without this rule, a forgotten result would let every recorded one pass.
  if (kind != OperationKind::write && call.result_known && result == nullptr && accepted == nullptr)
    reject("it did not check the result", R"(answer with "result", "accepted" or "refused")");

  Transition transition{.next = state, .refusal = {}, .result = {}, .bytes = answer_.size()};
  if (result != nullptr) transition.result = *result;
  if (next == nullptr) return transition;
  State changed = state_of(*next);
  if (*changed == *state) return transition;
  if (kind == OperationKind::read)
    reject("an operation that it declares as a read changed the state", "declare the operation as an update");
  transition.next = std::move(changed);
  return transition;
}

std::vector<ProposedCall> Conversation::propose(std::uint64_t seed, std::uint64_t first) {
  const Value answer = ask(
      fmt::format(R"("ask":"propose","seed":{},"first":{},"count":{})", seed, first, proposal_block), {"operations"});
  const Value& listed = answer.get("operations");
  if (!listed.is_list() || listed.as_list().size() != proposal_block)
    reject(fmt::format(R"("operations" is not a list of {})", proposal_block), "a live run needs its proposals");
  std::vector<ProposedCall> calls;
  for (const Value& proposed : listed.as_list()) {
    const Value& f = proposed.get("f");
    if (!f.is_string() || !declaration_.operations.contains(f.as_text()))
      reject(fmt::format(R"(it proposed {}, whose "f" it does not declare)", clip(proposed.to_string(), 120)));
    calls.push_back({.f = std::string(f.as_text()), .value = proposed.get("value")});
  }
  return calls;
}

PropertyResult Conversation::read_result(const std::string& name, const Value& said, const History& history) const {
  const auto require = [&](bool holds, std::string_view problem) {
    if (holds) return;
    reject(fmt::format("the property {} {}", name, problem),
           R"(answer as in {"state":"held","count":12} or {"state":"broken","why":"7 came twice","operations":[3,8]})");
  };
  require(!said.is_null(), "has no result");
  const auto state = property_state_named(said.get("state"));
  require(state.has_value(), R"(has no "state" that is held, broken or unknown)");
  constexpr std::array<std::string_view, 4> allowed{"state", "why", "count", "operations"};
  for (const auto& [field, value] : said.as_map()) {
    require(field.is_string() && std::ranges::count(allowed, field.as_text()) > 0,
            "has the unknown member " + clip(field.to_string(), 60));
  }
  const Value &why = said.get("why"), &count = said.get("count"), &ids = said.get("operations");
  require(why.is_null() || why.is_string(), R"(has a "why" that is no text)");
  require(count.is_null() || (count.is_integer() && count.as_integer() >= 0),
          R"(has a "count" that is no integer from 0)");
  require(ids.is_null() || ids.is_list(), R"(has "operations" that are no list)");

  PropertyResult result{
      .name = name, .claim = declaration_.claims.at(name), .state = state.value_or(PropertyResult::State::unknown)};
  if (why.is_string()) result.why = why.as_text();
  if (count.is_integer()) result.count = static_cast<std::uint64_t>(count.as_integer());
  if (ids.is_null()) return result;
  require(ids.as_list().empty() || state != PropertyResult::State::held,
          R"(is held, but has "operations" that break it)");
  for (const Value& id : ids.as_list()) {
    if (!id.is_integer() || id.as_integer() < 0 ||
        static_cast<std::size_t>(id.as_integer()) >= history.operation_count())
      reject(
          fmt::format("the property {} names the operation {}, which does not exist", name, clip(id.to_string(), 60)),
          R"(name each operation by its "id" in the request)");
    result.operations.push_back(static_cast<OperationIndex>(id.as_integer()));
  }
  std::ranges::sort(result.operations);
  result.operations.erase(std::ranges::unique(result.operations).begin(), result.operations.end());
  return result;
}

std::vector<PropertyResult> Conversation::check(const History& history, std::string_view model) {
  const Value answer = ask(check_request(history, model, declaration_.values), {"properties"});
  const Value& properties = answer.get("properties");
  if (!properties.is_map())
    reject(R"(its answer has no object "properties")",
           R"(give each property's result, as in {"no-loss":{"state":"held"}})");
  for (const auto& [name, said] : properties.as_map()) {
    if (!name.is_string() || !declaration_.claims.contains(name.as_text()))
      reject("it did not declare the property " + clip(name.to_string(), 80), "add it to the answer to `start`");
  }
  std::vector<PropertyResult> results;
  results.reserve(declaration_.claims.size());
  for (const auto& [name, claim] : declaration_.claims)
    results.push_back(read_result(name, properties.get(name), history));
  return results;
}

}  // namespace faultline::program
