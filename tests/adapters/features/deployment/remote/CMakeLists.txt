faultline_tests(remote WAITS DEPENDS remote PRIVATE fmt::fmt nlohmann_json::nlohmann_json
                TIMEOUT 900 PROPERTIES COST 30)
add_dependencies(remote_test live_gossip faultline faultline-agent raftd)
faultline_user_tests(remote architectures neighbours ssh_settings takeover)
add_subdirectory(offline)
faultline_user_tests(remote ssh_logins ssh_trust ssh_variables)
faultline_user_tests(remote missing_faults ENVIRONMENT DENY_CALLS=${PROJECT_BINARY_DIR}/tests/adapters/live/live_deny_calls)
