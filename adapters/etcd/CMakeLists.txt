# The codec is pure: the simulator's clients use it, too.
faultline_room(etcd_codec SOURCES_FROM codec DEPENDS workloads PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson)
faultline_room(etcd TARGET LIGHT DEPENDS etcd_codec live
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson OpenSSL::SSL)
