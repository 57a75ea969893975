faultline_room(triage ASIO WAITS SOURCES_FROM . rules bundle DEPENDS campaign runner
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
