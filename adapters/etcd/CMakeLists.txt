faultline_room(etcd TARGET LIGHT DEPENDS etcd_codec live
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson OpenSSL::SSL)
