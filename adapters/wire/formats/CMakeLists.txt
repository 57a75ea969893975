find_package(ZLIB REQUIRED)
# Of live it needs only Beast's parser, which is compiled there.
faultline_room(wire_formats SANITIZED SOURCES_FROM . grpc libraries
               DEPENDS history platform live raft_host PRIVATE fmt::fmt simdjson::simdjson ZLIB::ZLIB ${NGHTTP2_LIBRARY})
target_include_directories(faultline_wire_formats SYSTEM PRIVATE ${NGHTTP2_INCLUDE_DIR})
