find_path(NGHTTP2_INCLUDE_DIR nghttp2/nghttp2.h REQUIRED)
find_library(NGHTTP2_LIBRARY nghttp2 REQUIRED)
faultline_room(http ASIO LIGHT DEPENDS live PRIVATE fmt::fmt OpenSSL::SSL ${NGHTTP2_LIBRARY})
target_include_directories(faultline_http SYSTEM PRIVATE ${NGHTTP2_INCLUDE_DIR})
