#include "final_polls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "read/rewriting/copier.hpp"

namespace faultline {
namespace {

bool lacks_poll_result(const History& history, EventIndex event) {
  if (history.type(event) != EventType::ok || history.operation_of(event) == none) return false;
  return history.value(event) == Value::list({Value::list({Value::keyword("poll")})});
}

// Returns an empty text if there is none.
std::string text_history_beside(const std::filesystem::path& path) {
  if (!path.filename().string().starts_with("history.edn")) return {};
  for (const char* name : {"history.txt", "history.txt.gz", "history.txt.zst"}) {
    const std::filesystem::path file = path.parent_path() / name;
    if (std::error_code ignored; std::filesystem::is_regular_file(file, ignored)) return file.string();
  }
  return {};
}

// The keys of the final assigns are numbers in one file and strings in the other, so their values are not compared.
bool is_in_both_files(const History& edn, const History& text, OperationIndex o) {
  if (o >= text.operation_count()) return false;
  const Operation own = edn.operation(o);
  const Operation other = text.operation(o);
  if (own.f != other.f || own.outcome != other.outcome || edn.process(own.invoked) != text.process(other.invoked))
    return false;
  return own.f != "send" || !own.is_ok() || own.output == other.output;
}

}  // namespace

Result<ReadResult> with_final_polls(ReadResult read, const std::string& path, const ReadOptions& options) {
  const History& history = read.history;
  if (read.format != Format::jepsen_edn || std::ranges::count(history.functions(), "poll") == 0) return read;
  std::vector<EventIndex> incomplete;
  for (EventIndex event = 0; event < history.size(); ++event) {
    if (lacks_poll_result(history, event)) incomplete.push_back(event);
  }
  const std::string text_path = text_history_beside(path);
  if (incomplete.empty() || text_path.empty()) return read;
  const auto text = read_history_file(text_path, {.stop = options.stop});
  if (!text) return text.error();
  const History& complete = text.value().history;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (is_in_both_files(history, complete, o)) continue;
    return Error::bad_input(
        fmt::format("{}:{}: error: this operation is missing or different in {}", path,
                    history.line(history.invoked(o)), text_path),
        "the results of the final polls are read from that file; use both files as one test wrote them");
  }
  Copier copier(history);
  for (EventIndex index = 0; index < history.size(); ++index) {
    Event event = history.event(index);
    if (std::ranges::binary_search(incomplete, index))
      event.value = complete.operation(history.operation_of(index)).output;
    copier.add(std::move(event));
  }
  if (const auto& refusal = copier.refusal()) return *refusal;
  read.history = copier.take();
  read.remarks.push_back(
      {"final-polls", incomplete.size(),
       fmt::format("the results of the final polls ({}) are read from history.txt", incomplete.size())});
  return read;
}

}  // namespace faultline
