#include "built_in.hpp"
#include "program.hpp"

namespace faultline::wire {

Result<std::unique_ptr<Formats>> Formats::open(const FormatOptions& options) {
  if (!options.program.empty()) return formats::open_program(options);
  auto schema = formats::load_protos(options.protos);
  if (!schema) return schema.error();
  return formats::built_in_formats(std::move(schema).value());
}

}  // namespace faultline::wire
