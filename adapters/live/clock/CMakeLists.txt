set(directories elsewhere)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$")
  set(directories injection x86_64 arm64)
endif()
# What runs inside other processes: it must not call, link or expect anything, nor touch a vector register.
set(stub_options -O2 -g0 -ffreestanding -fpic $<IF:$<CXX_COMPILER_ID:GNU>,-mgeneral-regs-only,-mno-implicit-float> -fno-sanitize=all
    -fno-exceptions -fno-asynchronous-unwind-tables -fno-stack-protector -fno-jump-tables
    $<$<CXX_COMPILER_ID:GNU>:-fno-tree-loop-distribute-patterns> -fcf-protection=none -fomit-frame-pointer)
# Go's signal handler finds the goroutine in x28, wherever the signal arrives outside the vDSO.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  list(APPEND stub_options -ffixed-x28 -mno-outline-atomics -mbranch-protection=none)
endif()
# Link-time optimisation would compile it again without some of those options.
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION OR CMAKE_CXX_FLAGS MATCHES "-flto")
  list(APPEND stub_options -fno-lto)
endif()
set_source_files_properties(injection/stub.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "${stub_options}")
faultline_room(clock WAITS SOURCES_FROM . ${directories} DEPENDS procfs PRIVATE Threads::Threads)
