cmake_minimum_required(VERSION 3.25)
project(faultline VERSION 0.1.0 LANGUAGES CXX
        DESCRIPTION "Fault tests for distributed systems, with verdicts that can be checked")

option(FAULTLINE_TESTS "Build the tests" OFF)
option(FAULTLINE_BENCH "Build the benchmarks" OFF)
option(FAULTLINE_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/.cmake")
include(FaultlineRoom)

find_package(Boost 1.81 REQUIRED)
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(simdjson REQUIRED)
find_package(tomlplusplus REQUIRED)
# The heap of what simulates: with glibc's a long simulation gets slower as it goes on (tests/bench/README.md). Sanitizers bring their own.
if(NOT FAULTLINE_SANITIZE)
  find_library(FAULTLINE_HEAP mimalloc REQUIRED)
endif()

# Where checks and simulations spend their time; see faultline_link_first.
set(FAULTLINE_FAST_ROOMS raft_core raft_kv raft_storage raft_host raft_gateway sim raft_sim history checker workloads etcd_codec)

add_subdirectory(history)
add_subdirectory(checker)
add_subdirectory(workloads)
add_subdirectory(nemesis)
add_subdirectory(reports)
add_subdirectory(adapters)
if(FAULTLINE_TESTS OR FAULTLINE_BENCH)
  enable_testing()
  add_subdirectory(tests)
endif()

faultline_install_package()
