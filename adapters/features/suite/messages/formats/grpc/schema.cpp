#include "schema.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "adapters/platform/read_file.hpp"

namespace faultline::wire::formats {
namespace {

// These come with protoc, so a project has no files for them.
constexpr std::string_view well_known_types = R"(
  package google.protobuf;
  message Empty {}
  message Any { string type_url = 1; bytes value = 2; }
  message Timestamp { int64 seconds = 1; int32 nanos = 2; }
  message Duration { int64 seconds = 1; int32 nanos = 2; }
  message FieldMask { repeated string paths = 1; }
  message BoolValue { bool value = 1; }
  message BytesValue { bytes value = 1; }
  message StringValue { string value = 1; }
  message DoubleValue { double value = 1; }
  message FloatValue { float value = 1; }
  message Int32Value { int32 value = 1; }
  message Int64Value { int64 value = 1; }
  message UInt32Value { uint32 value = 1; }
  message UInt64Value { uint64 value = 1; }
  message Struct { map<string, Value> fields = 1; }
  message ListValue { repeated Value values = 1; }
  enum NullValue { NULL_VALUE = 0; }
  message Value {
    oneof kind {
      NullValue null_value = 1; double number_value = 2; string string_value = 3; bool bool_value = 4;
      Struct struct_value = 5; ListValue list_value = 6;
    }
  })";

void add_scalar_types(ProtoSchema& schema) {
  using enum ProtoType::Form;
  const std::initializer_list<std::pair<const char*, ProtoType::Form>> scalars = {
      {".int64", int64},       {".uint64", int64},  {".uint32", int64},    {".int32", int32},
      {".sint32", zigzag},     {".sint64", zigzag}, {".bool", boolean},    {".fixed32", fixed32},
      {".sfixed32", sfixed32}, {".float", real32},  {".fixed64", fixed64}, {".sfixed64", fixed64},
      {".double", real64},     {".string", bytes},  {".bytes", bytes}};
  for (const auto& [name, form] : scalars) schema.types[name] = std::make_unique<ProtoType>(ProtoType{.form = form});
}

// An import is relative to a root that only the system's build knows: the file's directory, or one above it.
std::optional<std::filesystem::path> imported_file(const std::filesystem::path& importer,
                                                   const std::filesystem::path& name) {
  if (name.string().starts_with("google/protobuf/")) return std::nullopt;
  std::error_code ignored;
  const std::filesystem::path directory = std::filesystem::absolute(importer, ignored).parent_path();
  for (std::filesystem::path root = directory; root.has_relative_path(); root = root.parent_path()) {
    if (is_regular_file(root / name, ignored)) return root / name;
  }
  if (is_regular_file(directory / name.filename(), ignored)) return directory / name.filename();
  return std::nullopt;
}

}  // namespace

Result<void> resolve_types(ProtoSchema& schema) {
  add_scalar_types(schema);
  std::vector<ProtoReference*> references;
  for (auto& [name, type] : schema.types) {
    std::ranges::sort(type->fields, {}, &ProtoField::name);
    for (std::size_t place = 0; place < type->fields.size(); ++place) {
      type->places[type->fields[place].number] = place;
      references.push_back(&type->fields[place].of);
    }
  }
  for (auto& [name, method] : schema.methods) references.insert(references.end(), {&method.request, &method.reply});
  for (ProtoReference* reference : references) {
    reference->type = referred_type(schema, *reference);
    if (reference->type != nullptr) continue;
    return Error::bad_input(fmt::format("{}: error: the type {} is not declared", reference->place, reference->name),
                            "add the file that declares it to [messages] proto");
  }
  return {};
}

Result<ProtoSchema> load_protos(const std::vector<std::filesystem::path>& files) {
  ProtoSchema schema;
  if (files.empty()) return schema;
  std::vector<std::filesystem::path> queue = files;
  std::set<std::filesystem::path> seen;
  for (std::size_t next = 0; next < queue.size(); ++next) {
    const std::filesystem::path file = queue[next];
    const auto text = read_file(file);
    if (!text) return Error::bad_input(text.error().message, "check the path in [messages] proto");
    std::error_code ignored;
    if (!seen.insert(weakly_canonical(file, ignored)).second) continue;
    const auto imports = parse_proto(file.string(), text.value(), schema);
    if (!imports) return imports.error();
    for (const std::string& name : imports.value()) {
      if (const auto found = imported_file(file, name)) queue.push_back(*found);
    }
  }
  if (const auto parsed = parse_proto("google/protobuf", well_known_types, schema); !parsed) return parsed.error();
  if (const auto resolved = resolve_types(schema); !resolved) return resolved.error();
  return schema;
}

}  // namespace faultline::wire::formats
