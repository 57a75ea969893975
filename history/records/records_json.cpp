// Records as JSON: one object for each operation, in a list or not.
#include <set>

#include "etcd_report.hpp"
#include "json/json.hpp"
#include "json/json_items.hpp"
#include "readers.hpp"
#include "record_builder.hpp"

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
    found.invokes = found.invokes || record->get("type") == Value("invoke");
    for (const auto& [name, value] : record->as_map()) {
      if (name.is_string() && known.emplace(name.as_text()).second) found.names.emplace_back(name.as_text());
    }
  }
  return found;
}

}  // namespace

JsonNames first_json_names(std::string_view head) { return names_in(head, 1); }

Result<void> read_json_records(ChunkReader& input, Recorder& recorder, std::span<const FieldName> given) {
  input.clean_as(Quoting::json);
  auto made = RecordColumns::make(names_in(input.window(), sampled).names, given);
  JsonItems items(input);
  JsonReader json;
  Records records;
  const RecordColumns* columns = std::get_if<RecordColumns>(&made);
  std::optional<RecordBuilder> builder;
  if (columns != nullptr) builder.emplace(records, *columns);
  for (;;) {
    auto next = items.next();
    if (!next) return next.error();
    const JsonItems::Item item = next.value();
    if (item.line == 0) break;
    auto parsed = json.value(item.text);
    if (const Value* object = std::get_if<Value>(&parsed);
        object != nullptr && given.empty() && is_etcd_operation(*object)) {
      for (Record& record : etcd_records(*object, item.line)) records.add(std::move(record));
      recorder.remark("etcd-report",
                      "etcd's robustness report is checked key by key, without revisions, conditions and "
                      "atomicity across keys; name its directory to check all of it",
                      0);
      continue;
    }
    if (columns == nullptr) return items.error(std::get<Complaint>(made));
    if (const Complaint* complaint = std::get_if<Complaint>(&parsed)) return items.error(*complaint);
    builder->begin(item.line);
    for (const auto& [name, value] : std::get<Value>(parsed).as_map()) {
      if (!builder->take(columns->of(name.as_text()), name.as_text(), value)) return items.error(builder->complaint());
    }
    auto record = builder->finish();
    if (!record) return items.error(builder->complaint());
    records.add(std::move(*record));
  }
  if (columns == nullptr) return write_records_to(recorder, records, std::nullopt, input.name());
  if (items.ignored()) recorder.remark("beside-the-list", "fields beside the list of operations are ignored");
  return write_records_to(recorder, records, columns->unit(), input.name());
}

Result<void> write_records_to(Recorder& recorder, Records& records, std::optional<std::int64_t> unit,
                              std::string_view file) {
  const auto refused = records.write_to(recorder, unit);
  if (!refused) return {};
  return located({.file = file, .line_number = refused->line, .line = {}}, refused->complaint);
}

}  // namespace faultline
