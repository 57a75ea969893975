set(core "${PROJECT_SOURCE_DIR}/tests/adapters/raft/core")
add_library(observed_simulator STATIC ${core}/invariants.cpp ${core}/node.cpp ${core}/simulator.cpp)
target_link_libraries(observed_simulator PRIVATE faultline::raft_core faultline_flags)
faultline_batch(observed_simulator "${core}")
faultline_optimise(observed_simulator g standard)

faultline_tests(checker_raft COMPUTES DEPENDS checker_raft raft_host wire wire_formats PRIVATE observed_simulator)
