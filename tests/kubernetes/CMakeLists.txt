faultline_user_tests(kubernetes etcd via)
