faultline_tests(etcd WAITS DEPENDS etcd deployment PRIVATE fmt::fmt)
