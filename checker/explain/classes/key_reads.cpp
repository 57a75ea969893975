#include "key_reads.hpp"

#include <algorithm>

#include "element_trace.hpp"
#include "explain/registers/versions.hpp"
#include "premises.hpp"

namespace faultline::read_analysis {
namespace {

std::vector<const Item*> by_completion(const Items& items) {
  std::vector<const Item*> completed;
  for (const Item& item : items) {
    if (item.completed != none) completed.push_back(&item);
  }
  std::ranges::sort(completed, {}, &Item::completed);
  return completed;
}

std::vector<WrongRead> concatenated(std::vector<WrongRead> first, std::vector<WrongRead> second) {
  std::ranges::move(second, std::back_inserter(first));
  return first;
}

// A delete has been prepared as a write of `absent`, which a read may also spell as nil.
ReadAnalysis analyse_register(const KeyOperations& key, const Value& absent) {
  const auto stored = [&](const Value& value) { return value.is_null() ? absent : value; };
  RegisterTrace trace(stored(key.initial));
  for (const Value& value : key.failed) trace.add_failed_write(value);
  for (const Item& item : key.items) {
    const Call& call = item.call;
    if (call.f == "write" || call.f == "put") trace.add_write(item, stored(call.input));
    if (call.f != "cas" || call.failed) continue;
    const Value to = stored(call.input.as_list()[1]);
    if (to != stored(call.input.as_list()[0])) trace.add_write(item, to);
  }
  trace.start();
  const RecordedVersions versions(key.items);
  ReadAnalysis analysis;
  for (const Item* item : by_completion(key.items)) {
    const Call& call = item->call;
    if (call.f == "cas" && call.failed) {
      trace.refuse(*item, stored(call.input.as_list()[0]));
    } else if (call.f == "cas" || call.f == "read" || call.f == "get") {
      const Value seen = stored(call.f == "cas" ? call.input.as_list()[0] : call.output);
      const auto reading = versions.missed_by(*item) ? trace.read_stale(*item, seen) : trace.read(*item, seen);
      const OperationIndex newest = reading.is_certain ? trace.write(reading.version).operation : none;
      analysis.sources.push_back({item->operation, reading.version, newest});
    }
    trace.acknowledge(*item);
  }
  analysis.wrong = trace.finish();
  return analysis;
}

// The texts that were put or appended. If none begins with another, a result can be cut into them in one way at most.
class Pieces {
 public:
  explicit Pieces(const KeyOperations& key) {
    add(key.initial);
    for (const Value& value : key.failed) add(value);
    for (const Item& item : key.items) add(item.call.input);
  }

  [[nodiscard]] bool are_ambiguous() const {
    const auto is_prefix = [](const auto& a, const auto& b) { return b.first.starts_with(a.first); };
    return std::ranges::adjacent_find(pieces_, is_prefix) != pieces_.end();
  }

  // A rest that begins with no piece becomes the last part.
  [[nodiscard]] std::vector<Value> cut(const Value& result) const {
    std::vector<Value> parts;
    for (std::string_view rest = result.is_null() ? std::string_view() : result.as_text(); !rest.empty();) {
      const auto next = pieces_.upper_bound(rest);
      const bool is_known = next != pieces_.begin() && rest.starts_with(std::prev(next)->first);
      parts.push_back(is_known ? std::prev(next)->second : Value(std::string(rest)));
      rest.remove_prefix(parts.back().as_text().size());
    }
    return parts;
  }

 private:
  void add(const Value& value) {
    if (value.is_string() && !value.as_text().empty()) pieces_.emplace(value.as_text(), value);
  }

  std::map<std::string_view, Value> pieces_;
};

bool has_only_texts(const KeyOperations& key) {
  const auto is_text = [](const Value& value) { return value.is_null() || value.is_string(); };
  return is_text(key.initial) && std::ranges::all_of(key.items, [&](const Item& item) {
           return item.call.f == "get" ? is_text(item.call.output) : item.call.input.is_string();
         });
}

ReadAnalysis analyse_texts(const KeyOperations& key) {
  const Pieces pieces(key);
  if (!has_only_texts(key) || pieces.are_ambiguous()) return {};
  const Value empty(""), initial = key.initial.is_null() ? empty : key.initial;
  std::set<Value> bases{empty, initial};
  RegisterTrace puts(initial);
  for (const Item& item : key.items) {
    if (item.call.f != "put") continue;
    puts.add_write(item, item.call.input);
    bases.insert(item.call.input);
  }
  puts.start();
  ElementTrace appends;
  for (const Value& value : key.failed) appends.add_failed(value);
  for (const Item& item : key.items) {
    if (item.call.f == "append" && (bases.contains(item.call.input) || !appends.add(item))) return {};
  }
  ReadAnalysis analysis;
  for (const Item* item : by_completion(key.items)) {
    if (item->call.f == "put") puts.acknowledge(*item);
    if (item->call.f == "append") appends.acknowledge(*item);
    if (item->call.f != "get") continue;
    const std::vector<Value> parts = pieces.cut(item->call.output);
    const bool has_base = !parts.empty() && bases.contains(parts.front());
    ReadSource& source = analysis.sources.emplace_back(ReadSource{.read = item->operation});
    if (!appends.show(*item, std::span(parts).subspan(has_base ? 1 : 0))) continue;
    const auto reading = puts.read(*item, has_base ? parts.front() : empty, appends.first_known());
    source.version = reading.version;
    if (reading.is_right) source.newest_write = appends.check(*item, reading, puts.write(reading.version));
  }
  analysis.wrong = concatenated(puts.finish(), appends.finish());
  return analysis;
}

// The elements of a set that are there at first, removed, or added more than once. Each is a register of true or false.
class ChangingElements {
 public:
  explicit ChangingElements(const KeyOperations& key) {
    for (const Value& element : premises::elements_or_none(key.initial)) {
      traces_.try_emplace(element, Value(true));
      present_since_[element] = at_start;
    }
    std::set<Value> added;
    for (const Item& item : key.items) {
      const bool is_added_again = item.call.f == "add" && !added.insert(item.call.input).second;
      if (is_added_again || item.call.f == "remove") traces_.try_emplace(item.call.input, Value(false));
    }
    for (const Item& item : key.items) {
      if ((item.call.f == "add" || item.call.f == "remove") && has(item.call.input))
        traces_.at(item.call.input).add_write(item, Value(item.call.f == "add"));
    }
    for (const Value& element : key.failed) {
      if (has(element)) traces_.at(element).add_failed_write(Value(true));
    }
    for (auto& [element, trace] : traces_) trace.start();
  }

