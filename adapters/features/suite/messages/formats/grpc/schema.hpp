// Loads the .proto files of a system into one ProtoSchema.
#pragma once

#include "adapters/description/proto_parser.hpp"
#include "adapters/features/suite/messages/formats/reader.hpp"

namespace faultline::wire::formats {

// Completes the schema after its last file.
Result<void> resolve_types(ProtoSchema& schema);
// Reads these files and their imports. A missing import is an error only if one of its types is used.
Result<ProtoSchema> load_protos(const std::vector<std::filesystem::path>& files);

}  // namespace faultline::wire::formats
