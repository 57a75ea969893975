set(web "${CMAKE_BINARY_DIR}/web")
set(skipped 77)

add_test(NAME browser.modules COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/modules.sh" "${PROJECT_SOURCE_DIR}/reports/web" "${web}")
set_tests_properties(browser.modules PROPERTIES FIXTURES_SETUP node_modules SKIP_RETURN_CODE ${skipped} TIMEOUT 300)

add_test(NAME browser.shell_is_what_the_sources_make COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/shell_test.sh" "${web}")
set_tests_properties(browser.shell_is_what_the_sources_make PROPERTIES FIXTURES_REQUIRED node_modules SKIP_RETURN_CODE ${skipped}
                     TIMEOUT 120)

add_test(NAME browser.pages COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pages_test.sh" "$<TARGET_FILE:reports_test>" "${web}"
                                    "${CMAKE_BINARY_DIR}/browser" "$<TARGET_FILE:faultline>")
set_tests_properties(browser.pages PROPERTIES FIXTURES_REQUIRED node_modules SKIP_RETURN_CODE ${skipped} TIMEOUT 900 PROCESSORS 2
                     COST 120)

add_test(NAME browser.a_stale_read_is_explained
         COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pages_test.sh" "$<TARGET_FILE:reports_test>" "${web}" "${CMAKE_BINARY_DIR}/browser-one"
                 "$<TARGET_FILE:faultline>" stale-read)
set_tests_properties(browser.a_stale_read_is_explained PROPERTIES FIXTURES_REQUIRED node_modules SKIP_RETURN_CODE ${skipped} TIMEOUT 300
                     PROCESSORS 2)

add_test(NAME browser.first_screens COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/first_screen_test.sh"
         "$<TARGET_FILE:reports_test>" "${web}" "${CMAKE_BINARY_DIR}/browser-first-screens")
set_tests_properties(browser.first_screens PROPERTIES FIXTURES_REQUIRED node_modules SKIP_RETURN_CODE ${skipped}
                     TIMEOUT 300 PROCESSORS 2)

add_test(NAME browser.site COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/site_test.sh" "$<TARGET_FILE:faultline>" "${web}"
                                   "${PROJECT_SOURCE_DIR}/tests/adapters/cli/old-run" "${CMAKE_BINARY_DIR}/browser-site")
set_tests_properties(browser.site PROPERTIES FIXTURES_REQUIRED node_modules SKIP_RETURN_CODE ${skipped} TIMEOUT 900 PROCESSORS 2)

add_test(NAME browser.broken_rules COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/rules_test.sh"
         "$<TARGET_FILE:reports_rules_test>" "${web}" "${CMAKE_BINARY_DIR}/browser-rules")
set_tests_properties(browser.broken_rules PROPERTIES FIXTURES_REQUIRED node_modules SKIP_RETURN_CODE ${skipped}
                     TIMEOUT 300 PROCESSORS 2)

add_test(NAME browser.one_story COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/story_test.sh" "$<TARGET_FILE:faultline>" "${web}"
                                        "${CMAKE_BINARY_DIR}/browser-story")
set_tests_properties(browser.one_story PROPERTIES FIXTURES_REQUIRED node_modules SKIP_RETURN_CODE ${skipped} TIMEOUT 300 PROCESSORS 2)
