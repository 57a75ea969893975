faultline_tests(remote WAITS DEPENDS remote PRIVATE fmt::fmt nlohmann_json::nlohmann_json
                TIMEOUT 900 PROPERTIES COST 30)
add_dependencies(remote_test live_gossip faultline faultline-agent raftd)
# The part of the agent that a test reaches by itself.
target_sources(remote_test PRIVATE ${PROJECT_SOURCE_DIR}/adapters/live/agent/settable_clock.cpp)
faultline_user_tests(remote neighbours ssh_settings takeover)
