faultline_tests(raft_gateway DEPENDS raft_gateway etcd_codec PRIVATE nlohmann_json::nlohmann_json)
target_include_directories(raft_gateway_test PRIVATE ${PROJECT_SOURCE_DIR}/adapters/raft/gateway)
