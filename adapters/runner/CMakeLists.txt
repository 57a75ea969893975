faultline_room(runner ASIO WAITS SOURCES_FROM . failover record DEPENDS runner_results deterministic live remote containers systems
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json)
