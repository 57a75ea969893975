#include "records.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <numeric>
#include <queue>
#include <unordered_map>

#include "bytes/ascii.hpp"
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

}  // namespace

std::string Records::spelling(std::string_view name) {
  if (name.starts_with(':')) name.remove_prefix(1);
  const auto is_small = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
  const bool camel_case =
      std::any_of(name.begin(), name.end(), is_small) && std::any_of(name.begin() + 1, name.end(), is_capital);
  return camel_case ? std::string(name) : ascii::lower(name);
}

std::string_view Records::function(std::string_view name) {
  const auto known = functions_.find(name);
  return known != functions_.end() ? known->second : functions_.emplace(name, spelling(name)).first->second;
}

std::optional<Record::End> Records::end_of(const Value& status) {
  constexpr std::string_view ok = " ok success succeeded successful true yes done complete completed 1 ";
  constexpr std::string_view fail = " fail failed failure false no refused rejected aborted conflict ";
  constexpr std::string_view info =
      " info timeout timedout unknown indeterminate error pending open crashed cancelled canceled unavailable ";
  if (status.is_null()) return Record::End::unsaid;
  if (status.is_boolean()) return status.as_boolean() ? Record::End::ok : Record::End::fail;
  if (!status.is_string() && !status.is_keyword()) return std::nullopt;
  std::string word = " ";
  for (const char c : ascii::lower(status.as_text())) {
    if (c != ' ' && c != '_' && c != '-' && c != ':') word += c;
  }
  if (word.size() == 1) return Record::End::unsaid;
  word += ' ';
  if (ok.find(word) != std::string_view::npos) return Record::End::ok;
  if (fail.find(word) != std::string_view::npos) return Record::End::fail;
  if (info.find(word) != std::string_view::npos) return Record::End::info;
  return std::nullopt;
}

std::optional<Records::Refused> Records::read_times(Moments moments) {
  spans_.clear();
  spans_.reserve(records_.size());
  for (const Record& record : records_) {
    Span span;
    for (const bool call : {true, false}) {
      const Value& time = call ? record.call : record.returned;
      auto read = !call && time == Value(-1) ? Instant(no_time) : moments.read(time, 0);
      if (const Complaint* complaint = std::get_if<Complaint>(&read)) return Refused{*complaint, record.line};
      const Instant instant = std::get<Instant>(read);
      if (instant == no_time && call) {
        return Refused{{0, "expected the time of the call, found none", "every operation needs the time of its call"},
                       record.line};
      }
      (call ? span.call : span.returned) = instant == no_time ? never : instant.time_since_epoch().count();
    }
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

Instant Records::instant(std::int64_t time) const {
  if (time == never) return no_time;
  const std::int64_t since = time - zero_;
  return Instant(Duration(since > never / scale_ ? never : since * scale_));
}

// Some files call the end of an operation its result, or put what was read where the argument of a write stands.
void Records::settle_results(Recorder& recorder) {
  bool ends = false;
  bool answers = false;
  bool read_results = false;
  for (const Record& record : records_) {
    const bool end = record.answered && record.result.is_string() && record.end == Record::End::unsaid &&
                     end_of(record.result).value_or(Record::End::unsaid) != Record::End::unsaid;
    ends = ends || end;
    answers = answers || (!end && !record.result.is_null());
    read_results = read_results || (reads(record.f) && !record.result.is_null());
  }
  if (ends && !answers) {
    recorder.remark("results-are-ends", "the results hold only statuses, and are read as outcomes");
    for (Record& record : records_) {
      record.end = end_of(record.result).value_or(Record::End::unsaid);
      record.answered = false;
    }
  } else if (!read_results) {
    for (Record& record : records_) record.answered = record.answered && !reads(record.f);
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

RawEvent Records::invocation(std::uint32_t i) const {
  const Record& record = records_[i];
  RawEvent raw;
  raw.event = {.process = spans_[i].process,
               .f = std::string(record.f),
               .key = record.key,
               .value = record.value,
               .time = instant(spans_[i].call),
               .line = record.line,
               .extra = record.extra};
  if (spans_[i].continues != nemesis_process) raw.event = raw.event.with("continues", spans_[i].continues);
  if (!record.client.is_null() && !record.client.is_integer()) raw.event = raw.event.with("process", record.client);
  return raw;
}

RawEvent Records::completion(std::uint32_t i) const {
  const Record& record = records_[i];
  RawEvent raw;
  const bool ok = record.end == Record::End::ok;
  raw.event = {.type = ok                                ? EventType::ok
                       : record.end == Record::End::fail ? EventType::fail
                                                         : EventType::info,
               .process = spans_[i].process,
               .f = std::string(record.f),
               .key = record.key,
               .value = record.answered ? record.result : record.value,
               .time = instant(spans_[i].returned),
               .line = record.line};
  if (!record.error.is_null()) raw.event = raw.event.with("error", record.error);
  if (!record.client.is_null() && !record.client.is_integer()) raw.event = raw.event.with("process", record.client);
  return raw;
}

std::optional<Records::Refused> Records::write_to(Recorder& recorder, std::optional<std::int64_t> unit) {
  if (auto refused = read_times(unit, recorder)) return refused;
  settle_results(recorder);
  settle_ends();
  number_clients(recorder);
  const auto count = static_cast<std::uint32_t>(records_.size());
  recorder.history().reserve(records_.size() * 2);
  for (const Step& step : steps()) {
    const std::uint32_t i = step.order % count;
    auto complaint = recorder.add(step.order < count ? invocation(i) : completion(i));
    if (complaint) return Refused{std::move(*complaint), records_[i].line};
  }
  return std::nullopt;
}

}  // namespace faultline
