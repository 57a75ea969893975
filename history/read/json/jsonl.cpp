#include <fmt/format.h>

#include <algorithm>

#include "json.hpp"
#include "json_items.hpp"
#include "jsonl_fast.hpp"
#include "read/bytes/ascii.hpp"
#include "read/recording/readers.hpp"

namespace faultline {

namespace {

// Makes room for the whole file once its first window has shown how long its lines are. Only an estimate: a wrong one
// costs a move.
void reserve(const ChunkReader& input, const FastJsonl::Taken& taken, History& history) {
  constexpr std::uint64_t most = 16'000'000;
  if (taken.lines < 100) return;
  const std::uint64_t lines = input.size_hint() / (taken.bytes / taken.lines);
  history.reserve(static_cast<std::size_t>(std::min(lines + lines / 32, most)));
}

// A line that went through a terminal or a web page, if it can be read without what they added.
class CleanedLine {
 public:
  explicit CleanedLine(std::string_view line) : text_(line), size_(0) {
    const Cleaned cleaned = clean(text_.data(), text_.size(), Quoting::json, true);
    size_ = cleaned.size;
    colours_ = cleaned.colours;
    text_.resize(size_);
    text_.append(ChunkReader::padding, '\0');
  }
  [[nodiscard]] std::string_view text() const { return std::string_view(text_).substr(0, size_); }
  [[nodiscard]] std::uint64_t colours() const { return colours_; }

 private:
  std::string text_;
  std::size_t size_;
  std::uint64_t colours_ = 0;
};

}  // namespace

Result<void> read_json_events(ChunkReader& input, Recorder& recorder) {
  input.clean_as(Quoting::json);
  JsonItems items(input);
  JsonReader json(recorder.maps_events());
  for (;;) {
    auto next = items.next();
    if (!next) return next.error();
    const JsonItems::Item item = next.value();
    if (item.line == 0) break;
    auto parsed = json.event(item.text, item.line);
    if (const Complaint* complaint = std::get_if<Complaint>(&parsed)) return items.error(*complaint);
    if (const auto complaint = recorder.add(std::move(std::get<RawEvent>(parsed)))) return items.error(*complaint);
  }
  remark_comments(recorder, items.comments());
  if (items.ignored()) recorder.remark("beside-the-list", "fields beside the list of events are ignored");
  return {};
}

Result<void> read_jsonl(ChunkReader& input, Recorder& recorder) {
  LineReader lines(input);
  JsonReader json(recorder.maps_events());
  FastJsonl fast(recorder, input.at_end() ? input.window().size() + 1 : 0);
  bool reserved = false;
  for (;;) {
    const FastJsonl::Taken taken = fast.take(lines.window(), lines.next_number());
    lines.skip(taken.bytes, taken.lines);
    if (!std::exchange(reserved, true)) reserve(input, taken, recorder.history());
    // The last line at hand mostly ends in the next window.
    if (taken.lines > 0 && lines.window().find('\n') == std::string_view::npos) {
      auto more = input.more();
      if (!more) return more.error();
      if (more.value()) continue;
    }
    auto next = lines.next();
    if (!next) return next.error();
    const InputLine line = next.value();
    if (line.number == 0) return {};
    if (ascii::is_blank(line.text)) continue;
    if (ascii::without_blanks(line.text).starts_with('#')) {
      remark_comments(recorder, 1);
      continue;
    }
    auto parsed = json.event(line.text, static_cast<std::uint32_t>(line.number));
    if (std::holds_alternative<Complaint>(parsed) && may_need_cleaning(line.text)) {
      const CleanedLine cleaned(line.text);
      auto again = json.event(cleaned.text(), static_cast<std::uint32_t>(line.number));
      const bool blank = ascii::is_blank(cleaned.text());
      if (blank || std::holds_alternative<RawEvent>(again)) remark_colours(recorder, cleaned.colours());
      if (blank) continue;
      if (std::holds_alternative<RawEvent>(again)) parsed = std::move(again);
    }
    if (Complaint* complaint = std::get_if<Complaint>(&parsed)) {
      if (line.complete || !scan_json(line.text)) return lines.error(*complaint);
      recorder.remark_total("torn-line",
                            fmt::format("the last line is cut short: its {} bytes are ignored, and the operation that "
                                        "they would complete is indeterminate",
                                        line.text.size()),
                            line.text.size());
      continue;
    }
    if (const auto complaint = recorder.add(std::move(std::get<RawEvent>(parsed)))) return lines.error(*complaint);
  }
}

}  // namespace faultline
