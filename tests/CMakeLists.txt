if(FAULTLINE_TESTS OR FAULTLINE_BENCH)
  # The default python3 may be a shim of pyenv, which is slow to start.
  if(NOT Python3_EXECUTABLE)
    execute_process(COMMAND python3 -c "import sys; print(sys.executable, end='')" WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
                    OUTPUT_VARIABLE Python3_EXECUTABLE)
  endif()
  find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
endif()
if(FAULTLINE_TESTS)
  find_package(GTest)
  if(NOT GTest_FOUND)
    message(FATAL_ERROR "The tests need GoogleTest. Install libgtest-dev, or add -DBUILD_TESTING=OFF.")
  endif()
  include(GoogleTest)
  # The only source that knows where the checkout is, so that the compiler cache has all others for a second clone.
  add_library(test_paths STATIC support/paths.cpp)
  target_link_libraries(test_paths PRIVATE faultline_flags)
  target_compile_definitions(test_paths PRIVATE FL_SOURCE_DIR="${PROJECT_SOURCE_DIR}" FL_BINARY_DIR="${CMAKE_BINARY_DIR}")
  foreach(folder
      support/writers history
      checker checker/proof checker/register checker/monitors checker/online checker/txn checker/weak checker/mvcc checker/cumulative
      checker/raft workloads nemesis reports
      adapters/live adapters/live/clock adapters/live/disk adapters/etcd adapters/etcd/conformance
      adapters/raft/core adapters/raft/storage adapters/raft/kv adapters/raft/gateway adapters/raft/host adapters/raft/daemon
      adapters/raft/control adapters/raft/disks adapters/run adapters/cli adapters/testing
      adapters/features/deployment/etcd adapters/features/deployment/remote adapters/features/deployment/run
      adapters/features/maelstrom adapters/features/redis adapters/features/serve
      adapters/features/simulator adapters/features/simulator/protocols adapters/features/simulator/raft adapters/features/stores
      adapters/features/suite adapters/features/suite/messages adapters/features/suite/messages/formats
      browser campaigns hosts kernel kubernetes triage fuzz launcher readme tidy install scenarios mutants subjects release tiers)
    if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$" OR NOT folder MATCHES "live/(clock|disk)")
      add_subdirectory(${folder})
    endif()
  endforeach()
endif()
if(FAULTLINE_BENCH AND NOT FAULTLINE_TESTS)
  add_subdirectory(adapters/features/simulator/protocols)
endif()
if(FAULTLINE_BENCH AND EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/bench/CMakeLists.txt")
  add_subdirectory(bench)
endif()
