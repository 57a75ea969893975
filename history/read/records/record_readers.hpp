// The readers of formats with one record for each operation. Private to history/.
#pragma once

#include "read/recording/readers.hpp"
#include "records.hpp"
#include "table.hpp"

namespace faultline {

// As JSON, and as a table, which may also hold events.
Result<void> read_json_records(ChunkReader& input, Recorder& recorder);
Result<void> read_table(ChunkReader& input, Recorder& recorder, const Header& header);
// The end of both: all records are there.
Result<void> write_records_to(Recorder& recorder, Records& records, std::optional<std::int64_t> unit,
                              std::string_view file);

}  // namespace faultline
