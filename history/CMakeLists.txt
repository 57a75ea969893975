find_package(ZLIB REQUIRED)
find_library(FAULTLINE_ZSTD zstd REQUIRED)
# Each run hashes the tested program, which without optimisation takes longer than a test of the Raft suite.
set_source_files_properties(base/sha256.cpp PROPERTIES COMPILE_OPTIONS $<${FAULTLINE_CHOOSES_LEVELS}:-O2> SKIP_PRECOMPILE_HEADERS ON)
faultline_room(base EXPORTED SANITIZED DIR base)
faultline_room(history EXPORTED SANITIZED SOURCES_FROM . txn mvcc notes notes/causes notes/faults notes/raft
               read read/bytes read/mapping read/rewriting read/recording read/json read/jepsen read/records
               DEPENDS base PRIVATE fmt::fmt simdjson::simdjson $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
               ZLIB::ZLIB $<BUILD_INTERFACE:${FAULTLINE_ZSTD}> $<INSTALL_INTERFACE:zstd>)
