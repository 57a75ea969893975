if(FAULTLINE_TESTS)
  find_package(GTest)
  if(NOT GTest_FOUND)
    message(FATAL_ERROR "The tests need GoogleTest. Install libgtest-dev, or add -DBUILD_TESTING=OFF.")
  endif()
  include(GoogleTest)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  # The only source that knows where the checkout is, so that the compiler cache has all others for a second clone.
  add_library(test_paths STATIC support/paths.cpp)
  target_link_libraries(test_paths PRIVATE faultline_flags)
  target_compile_definitions(test_paths PRIVATE FL_SOURCE_DIR="${PROJECT_SOURCE_DIR}" FL_BINARY_DIR="${CMAKE_BINARY_DIR}")
  foreach(folder
      history
      checker checker/proof checker/register checker/monitors checker/online checker/txn checker/weak checker/mvcc checker/cumulative
      checker/raft workloads nemesis reports
      adapters/live adapters/live/clock adapters/live/disk adapters/live/remote adapters/sim adapters/sim/protocols adapters/etcd adapters/etcd/conformance
      adapters/raft/core adapters/raft/storage adapters/raft/kv adapters/raft/gateway adapters/raft/host adapters/raft/daemon adapters/raft/sim
      adapters/raft/control adapters/raft/disks adapters/redis adapters/maelstrom adapters/wire adapters/wire/formats
      adapters/live/members adapters/systems adapters/app/runner adapters/app/serve adapters/cli adapters/app/suite adapters/app/testing
      browser campaigns hosts kernel kubernetes triage fuzz launcher readme tidy install scenarios mutants subjects release tiers)
    if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$" OR NOT folder MATCHES "live/(clock|disk)")
      add_subdirectory(${folder})
    endif()
  endforeach()
endif()
if(FAULTLINE_BENCH AND NOT FAULTLINE_TESTS)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_subdirectory(adapters/sim/protocols)
endif()
if(FAULTLINE_BENCH AND EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/bench/CMakeLists.txt")
  add_subdirectory(bench)
endif()
