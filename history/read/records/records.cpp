#include "records.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <numeric>
#include <queue>
#include <unordered_map>
#include <unordered_set>

#include "history/base/lower_case.hpp"
#include "read/mapping/vocabulary.hpp"
#include "words.hpp"

namespace faultline {

namespace {

constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();

struct ValueHash {
  std::size_t operator()(const Value& value) const { return static_cast<std::size_t>(value.hash()); }
};

// Who did the operations of one client of the file: a client does one thing at a time.
struct Hands {
  using Free = std::pair<std::int64_t, Process>;  // since when
  std::priority_queue<Free, std::vector<Free>, std::greater<>> free;
  bool begun = false;
  Process retired = nemesis_process;  // by an indeterminate operation, and not continued yet
};

Record::End end_of(EventType outcome) {
  if (outcome == EventType::ok) return Record::End::ok;
  return outcome == EventType::fail ? Record::End::fail : Record::End::info;
}

// A client that goes on as another process is still shown by its own number.
Event with_client(Event event, const Value& client) {
  if (client.is_null() || client == Value(event.process)) return event;
  return event.with(client.is_integer() ? "client-number" : "process", client);
}

// The outcome that a result spells, as "OK" and "timeout" do.
Record::End end_in_result(const Record& record) {
  if (!record.answered || !record.result.is_string() || record.end != Record::End::unsaid) return Record::End::unsaid;
  const auto role = mapped::usual_outcome(record.result);
  if (!role) return Record::End::unsaid;
  if (role == mapped::Role::ok) return Record::End::ok;
  return role == mapped::Role::fail ? Record::End::fail : Record::End::info;
}

// The nanoseconds that the last digit of a number or date stands for.
std::int64_t resolution_of(const Value& time, std::int64_t unit) {
  const std::string text = mapped::word_of(time);
  const std::size_t point = std::min(text.find_first_of(".,"), text.size());
  for (std::size_t at = point + 1; at < text.size() && text[at] >= '0' && text[at] <= '9'; ++at) unit /= 10;
  return unit;
}

}  // namespace

std::string Records::spelling(std::string_view name) {
  if (name.starts_with(':')) name.remove_prefix(1);
  const auto is_small = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
  const bool camel_case =
      std::any_of(name.begin(), name.end(), is_small) && std::any_of(name.begin() + 1, name.end(), is_capital);
  return camel_case ? std::string(name) : lower_case(name);
}

std::string_view Records::function(std::string_view name) {
  const auto known = functions_.find(name);
  return known != functions_.end() ? known->second : functions_.emplace(name, spelling(name)).first->second;
}

std::optional<Complaint> Records::add(mapped::Mapper& mapper, mapped::Members fields, std::uint32_t line) {
  using mapped::Role;
  mapper.begin(fields);
  Record record{.client = mapper.field(Role::process), .line = line};
  const Value f = mapper.field(Role::f);
  const auto renamed = mapper.renamed(f);
  if (!renamed && (!mapped::is_word(f) || mapped::is_blank(f))) return mapper.unnamed(f);
  record.f = function(renamed ? *renamed : f.as_text());
  mapper.operation(record.f);
  if (mapper.skips()) return std::nullopt;
  record.call = mapper.field(Role::call);
  // Only the whole file tells what -1 means.
  if (mapper.has_returned() || mapper.field(Role::returned) == Value(-1)) {
    record.returned = mapper.field(Role::returned);
    record.duration = mapper.field(Role::duration);
  }
  if (const mapped::Entry* duration = records_.empty() ? mapper.mapping().find(Role::duration) : nullptr) {
    duration_unit_ = mapper.mapping().unit(Role::duration_unit);
    if (!duration_unit_) duration_unit_ = mapped::unit_in_name(duration->path);
  }
  auto read = mapper.content(mapped::LineKind::record);
  if (auto* complaint = std::get_if<Complaint>(&read)) return std::move(*complaint);
  auto& content = std::get<mapped::Content>(read);
  record.key = std::move(content.key);
  record.value = std::move(content.value);
  record.result = std::move(content.result);
  record.error = std::move(content.error);
  record.has_value = content.has_value || (!reads(record.f) && !record.result.is_null());
  record.answered = content.has_result || mapper.mapping().find(Role::result) != nullptr;
  if (content.outcome) record.end = end_of(*content.outcome);
  if (!content.extras.empty()) record.extra = Value::map(std::move(content.extras));
  if (!content.result_extras.empty()) record.result_extra = Value::map(std::move(content.result_extras));
  add(std::move(record));
  return std::nullopt;
}

std::optional<Records::Refused> Records::read_times(Moments moments) {
  spans_.clear();
  spans_.reserve(records_.size());
  // A return at -1 means that there was none, unless the clock was below zero at the call of each such operation.
  const bool marks_open = std::ranges::any_of(records_, [](const Record& record) {
    return record.returned == Value(-1) && !mapped::word_of(record.call).starts_with('-');
  });
  for (const Record& record : records_) {
    Span span;
    for (const bool call : {true, false}) {
      const Value& time = call ? record.call : record.returned;
      auto read = !call && marks_open && time == Value(-1) ? Instant(no_time) : moments.read(time, 0);
      if (const Complaint* complaint = std::get_if<Complaint>(&read)) return Refused{*complaint, record.line};
      const Instant instant = std::get<Instant>(read);
      if (instant == no_time && call) {
        return Refused{{0, "expected the time of the call, found none", "every operation needs the time of its call"},
                       record.line};
      }
      (call ? span.call : span.returned) = instant == no_time ? never : instant.time_since_epoch().count();
    }
    // The end of an indeterminate operation does not matter.
    if (span.returned < span.call && record.end == Record::End::info) span.returned = never;
    if (span.returned < span.call) {
      return Refused{{0,
                      fmt::format("expected a return after the call at {}, found it at {}", record.call.to_string(),
                                  record.returned.to_string()),
                      "are the columns of the two times swapped, or the clocks of two machines mixed?"},
                     record.line};
    }
    spans_.push_back(span);
  }
  without_zone_ = moments.without_zone();
  as_written_ = moments.as_written();
  return std::nullopt;
}

// A file's kind of times shows in its first one, but for whole numbers that others with a fraction follow.
std::optional<Records::Refused> Records::read_times(std::optional<std::int64_t> unit, Recorder& recorder) {
  auto refused = unit ? read_times(Moments(*unit)) : read_times(Moments());
  if (refused && !read_times(unit ? Moments() : Moments::with_fractions())) refused.reset();
  if (refused) return refused;
  if (without_zone_) {
    recorder.remark("times-without-zone",
                    "the times have no time zone; they are read as if there was no daylight saving change");
  }
  const auto first =
      std::min_element(spans_.begin(), spans_.end(), [](const Span& a, const Span& b) { return a.call < b.call; });
  if (first == spans_.end()) return std::nullopt;
  if (first->call < 0) zero_ = first->call;
  // Whole numbers since 1970 are seconds of ten digits, or finer units with three digits more each.
  if (as_written_ && first->call >= billion) {
    zero_ = first->call;
    scale_ = billion;
    for (std::int64_t size = zero_; scale_ > 1 && size >= 100 * billion; size /= 1000) scale_ /= 1000;
  }
  return std::nullopt;
}

// A duration is rounded up, since more overlap is safe. Its unit is never guessed from its size.
std::optional<Records::Refused> Records::add_durations(std::optional<std::int64_t> unit, const mapped::Mapping& given) {
  const bool are_ticks = as_written_ && zero_ < billion;
  for (std::size_t i = 0; i < records_.size(); ++i) {
    const Record& record = records_[i];
    if (record.duration.is_null() || !record.returned.is_null()) continue;
    const auto spelled = parse_duration(mapped::word_of(record.duration));
    const bool is_number = record.duration.is_integer() || record.duration.is_real();
    const bool has_unit = !is_number || duration_unit_;
    if (!is_number && !spelled) {
      return Refused{{0, fmt::format("expected a duration, found {}", clip(record.duration.to_string(), 60)),
                      "write a number, or a text such as 1.5ms"},
                     record.line};
    }
    if (has_unit ? are_ticks : !are_ticks || unit) {
      return Refused{{0,
                      fmt::format("expected a call and a duration in known units, found the duration {}",
                                  clip(record.duration.to_string(), 60)),
                      fmt::format("pass {}, where UNIT is ns, us, ms or s",
                                  given.advice(has_unit ? "time-unit=UNIT" : "duration-unit=UNIT"))},
                     record.line};
    }
    double length =
        is_number ? static_cast<double>(duration_unit_.value_or(1)) : static_cast<double>(spelled.value().count());
    if (is_number)
      length *=
          record.duration.is_real() ? record.duration.as_real() : static_cast<double>(record.duration.as_integer());
    length = std::ceil(length / static_cast<double>(scale_));
    if (length >= 0 && length < static_cast<double>(never - std::max<std::int64_t>(spans_[i].call, 0)) / 2)
      spans_[i].returned = spans_[i].call + static_cast<std::int64_t>(length);
  }
  return std::nullopt;
}

// Ticks without a unit are taken as exact.
Duration Records::rounding(std::optional<std::int64_t> unit) const {
  std::int64_t of_calls = never, of_durations = never;
  for (const Record& record : records_) {
    if (record.duration.is_null() || !record.returned.is_null()) continue;
    of_calls = std::min(of_calls, resolution_of(record.call, as_written_ ? scale_ : unit.value_or(billion)));
    of_durations = std::min(of_durations, resolution_of(record.duration, duration_unit_.value_or(0)));
  }
  return Duration(of_calls == never ? 0 : std::max<std::int64_t>(of_calls + of_durations - 1, 0));
}

Instant Records::instant(std::int64_t time) const {
  if (time == never) return no_time;
  if (zero_ < 0 && time > never + zero_) return Instant::max();
  const std::int64_t since = time - zero_;
  return Instant(Duration(since > never / scale_ ? never : since * scale_));
}

// Some files call the end of an operation its result, or put what was read where the argument of a write stands.
void Records::settle_results(Recorder& recorder) {
  // A word such as "open" or "done" is data if some operation wrote it.
  std::unordered_set<Value> written_words;
  for (const Record& record : records_) {
    const Value& written = record.value.is_pair() ? record.value.as_list()[1] : record.value;
    if (record.answered && !reads(record.f) && mapped::usual_outcome(written)) written_words.insert(written);
  }
  bool ends = false;
  bool answers = false;
  bool read_results = false;
  for (const Record& record : records_) {
    const bool is_data =
        mapped::may_find_nothing(record.f) && record.value.is_null() && written_words.contains(record.result);
    const bool end = !is_data && end_in_result(record) != Record::End::unsaid;
    ends = ends || end;
    answers = answers || (!end && !record.result.is_null());
    read_results = read_results || (reads(record.f) && !record.result.is_null());
  }
  const bool are_statuses = ends && !answers;
  if (are_statuses) recorder.remark("results-are-ends", "the results hold only statuses, and are read as outcomes");
  for (Record& record : records_) {
    const Record::End end = end_in_result(record);
    if (are_statuses) {
      if (end != Record::End::unsaid) record.end = end;
      record.answered = false;
    } else if (reads(record.f)) {
      record.answered = record.answered && read_results;
    } else if ((end == Record::End::fail || end == Record::End::info) && !written_words.contains(record.result) &&
               mapped::is_listed(" write put append cas ", record.f)) {
      // A write that was answered "timeout" is not an acknowledged one, whatever the results of the reads are.
      record.end = end;
      if (record.error.is_null()) record.error = record.result;
    }
  }
}

// What did not say how it ended did so well if it returned. A failure had no effect, so it may end at once.
void Records::settle_ends() {
  for (std::size_t i = 0; i < records_.size(); ++i) {
    Record& record = records_[i];
    Span& span = spans_[i];
    if (record.end == Record::End::unsaid && !record.error.is_null()) record.end = Record::End::info;
    if (record.end == Record::End::unsaid && span.returned != never) record.end = Record::End::ok;
    if (record.end == Record::End::fail && span.returned == never) span.returned = span.call;
  }
}

void Records::number_clients(Recorder& recorder) {
  const bool numbered = std::all_of(records_.begin(), records_.end(), [](const Record& record) {
    return record.client.is_integer() && record.client.as_integer() >= 0 && record.client.as_integer() < never / 2;
  });
  Process next = 0;
  if (numbered) {
    for (const Record& record : records_) next = std::max(next, record.client.as_integer() + 1);
  }
  std::vector<std::uint32_t> by_call(records_.size());
  std::iota(by_call.begin(), by_call.end(), 0U);
  std::stable_sort(by_call.begin(), by_call.end(),
                   [&](std::uint32_t a, std::uint32_t b) { return spans_[a].call < spans_[b].call; });
  std::unordered_map<Value, Hands, ValueHash> clients;
  std::uint64_t overlapping = 0;
  std::uint64_t touching = 0;
  for (const std::uint32_t i : by_call) {
    Span& span = spans_[i];
    Hands& hands = clients[records_[i].client];
    if (!hands.free.empty() && hands.free.top().first < span.call) {
      span.process = hands.free.top().second;
      hands.free.pop();
    } else {
      if (!hands.free.empty()) ++(hands.free.top().first == span.call ? touching : overlapping);
      span.process = !hands.begun && numbered ? records_[i].client.as_integer() : next++;
      if (!records_[i].client.is_null()) span.continues = std::exchange(hands.retired, nemesis_process);
    }
    hands.begun = true;
    const Record::End end = records_[i].end;
    const bool retires = end == Record::End::info || end == Record::End::unsaid;
    if (!retires) hands.free.emplace(span.returned, span.process);
    if (retires) hands.retired = span.process;
  }
  if (clients.size() == 1 && clients.contains(Value())) {
    recorder.remark("no-clients",
                    "the file names no clients: overlapping operations are assigned to different clients");
  } else if (overlapping > 0) {
    recorder.remark("overlapping-client",
                    "a client began an operation before its last one had returned: it counts as several clients",
                    overlapping);
  }
  if (touching > 0) {
    recorder.remark("equal-times",
                    "an operation began at the very time at which its client's last one returned: they count as "
                    "overlapping, as the file does not say which was first",
                    touching);
  }
}

std::vector<Records::Step> Records::steps() const {
  const auto count = static_cast<std::uint32_t>(records_.size());
  std::vector<Step> steps;
  steps.reserve(records_.size() * 2);
  for (std::uint32_t i = 0; i < count; ++i) {
    steps.push_back({spans_[i].call, i});
    if (records_[i].end != Record::End::unsaid) steps.push_back({spans_[i].returned, count + i});
  }
  std::sort(steps.begin(), steps.end(),
            [](const Step& a, const Step& b) { return a.time != b.time ? a.time < b.time : a.order < b.order; });
  return steps;
}

// The completions at whose time an operation of another client begins on the same key.
std::uint64_t Records::count_ties(const std::vector<Step>& in_order) const {
  std::uint64_t ties = 0;
  std::map<Value, std::uint32_t> last_begun;  // by key, at the present time
  for (std::size_t at = 0; at < in_order.size(); ++at) {
    if (at > 0 && in_order[at - 1].time != in_order[at].time) last_begun.clear();
    if (last_begun.empty() && (at + 1 == in_order.size() || in_order[at + 1].time != in_order[at].time)) continue;
    const auto i = static_cast<std::uint32_t>(in_order[at].order % records_.size());
    if (in_order[at].order == i) {
      last_begun[records_[i].key] = i;
    } else if (const auto begun = last_begun.find(records_[i].key); begun != last_begun.end()) {
      const Value& client = records_[begun->second].client;
      const bool is_other = begun->second != i && (client.is_null() || client != records_[i].client);
      if (is_other && records_[i].end == Record::End::ok) ++ties;
    }
  }
  return ties;
}

RawEvent Records::invocation(std::uint32_t i) const {
  const Record& record = records_[i];
  RawEvent raw;
  raw.has_value = record.has_value;
  raw.event = {.process = spans_[i].process,
               .f = std::string(record.f),
               .key = record.key,
               .value = record.value,
               .time = instant(spans_[i].call),
               .line = record.line,
               .extra = record.extra};
  if (spans_[i].continues != nemesis_process) raw.event = raw.event.with("continues", spans_[i].continues);
  raw.event = with_client(std::move(raw.event), record.client);
  return raw;
}

RawEvent Records::completion(std::uint32_t i) const {
  const Record& record = records_[i];
  RawEvent raw;
  raw.has_value = record.has_value;
  const bool ok = record.end == Record::End::ok;
  raw.event = {.type = ok                                ? EventType::ok
                       : record.end == Record::End::fail ? EventType::fail
                                                         : EventType::info,
               .process = spans_[i].process,
               .f = std::string(record.f),
               .key = record.key,
               .value = record.answered ? record.result : record.value,
               .time = instant(spans_[i].returned),
               .line = record.line,
               .extra = record.result_extra};
  if (!record.error.is_null()) raw.event = raw.event.with("error", record.error);
  raw.event = with_client(std::move(raw.event), record.client);
  return raw;
}

std::optional<Records::Refused> Records::write_to(Recorder& recorder, std::optional<std::int64_t> unit) {
  if (auto refused = read_times(unit, recorder)) return refused;
  if (auto refused = add_durations(unit, recorder.mapping())) return refused;
  recorder.note_rounding(rounding(unit));
  settle_results(recorder);
  settle_ends();
  number_clients(recorder);
  const auto count = static_cast<std::uint32_t>(records_.size());
  recorder.history().reserve(records_.size() * 2);
  const std::vector<Step> in_order = steps();
  if (const std::uint64_t ties = count_ties(in_order); ties > 0) {
    recorder.remark("ties",
                    "an operation began at the very time at which another client's returned: they count as overlapping",
                    ties);
  }
  for (const Step& step : in_order) {
    const std::uint32_t i = step.order % count;
    auto complaint = recorder.add(step.order < count ? invocation(i) : completion(i));
    if (complaint) return Refused{std::move(*complaint), records_[i].line};
  }
  return std::nullopt;
}

}  // namespace faultline
