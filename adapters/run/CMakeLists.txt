faultline_room(runner ASIO WAITS SOURCES_FROM . parts record account DEPENDS runner_results platform live description
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
