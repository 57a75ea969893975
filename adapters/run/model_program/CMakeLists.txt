# Model programs as processes and as shared libraries. `check` has them too, so this needs only POSIX.
faultline_room(model_process EXPORTED WAITS DEPENDS platform checker
               PRIVATE fmt::fmt ${CMAKE_DL_LIBS} $<BUILD_INTERFACE:Boost::headers>)
if(CMAKE_EXE_LINKER_FLAGS MATCHES "(^| )-static(-pie)?( |$)")
  target_compile_definitions(faultline_model_process PRIVATE FAULTLINE_IS_STATIC)
endif()
