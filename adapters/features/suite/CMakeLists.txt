find_package(ZLIB REQUIRED)
# Of live it needs only Beast's parser, which is compiled there.
faultline_room(wire_formats SANITIZED DIR messages/formats SOURCES_FROM . grpc libraries
               DEPENDS description history platform live raft_host PRIVATE fmt::fmt simdjson::simdjson ZLIB::ZLIB ${NGHTTP2_LIBRARY})
target_include_directories(faultline_wire_formats SYSTEM PRIVATE ${NGHTTP2_INCLUDE_DIR})
faultline_room(wire SANITIZED DIR messages DEPENDS wire_formats checker_raft live platform PRIVATE fmt::fmt)
faultline_room(suite FEATURE ASIO WAITS SOURCES_FROM . commands playing presets hunt planning planning/compare planning/order
               APART hunt+planning DEPENDS wire campaign_commands setup reports_suite
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
