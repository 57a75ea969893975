faultline_room(etcd TARGET LIGHT DEPENDS etcd_codec http
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson)
