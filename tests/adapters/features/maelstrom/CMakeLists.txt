faultline_tests(maelstrom DEPENDS maelstrom runner)
faultline_user_tests(maelstrom workloads nodes)
