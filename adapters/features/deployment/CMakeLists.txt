find_package(libssh REQUIRED)
faultline_room(ssh WAITS DIR ssh DEPENDS platform PRIVATE ssh)
faultline_room(remote WAITS DIR remote SOURCES_FROM . link members sidecar DEPENDS live ssh containers
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
faultline_room(deployment FEATURE ASIO WAITS SOURCES_FROM . options run run/commands run/faults run/keys members etcd redis described
               APART members+etcd+redis+described DEPENDS remote stores redis campaign_commands setup
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json simdjson::simdjson tomlplusplus::tomlplusplus)
add_subdirectory(agent)
