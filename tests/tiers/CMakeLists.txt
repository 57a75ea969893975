faultline_user_tests(tiers building extended suite PROGRAM /nonexistent/faultline)

# In a user's build, plain `ctest` runs the default tier. The others need packages and builds that only tests/run provides.
if(FAULTLINE_IS_DEVELOPMENT_BUILD)
  file(REMOVE ${CMAKE_BINARY_DIR}/CTestCustom.cmake)
else()
  configure_file(CTestCustom.cmake.in ${CMAKE_BINARY_DIR}/CTestCustom.cmake @ONLY)
endif()
