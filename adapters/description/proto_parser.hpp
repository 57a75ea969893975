// A ProtoSchema is what a set of .proto files declares: messages, enums and the methods of services.
#pragma once

#include <map>
#include <memory>

#include <faultline/result.hpp>
#include <faultline/value.hpp>

namespace faultline {

struct ProtoType;

// The use of a type's name. The suite's resolve_types() sets `type`.
struct ProtoReference {
  std::string name, scope;
  std::string place;  // "raft.proto:12"
  const ProtoType* type = nullptr;
};

struct ProtoField {
  Value name;
  std::uint64_t number = 0;
  ProtoReference of;
  bool is_repeated = false;
  bool has_presence = false;  // It is sent even if it is zero, so a missing one is not filled in.
};

struct ProtoType {
  enum class Form : std::uint8_t {
    int64,
    int32,
    zigzag,
    boolean,
    enumeration,
    fixed32,
    sfixed32,
    real32,
    fixed64,
    real64,
    bytes,
    message,
    map_entry
  };
  Form form = Form::message;
  std::vector<ProtoField> fields = {};               // sorted by name, as the entries of a Value are
  std::map<std::uint64_t, std::size_t> places = {};  // in `fields`, by number
  std::map<std::int64_t, Value> names = {};          // of an enum's values
};

struct ProtoMethod {
  ProtoReference request, reply;
  bool is_stream = false;
  std::size_t position = 0;  // in the order of declaration
};

struct ProtoSchema {
  std::map<std::string, std::unique_ptr<ProtoType>> types;  // ".raft.Entry"
  std::map<std::string, ProtoMethod> methods;               // "raft.Raft/AppendEntries"
};

// Adds the declarations of one file, and returns its imports.
Result<std::vector<std::string>> parse_proto(const std::string& file, std::string_view text, ProtoSchema& schema);
// Searches from the innermost scope outwards. Null if the type is not declared.
const ProtoType* referred_type(const ProtoSchema& schema, const ProtoReference& reference);

}  // namespace faultline
