faultline_user_tests(hosts docker endings firewall guards in_place own_ends takeover)
