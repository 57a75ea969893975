// Guesses the calls of a gRPC client from the names in a .proto file. It resolves no imports: protoc compiles the file
// when the client is built.
#include <fmt/format.h>

#include <algorithm>

#include <faultline/systems/starter.hpp>

#include "adapters/description/proto_parser.hpp"
#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

using ProtoWords = std::vector<std::string>;

struct UnaryMethod {
  std::string path, name;     // "kv.Store/Get" and "Get"
  ProtoWords request, reply;  // the names of their fields
};

// A type of an imported file has no fields here.
ProtoWords field_names_of(const ProtoSchema& schema, const ProtoReference& reference) {
  ProtoWords names;
  if (const ProtoType* type = referred_type(schema, reference)) {
    for (const ProtoField& field : type->fields) names.emplace_back(field.name.as_text());
  }
  return names;
}

// Those without streams, in the order of the file.
std::vector<UnaryMethod> unary_methods(const ProtoSchema& schema) {
  std::vector<UnaryMethod> methods(schema.methods.size());
  for (const auto& [path, method] : schema.methods) {
    if (method.is_stream) continue;
    methods[method.position] = {.path = path,
                                .name = path.substr(path.find('/') + 1),
                                .request = field_names_of(schema, method.request),
                                .reply = field_names_of(schema, method.reply)};
  }
  std::erase_if(methods, [](const UnaryMethod& method) { return method.path.empty(); });
  return methods;
}

// Returns the field that has one of the names, or else the one at that position.
std::string field_like(const ProtoWords& fields, const ProtoWords& names, std::size_t position) {
  for (const std::string& name : names) {
    const auto found = std::ranges::find(fields, name, lower_case);
    if (found != fields.end()) return *found;
  }
  return position < fields.size() ? fields[position] : names.front();
}

// A method whose name is one of the words beats one whose name only contains it. Raft's own methods have no key.
const UnaryMethod* method_like(const std::vector<UnaryMethod>& methods, const ProtoWords& words) {
  const auto rank = [&](const UnaryMethod& method) {
    const std::string name = lower_case(method.name);
    if (std::ranges::count(words, name) > 0) return 2;
    const bool has_key = std::ranges::count(method.request, "key", lower_case) > 0;
    const auto is_in_name = [&](const std::string& word) { return name.find(word) != std::string::npos; };
    return has_key && std::ranges::any_of(words, is_in_name) ? 1 : 0;
  };
  const auto best = std::ranges::max_element(methods, {}, rank);
  return rank(*best) > 0 ? &*best : nullptr;
}

std::string python_call(const std::string& f, const UnaryMethod& method) {
  const ProtoWords value_names{"value", "val", "v", "data"};
  std::string fields = fmt::format("'{}': key", field_like(method.request, {"key", "k", "name"}, 0));
  if (f == "write") fields += fmt::format(", '{}': value", field_like(method.request, value_names, 1));
  const std::string result = f == "read" ? fmt::format(", '{}'", field_like(method.reply, value_names, 0)) : "";
  return fmt::format("    if f == '{}':\n        return call('{}', {{{}}}{})\n", f, method.path, fields, result);
}

}  // namespace

Result<GrpcStarter> grpc_starter(const std::string& file, std::string_view proto) {
  ProtoSchema schema;
  if (const auto parsed = parse_proto(file, proto, schema); !parsed) return parsed.error();
  const std::vector<UnaryMethod> methods = unary_methods(schema);
  if (methods.empty())
    return Error::bad_input(file + ": error: it has no `rpc` without streams",
                            "name the file that defines the service for clients");
  GrpcStarter starter;
  for (const UnaryMethod& method : methods)
    starter.calls +=
        fmt::format("    #   {}({}) -> ({})\n", method.path, join(method.request, ", "), join(method.reply, ", "));
  ProtoWords chosen;
  for (const auto& [f, words] : {std::pair<std::string, ProtoWords>("read", {"get", "read"}),
                                 {"write", {"put", "set", "write"}},
                                 {"delete", {"delete", "del", "remove"}}}) {
    const UnaryMethod* method = method_like(methods, words);
    if (method != nullptr) starter.calls += python_call(f, *method);
    if (method != nullptr || f != "delete")
      chosen.push_back(fmt::format("{} for {}", method == nullptr ? "none" : method->path, f));
  }
  starter.guess = fmt::format("Guessed the calls: {}. Change them in grpc_client.py.", join(chosen, ", "));
  return starter;
}

}  // namespace faultline::systems
