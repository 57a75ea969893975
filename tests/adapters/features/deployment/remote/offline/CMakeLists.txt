# The tests that need neither an ssh server nor faultline-agent, so that the default tier does not have to build that program.
faultline_tests(remote_offline DEPENDS remote PRIVATE fmt::fmt nlohmann_json::nlohmann_json)
# The part of the agent that a test reaches by itself.
set(agent ${PROJECT_SOURCE_DIR}/adapters/features/deployment/agent)
target_sources(remote_offline_test PRIVATE ${agent}/settable_clock.cpp ${agent}/service/saved_state.cpp)
