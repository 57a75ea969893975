faultline_user_tests(data old_data one_object)
