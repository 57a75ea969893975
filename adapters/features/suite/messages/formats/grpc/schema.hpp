// A ProtoSchema is what a set of .proto files declares: messages, enums and the methods of services.
#pragma once

#include <map>

#include "adapters/features/suite/messages/formats/reader.hpp"

namespace faultline::wire::formats {

struct ProtoType;

// The use of a type's name. resolve_types() sets `type`.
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
};

struct ProtoSchema {
  std::map<std::string, std::unique_ptr<ProtoType>> types;  // ".raft.Entry"
  std::map<std::string, ProtoMethod> methods;               // "raft.Raft/AppendEntries"
};

// Adds the declarations of one file, and returns its imports.
Result<std::vector<std::string>> parse_proto(const std::string& file, std::string_view text, ProtoSchema& schema);
// Completes the schema after its last file.
Result<void> resolve_types(ProtoSchema& schema);
// Reads these files and their imports. A missing import is an error only if one of its types is used.
Result<ProtoSchema> load_protos(const std::vector<std::filesystem::path>& files);

}  // namespace faultline::wire::formats
