// Recognises the format of each connection, and gives its bytes to the reader of that format.
#pragma once

#include "grpc/schema.hpp"

namespace faultline::wire::formats {

std::unique_ptr<Formats> built_in_formats(ProtoSchema schema);

}  // namespace faultline::wire::formats
