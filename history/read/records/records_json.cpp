// Records as JSON: one object for each operation, in a list or not.
#include <set>

#include "etcd_report.hpp"
#include "read/json/json.hpp"
#include "read/json/json_items.hpp"
#include "record_readers.hpp"

namespace faultline {

namespace {

constexpr std::size_t sampled = 200;  // objects that tell which names there are

// The names of the first objects of a text, in order of appearance.
JsonNames names_in(std::string_view head, std::size_t most) {
  auto text = DecodedSource::open(ByteSource::memory(head, "sample"));
  FL_ASSERT(text.ok());
  ChunkReader input(std::move(text).value());
  JsonItems items(input);
  JsonReader json;
  JsonNames found;
  std::set<std::string, std::less<>> known;
  for (std::size_t i = 0; i < most; ++i) {
    auto next = items.next();  // what is wrong is told when it is read
    if (!next || next.value().line == 0) break;
    const auto parsed = json.value(next.value().text);
    const Value* record = std::get_if<Value>(&parsed);
    if (record == nullptr || !record->is_map()) break;
    found.objects.push_back(*record);
    found.invokes = found.invokes || record->get("type") == Value("invoke");
    for (const auto& [name, value] : record->as_map()) {
      if (name.is_string() && known.emplace(name.as_text()).second) found.names.emplace_back(name.as_text());
    }
  }
  return found;
}

}  // namespace

JsonNames first_json_names(std::string_view head) { return names_in(head, 1); }

Result<void> read_json_records(ChunkReader& input, Recorder& recorder) {
  input.clean_as(Quoting::json);
  JsonNames sample = names_in(input.window(), sampled);
  mapped::Mapper& mapper = recorder.map_records();
  mapped::ColumnGuess guess(mapper.mapping());
  const auto unreadable = guess.of_records(std::move(sample.names), sample.objects);
  JsonItems items(input);
  JsonReader json;
  Records records;
  for (;;) {
    auto next = items.next();
    if (!next) return next.error();
    const JsonItems::Item item = next.value();
    if (item.line == 0) break;
    auto parsed = json.value(item.text);
    if (const Value* object = std::get_if<Value>(&parsed);
        object != nullptr && recorder.mapping().entries.empty() && is_etcd_operation(*object)) {
      for (Record& record : etcd_records(*object, item.line)) records.add(std::move(record));
      recorder.remark("etcd-report",
                      "etcd's robustness report is checked key by key, without revisions, conditions and "
                      "atomicity across keys; name its directory to check all of it",
                      0);
      continue;
    }
    if (const Complaint* complaint = std::get_if<Complaint>(&parsed)) return items.error(*complaint);
    if (unreadable) return items.error(*unreadable);
    const Value& object = std::get<Value>(parsed);
    if (!object.is_map()) return items.error({0, "expected an object with the fields of an operation", {}});
    guess.extend(object.as_map());
    if (const auto complaint = records.add(mapper, object.as_map(), item.line)) return items.error(*complaint);
  }
  remark_comments(recorder, items.comments());
  if (items.ignored()) recorder.remark("beside-the-list", "fields beside the list of operations are ignored");
  return write_records_to(recorder, records, guess.unit(), input.name());
}

Result<void> write_records_to(Recorder& recorder, Records& records, std::optional<std::int64_t> unit,
                              std::string_view file) {
  const auto refused = records.write_to(recorder, unit);
  if (!refused) return {};
  return located({.file = file, .line_number = refused->line, .line = {}}, refused->complaint);
}

}  // namespace faultline
