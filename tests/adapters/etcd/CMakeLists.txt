faultline_tests(etcd WAITS DEPENDS etcd PRIVATE fmt::fmt)