  [[nodiscard]] bool has(const Value& element) const { return traces_.contains(element); }

  // REQUIRES: it adds, removes or asks for one of these elements.
  void complete(const Item& item) {
    RegisterTrace& trace = traces_.at(item.call.input);
    if (item.call.f == "contains") trace.read(item, item.call.output);
    if (item.call.f == "add") present_since_[item.call.input] = item.completed;
    trace.acknowledge(item);
  }

  // Returns the other elements of a read. Absence is checked only for what was last present, which keeps the time linear.
  std::vector<Value> read(const Item& item) {
    std::vector<Value> others;
    for (const Value& element : premises::elements_or_none(item.call.output)) {
      if (has(element)) {
        traces_.at(element).read(item, Value(true));
        present_since_[element] = item.completed;
      } else {
        others.push_back(element);
      }
    }
    for (const auto& [element, since] : present_since_) {
      if (since != item.completed) traces_.at(element).read(item, Value(false));
    }
    std::erase_if(present_since_, [&](const auto& entry) { return entry.second < item.invoked; });
    return others;
  }

  [[nodiscard]] std::vector<WrongRead> finish() const {
    std::vector<WrongRead> all;
    for (const auto& [element, trace] : traces_) all = concatenated(std::move(all), trace.finish());
    // The version of one element says nothing about the reads of the whole set.
    for (WrongRead& wrong : all) wrong.version = none;
    return all;
  }

 private:
  std::map<Value, RegisterTrace> traces_;
  std::map<Value, Position> present_since_;
};

// A list is treated as a set: the order of its elements is left to the checker.
ReadAnalysis analyse_collection(const KeyOperations& key) {
  ChangingElements changing(key);
  ElementTrace unique;
  for (const Value& value : key.failed) unique.add_failed(value);
  for (const Item& item : key.items) {
    const bool adds = item.call.f == "add" || item.call.f == "append";
    if (adds && !changing.has(item.call.input) && !unique.add(item)) return {};
  }
  ReadAnalysis analysis;
  const RegisterTrace::Write initial{.known = at_start};
  for (const Item* item : by_completion(key.items)) {
    const Call& call = item->call;
    if (call.f == "read") {
      ReadSource& source = analysis.sources.emplace_back(ReadSource{.read = item->operation, .version = 0});
      if (unique.show(*item, changing.read(*item))) source.newest_write = unique.check(*item, {.version = 0}, initial);
    } else if (changing.has(call.input)) {
      changing.complete(*item);
    } else if (call.f != "contains") {
      unique.acknowledge(*item);
    } else if (call.output == Value(true)) {
      unique.show(*item, std::span(&call.input, 1));
    } else {
      unique.check_absent(*item, call.input);
    }
  }
  analysis.wrong = concatenated(unique.finish(), changing.finish());
  return analysis;
}

bool uses_only(const Items& items, std::initializer_list<std::string_view> functions) {
  return std::ranges::all_of(items, [&](const Item& item) { return std::ranges::count(functions, item.call.f) > 0; });
}

// A key whose appends have all failed looks like a register, except that a read may show one behind another text.
bool shows_failed_append(const KeyOperations& key) {
  if (key.failed.empty() || !uses_only(key.items, {"get", "put"}) || !has_only_texts(key)) return false;
  const Pieces pieces(key);
  const std::set<Value> failed(key.failed.begin(), key.failed.end());
  return !pieces.are_ambiguous() && std::ranges::any_of(key.items, [&](const Item& item) {
    if (item.call.f != "get") return false;
    const std::vector<Value> parts = pieces.cut(item.call.output);
    return parts.size() > 1 && failed.contains(parts.back());
  });
}

}  // namespace

ReadAnalysis analyse_key(std::string_view model, const KeyOperations& key) {
  if (model == "set" || model == "append-list") {
    const bool is_known = uses_only(key.items, {"read", "add", "append", "remove", "contains"});
    return is_known ? analyse_collection(key) : ReadAnalysis();
  }
  if (model == "kv" && shows_failed_append(key)) return analyse_texts(key);
  if (uses_only(key.items, {"read", "get", "write", "put", "cas"}))
    return analyse_register(key, model == "kv" ? Value("") : Value());
  return uses_only(key.items, {"get", "put", "append"}) ? analyse_texts(key) : ReadAnalysis();
}

}  // namespace faultline::read_analysis
