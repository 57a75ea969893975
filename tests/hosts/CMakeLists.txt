faultline_user_tests(hosts endings firewall guards in_place own_ends takeover)
