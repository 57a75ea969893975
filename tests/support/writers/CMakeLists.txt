add_library(history_writers STATIC events.cpp records.cpp)
target_include_directories(history_writers PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/../../..")
target_link_libraries(history_writers PRIVATE faultline::history faultline_flags fmt::fmt)
