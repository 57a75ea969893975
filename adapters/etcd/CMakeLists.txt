find_path(PROTOZERO_INCLUDE_DIR protozero/pbf_reader.hpp REQUIRED)
faultline_room(etcd TARGET LIGHT SOURCES_FROM . control grpc DEPENDS etcd_codec http
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson)
target_include_directories(faultline_etcd SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})
