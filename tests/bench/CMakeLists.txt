find_package(benchmark REQUIRED)
find_package(fmt REQUIRED)
file(GLOB benches CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cpp")
foreach(bench IN LISTS benches)
  get_filename_component(name "${bench}" NAME_WE)
  add_executable(${name} "${bench}")
  target_link_libraries(${name} PRIVATE faultline::history faultline::checker faultline_flags benchmark::benchmark_main)
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
endforeach()

# The table of figures: one file of rows per family of histories.
file(GLOB rows CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/checker_rows_*.cpp")
add_executable(checker_table checker_table.cpp checker_measure.cpp checker_command.cpp ${rows} "${PROJECT_SOURCE_DIR}/adapters/cli/main/heap.cpp")
target_link_libraries(checker_table PRIVATE faultline::checker faultline_flags fmt::fmt simdjson::simdjson Threads::Threads ${FAULTLINE_HEAP})
add_dependencies(checker_table faultline-check)
target_include_directories(checker_table PRIVATE "${PROJECT_SOURCE_DIR}")

# The in-tree Raft beside etcd.
add_executable(raft_vs_etcd raft_vs_etcd.cpp)
target_link_libraries(raft_vs_etcd PRIVATE faultline::raft_control faultline::etcd faultline_flags fmt::fmt Threads::Threads)
target_include_directories(raft_vs_etcd PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(gateway_bench PRIVATE faultline::raft_gateway)

# What the page of a long history costs.
add_executable(report_page report_page.cpp "${PROJECT_SOURCE_DIR}/tests/reports/page_samples.cpp")
target_link_libraries(report_page PRIVATE faultline::reports faultline_flags)
target_include_directories(report_page PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/tests/reports")

# The simulator, with the in-tree Raft in it and without.
add_executable(simulator_figures simulator_figures.cpp simulator_world.cpp "${PROJECT_SOURCE_DIR}/tests/adapters/features/simulator/toy.cpp")
faultline_link_first(simulator_figures ${FAULTLINE_FAST_ROOMS})
target_link_libraries(simulator_figures PRIVATE faultline::raft_sim faultline_flags fmt::fmt ${FAULTLINE_HEAP})
target_include_directories(simulator_figures PRIVATE "${PROJECT_SOURCE_DIR}")

# What packets pay for a fault on their link.
add_executable(packet_paths packet_paths.cpp)
target_link_libraries(packet_paths PRIVATE faultline::live faultline_flags fmt::fmt Threads::Threads)
target_include_directories(packet_paths PRIVATE "${PROJECT_SOURCE_DIR}")

add_executable(txn_history txn_history.cpp "${PROJECT_SOURCE_DIR}/tests/checker/txn/database.cpp")
target_link_libraries(txn_history PRIVATE faultline::history faultline_flags)
target_include_directories(txn_history PRIVATE "${PROJECT_SOURCE_DIR}")

add_executable(echo_client echo_client.cpp)
target_link_libraries(echo_client PRIVATE faultline_flags)

add_executable(broadcast_node broadcast_node.cpp)
target_link_libraries(broadcast_node PRIVATE faultline_flags nlohmann_json::nlohmann_json)

add_executable(mvcc_history mvcc_history.cpp)
target_link_libraries(mvcc_history PRIVATE faultline::history faultline_flags)
target_include_directories(mvcc_history PRIVATE "${PROJECT_SOURCE_DIR}")

add_executable(message_reading message_reading.cpp)
target_link_libraries(message_reading PRIVATE faultline::wire faultline_flags fmt::fmt)
target_include_directories(message_reading PRIVATE "${PROJECT_SOURCE_DIR}")

add_executable(stress_rates stress_rates.cpp)
target_link_libraries(stress_rates PRIVATE faultline::testing faultline_flags fmt::fmt)
target_include_directories(stress_rates PRIVATE "${PROJECT_SOURCE_DIR}")
