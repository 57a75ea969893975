faultline_tests(workloads DEPENDS workloads)
