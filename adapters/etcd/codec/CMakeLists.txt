# The codec is pure: the simulator's clients use it, too.
faultline_room(etcd_codec SANITIZED DIR .. SOURCES_FROM codec DEPENDS workloads PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson)
