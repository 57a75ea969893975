find_path(PROTOZERO_INCLUDE_DIR protozero/pbf_reader.hpp REQUIRED)
find_library(FAULTLINE_YAML yaml-cpp REQUIRED)
faultline_room(etcd ASIO LIGHT SOURCES_FROM . control grpc releases settings DEPENDS etcd_codec http
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson ${FAULTLINE_YAML})
target_include_directories(faultline_etcd SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})

# For users to copy, in a build as in an installation.
configure_file(releases/etcd-known.toml ${CMAKE_BINARY_DIR}/share/faultline/etcd-known.toml COPYONLY)
