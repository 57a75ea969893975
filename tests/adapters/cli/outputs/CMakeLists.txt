faultline_program(list-options list_options.cpp UNINSTALLED DEPENDS options PRIVATE fmt::fmt)
faultline_user_tests(outputs any_secret files secrets)
