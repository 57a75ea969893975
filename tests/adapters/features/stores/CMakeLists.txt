faultline_tests(systems DEPENDS stores)
faultline_user_tests(systems catalogue causes compose containers defaults deployments described episodes findings first_run http_tables hunt language
                     misbehaving model_library model_program own_raft podman_members program_properties running secrets starters status verdicts)
add_subdirectory(data)
