set(processor elsewhere)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set(processor injection)
endif()
# What runs inside other processes: it must not call, link or expect anything, nor touch a vector register.
set_source_files_properties(injection/stub.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS
  "-O2;-g0;-ffreestanding;-fpic;$<IF:$<CXX_COMPILER_ID:GNU>,-mgeneral-regs-only,-mno-implicit-float>;-fno-sanitize=all;-fno-exceptions;-fno-asynchronous-unwind-tables;-fno-stack-protector;-fno-jump-tables;$<$<CXX_COMPILER_ID:GNU>:-fno-tree-loop-distribute-patterns>;-fcf-protection=none;-fomit-frame-pointer")
# Link-time optimisation would compile it again without some of those options.
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION OR CMAKE_CXX_FLAGS MATCHES "-flto")
  set_property(SOURCE injection/stub.cpp APPEND PROPERTY COMPILE_OPTIONS -fno-lto)
endif()
faultline_room(clock WAITS SOURCES_FROM . ${processor} DEPENDS base PRIVATE Threads::Threads)
